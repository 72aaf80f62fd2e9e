//! Prunes old values, sweeps cleared ranges and refreshes the gauges. Every engine does it; of those that prune at once, one does the work.
//! An engine that refuses its database tries to record the loss there instead.

use std::{sync::Arc, time::Duration};

use tokio::time::{Instant, sleep};

use super::{SNAPSHOT_LIFE, database::Database, session::Procedure, status};

const PRUNE_EVERY: Duration = Duration::from_secs(2);
const MEASURE_EVERY: Duration = Duration::from_secs(30);
const RECORD_EVERY: Duration = Duration::from_secs(1);

pub(super) async fn run(database: Arc<Database>) {
    Box::pin(maintain(&database)).await;
    Box::pin(record_loss(&database)).await;
}

/// Runs until the loss is recorded. The first attempt may have failed, or found no tables because a dump was yet to be restored.
async fn record_loss(database: &Database) {
    loop {
        match Box::pin(database.verify_refused()).await {
            Ok(true) => return,
            Ok(false) => {}
            Err(error) => tracing::debug!(%error, "the refused postgresql database did not verify"),
        }
        sleep(RECORD_EVERY).await;
    }
}

/// Runs until the database is refused.
async fn maintain(database: &Database) {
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
            if let Err(error) = Box::pin(status::read(database)).await {
                tracing::debug!(%error, "failed to measure the tables in postgresql");
            }
        }
    }
}
