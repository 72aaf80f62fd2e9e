//! Whether backups arrive, are still there, and have been restored.

use std::time::Duration;

use aesp_audit::Filter;
use aesp_backup::{Loss, Version, ops::WAL_ARCHIVE};
use aesp_proto::{
    Error, Timestamp, actions, chain,
    v1::{BackupStatus, Outcome},
};

use super::{Platform, age};
use crate::{
    Fact::{self, Is, Unknown},
    Facts, Log, Outage, events,
    log::time_of,
    uptime::{Uptime, catching_up},
};

/// How long a node that has started may need to ship its journal.
const FIRST_SHIPMENT: Duration = Duration::from_secs(300);
const NO_SNAPSHOT: &str = "the archive has no snapshot to restore";

/// Of PostgreSQL's backups the Host sees only the WAL archive. Without one, a drill is the only evidence.
fn restorable(status: &BackupStatus, now: Timestamp, uptime: Uptime) -> Fact {
    if status.restorable_to_ms > 0 {
        let name = "newest restorable moment";
        let moment = Timestamp(status.restorable_to_ms);
        if !uptime.exceeds(FIRST_SHIPMENT) && uptime.misses_part_of(now.since(moment)) {
            return catching_up(name);
        }
        return age(name, Some(moment), now);
    }
    if status.target != WAL_ARCHIVE {
        return Is(false, NO_SNAPSHOT.into());
    }
    match &status.last_drill {
        Some(drill) if drill.passed => {
            let restored = Timestamp(drill.at_ms.saturating_sub_unsigned(drill.rpo_ms));
            age("moment that the last drill restored", Some(restored), now)
        }
        _ => Is(false, "PostgreSQL reports no archived WAL, and no drill has passed".into()),
    }
}

/// A failed drill disproves the restorable moment, until a snapshot that began after it or another drill.
fn disproved(status: &BackupStatus) -> Option<Fact> {
    let drill = status.last_drill.as_ref().filter(|drill| !drill.passed)?;
    if status.target == WAL_ARCHIVE {
        return Some(Is(false, "the last drill of PostgreSQL did not pass".into()));
    }
    let is_replaced = status.last_snapshot_ms > drill.at_ms;
    (!is_replaced).then(|| Is(false, "the last drill did not pass, and no snapshot is newer".into()))
}

/// Archived WAL restores nothing without a base backup, and only a drill shows one.
fn unproved(status: &BackupStatus) -> Option<Fact> {
    let is_unproved = status.target == WAL_ARCHIVE && status.last_drill.is_none();
    is_unproved.then(|| Unknown("no drill has shown that PostgreSQL has a base backup".into()))
}

fn last_drill(status: &BackupStatus, now: Timestamp) -> Fact {
    let name = if status.target == WAL_ARCHIVE { "last drill of PostgreSQL" } else { "last drill" };
    match &status.last_drill {
        Some(drill) if !drill.passed => Is(false, format!("the {name} did not pass: {}", drill.reason)),
        drill => age(name, drill.as_ref().map(|drill| Timestamp(drill.at_ms)), now),
    }
}

/// A verification that found a file missing or damaged counts until a snapshot that began after it, or until one passes.
async fn failed_verification(log: Log<'_>, status: &BackupStatus) -> Result<Option<Fact>, Error> {
    if status.last_snapshot.is_empty() {
        return Ok(None);
    }
    // A verification that names no snapshot is of the last.
    let resources = vec!["backup:".to_owned(), format!("backup:{}", status.last_snapshot)];
    let passes = Filter { resources, ..events("backup.operate", Outcome::Success) };
    let began = Timestamp(status.last_snapshot_ms);
    for word in ["missing", "damaged"] {
        let words = [word.to_owned()].into();
        let failures = Filter { outcomes: vec![Outcome::Failure], words, ..passes.clone() };
        if let Some(failure) = log.last(&failures, Some(began)).await?
            && log.first(&passes, time_of(&failure)).await?.is_none()
        {
            let what = format!("a verification failed, and no snapshot is newer: {}", failure.reason);
            return Ok(Some(Is(false, what)));
        }
    }
    Ok(None)
}

impl Platform {
    async fn loss(&self, status: &BackupStatus) -> Option<Fact> {
        let shipped = Version(status.restorable_version);
        let found = self.backups.find_loss(&status.last_snapshot, shipped, self.cluster.id());
        let what = match Box::pin(found).await {
            Ok(None) => return None,
            Ok(Some(Loss::Snapshot)) => NO_SNAPSHOT.to_owned(),
            Ok(Some(Loss::Part(what))) => format!("the last snapshot can't be restored: {what}"),
            Ok(Some(Loss::Base(what))) => format!("nothing can be restored from the archive: {what}"),
            Err(error) => format!("backups fail: {}", chain(&error)),
        };
        Some(Is(false, what))
    }

    pub(super) async fn backups_and_drills(&self, log: Log<'_>) -> Result<Facts, Error> {
        if self.backups.watched().is_err() {
            return Ok(Facts::new());
        }
        let outage = Outage {
            failure: events(&actions::BACKUP_FAILED, Outcome::Failure),
            recovery: events(&actions::BACKUP_RECOVERED, Outcome::Success),
            tolerated: Duration::ZERO,
        };
        let mut backups = log.outages(&outage).await?;
        let mut drills = log.lapses(&events(&actions::BACKUP_DRILL, Outcome::Failure)).await?;
        match self.node.backup_status().await {
            Ok(status) => {
                backups.push(restorable(&status, log.now, self.uptime(log.now)));
                backups.extend(disproved(&status));
                backups.extend(unproved(&status));
                drills.push(last_drill(&status, log.now));
                backups.extend(self.loss(&status).await);
                backups.extend(Box::pin(failed_verification(log, &status)).await?);
            }
            Err(error) => {
                backups.push(Is(false, format!("backups fail: {}", chain(&error))));
                drills.push(Unknown("the state of the backups can't be read".into()));
            }
        }
        Ok(Facts::from([("backup-age", backups), ("restore-drill", drills)]))
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::v1::Drill;

    use super::*;

    #[test]
    fn a_failed_drill_counts_until_a_later_snapshot_or_drill() {
        let status = |passed, last_snapshot_ms| BackupStatus {
            last_drill: Some(Drill { at_ms: 10, passed, ..Drill::default() }),
            last_snapshot_ms,
            ..BackupStatus::default()
        };
        assert!(matches!(disproved(&status(false, 5)), Some(Is(false, _))));
        assert_eq!(disproved(&status(false, 11)), None);
        assert_eq!(disproved(&status(true, 5)), None);
        assert!(disproved(&BackupStatus { target: WAL_ARCHIVE.into(), ..status(false, 11) }).is_some());
    }

    #[test]
    fn a_node_that_has_started_gets_time_to_ship_its_journal() {
        let status = BackupStatus { restorable_to_ms: 1, ..BackupStatus::default() };
        let now = Timestamp(200_000_001);
        assert!(matches!(restorable(&status, now, Uptime(Duration::ZERO)), Unknown(_)));
        assert!(matches!(
            restorable(&status, now, Uptime(FIRST_SHIPMENT * 2)),
            Fact::Measures(_, 200_000_000)
        ));
    }

    #[test]
    fn archived_wal_is_no_backup_before_a_drill() {
        let mut status = BackupStatus { restorable_to_ms: 10, ..BackupStatus::default() };
        assert_eq!(unproved(&status), None);
        status.target = WAL_ARCHIVE.into();
        assert!(matches!(unproved(&status), Some(Unknown(_))));
        status.last_drill = Some(Drill { passed: true, ..Drill::default() });
        assert_eq!(unproved(&status), None);
    }
}
