use std::{sync::Arc, time::Duration};

use aesp_postgres::{Archiver, PostgresOptions, archiver};
use aesp_proto::Timestamp;

use crate::ops::{Backup, Error, Metrics, RestorableEnd, Seen, Watched};

/// What the status of a store on PostgreSQL names as its target.
pub const WAL_ARCHIVE: &str = "PostgreSQL's WAL archive";
/// With more WAL than this waiting, what was archived last may be much older than the time at which it was.
const MAX_WAITING_BYTES: u64 = 1 << 30;

/// The backups of a store on PostgreSQL, which the Host only watches.
pub struct PostgresLive {
    options: PostgresOptions,
    pub(crate) watched: Arc<Watched>,
}

impl PostgresLive {
    /// Without a section, no drills are expected.
    pub(in crate::ops) fn new(options: PostgresOptions, section: Option<Backup>, metrics: Metrics) -> Self {
        metrics.external.set(1);
        let section = section.unwrap_or_else(|| Backup { drill_hours: 0, ..Backup::default() });
        Self { options, watched: Arc::new(Watched::new(section, metrics)) }
    }

    /// Asks the server how far its WAL is archived.
    ///
    /// # Errors
    /// If the server can't be asked.
    pub async fn look(&self, now: Timestamp) -> Result<Seen, Error> {
        let archiver = Box::pin(archiver(&self.options)).await.map_err(Error::Archiver)?;
        Ok(archiver.map(|archiver| judge(archiver, now)).unwrap_or_default())
    }
}

fn judge(archiver: Archiver, now: Timestamp) -> Seen {
    let is_behind = archiver.waiting_bytes > MAX_WAITING_BYTES;
    let mut seen = Seen { journal_bytes: archiver.waiting_bytes, ..Seen::default() };
    if archiver.is_failing {
        seen.trouble
            .insert("archive", "PostgreSQL fails to archive its WAL; the server's log says why".into());
    } else if is_behind {
        let mib = archiver.waiting_bytes >> 20;
        seen.trouble.insert("archive", format!("PostgreSQL has {mib} MiB of WAL left to archive"));
    }
    // An archiver that fails has stopped at its last success.
    if archiver.is_failing || !is_behind {
        seen.restorable_to =
            archiver.archived_ago.map(|ago| RestorableEnd { time: before(now, ago), version: 0 });
    }
    seen
}

fn before(now: Timestamp, ago: Duration) -> Timestamp {
    Timestamp(now.0.saturating_sub(i64::try_from(ago.as_millis()).unwrap_or(i64::MAX)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp(1_800_000_000_000);

    #[test]
    fn a_backlog_is_trouble_and_no_recent_restore_point() {
        let working = Archiver { archived_ago: Some(Duration::from_secs(2)), ..Archiver::default() };
        let end = Some(RestorableEnd { time: Timestamp(NOW.0 - 2_000), version: 0 });
        let seen = judge(working, NOW);
        assert_eq!((seen.restorable_to, seen.trouble.len()), (end, 0));
        let behind = Archiver { waiting_bytes: 2 << 30, ..working };
        let seen = judge(behind, NOW);
        assert!(seen.restorable_to.is_none() && seen.trouble["archive"].contains("2048 MiB"), "{seen:?}");
        let seen = judge(Archiver { is_failing: true, ..behind }, NOW);
        assert!(seen.restorable_to == end && seen.trouble["archive"].contains("fails"), "{seen:?}");
    }

    #[test]
    fn a_server_that_takes_no_connection_keeps_its_remedy() {
        let cause = aesp_postgres::ConnectError {
            problem: "too many connections".into(),
            remedy: "raise the limit".into(),
            is_transient: true,
        };
        let error = aesp_proto::Error::from(Error::Archiver(cause));
        assert!(error.message().ends_with("too many connections"), "{error}");
        assert_eq!(error.remediation(), Some("raise the limit"));
    }
}
