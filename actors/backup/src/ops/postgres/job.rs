use std::{sync::Arc, time::Duration};

use aesp_proto::chain;
use aesp_supervision::Jobs;
use futures::FutureExt;
use tokio::time::sleep;
use tracing::warn;

use super::PostgresLive;
use crate::ops::{
    Error, Wiring,
    leader::{self, Leader},
    rows::last_drill,
};

/// How often the server is asked. Each time takes a connection.
const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// How old the end of the WAL archive may be before that is reported: three times the usual `archive_timeout`.
pub const WAL_LATE: Duration = Duration::from_mins(15);

/// Watches the WAL archive and the drills whenever this node owns the platform's shard.
pub(in crate::ops) fn start(jobs: &Jobs, live: &Arc<PostgresLive>, wiring: Wiring) {
    let watched = Arc::clone(&live.watched);
    let drill_command = "aesp drill --restored URL";
    let leader = Leader { watched, wiring, late: WAL_LATE, takeover: Duration::ZERO, drill_command };
    jobs.worker(leader::SCHEDULE, WatchJob { live: Arc::clone(live), leader }, |job| async move {
        job.leader.run(|| job.clone().watch().boxed()).await;
    });
}

#[derive(Clone)]
struct WatchJob {
    live: Arc<PostgresLive>,
    leader: Leader,
}

impl WatchJob {
    async fn watch(self) -> Error {
        loop {
            // A database that is unavailable is no failure of its backups.
            if let Err(error) = Box::pin(self.step()).await {
                warn!(error = %chain(&error), "failed to read the state of the backups; will retry");
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn step(&self) -> Result<(), Error> {
        let Leader { watched, wiring, .. } = &self.leader;
        watched.saw_drill(wiring.store.run(|tx| Box::pin(last_drill(tx))).await?);
        let mut found = self.live.look(wiring.clock.now()).await?;
        watched.metrics.journal_bytes.set(i64::try_from(found.journal_bytes).unwrap_or(i64::MAX));
        watched.note(|seen| seen.restorable_to = found.restorable_to);
        if found.restorable_to.is_none() {
            // Nothing else would end that report, for example after archiving is turned off.
            self.leader.well("age").await;
        }
        match found.trouble.remove("archive") {
            Some(trouble) => self.leader.troubled("archive", trouble).await,
            None => self.leader.well("archive").await,
        }
        Ok(())
    }
}
