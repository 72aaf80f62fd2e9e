//! Prunes old values, sweeps cleared ranges and refreshes the gauges. Every engine does it; of those that prune at once, one does the work.

use std::{sync::Arc, time::Duration};

use tokio::time::{Instant, sleep};

use super::{SNAPSHOT_LIFE, database::Database, session::Procedure, status};

const PRUNE_EVERY: Duration = Duration::from_secs(2);
const MEASURE_EVERY: Duration = Duration::from_secs(30);

/// Runs until the database is refused.
pub(super) async fn run(database: Arc<Database>) {
    let kept_seconds = i32::try_from(SNAPSHOT_LIFE.as_secs()).expect("it is a few seconds");
    let mut next_measure = Instant::now();
    loop {
        sleep(PRUNE_EVERY).await;
        let Some(mut session) = database.session_while(|| true).await else { return };
        let pruned = database.call(&mut session, Procedure::Prune, &[&kept_seconds]).await;
        match pruned {
            Ok(_) => database.release(session),
            Err(failure) => database.note(&failure),
        }
        if Instant::now() >= next_measure {
            next_measure = Instant::now() + MEASURE_EVERY;
            if let Err(error) = Box::pin(status::read(&database)).await {
                tracing::debug!(%error, "failed to measure the tables in postgresql");
            }
        }
    }
}
