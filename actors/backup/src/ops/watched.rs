use aesp_proto::Timestamp;
use tokio::sync::watch;

use super::{DrillRow, Metrics};
use crate::{SnapshotInfo, ops::Backup};

/// The backups of a store: what is wanted, and what this node sees and counts of them.
pub struct Watched {
    /// The section `[backup]`.
    pub section: Backup,
    /// The current state.
    pub seen: watch::Sender<Seen>,
    pub(crate) metrics: Metrics,
}

/// The latest point that a backup can be restored to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RestorableEnd {
    /// Its time.
    pub time: Timestamp,
    /// Its version of the store.
    pub version: u64,
}

/// What this node knows of the backups that it takes.
#[derive(Clone, Debug, Default)]
pub struct Seen {
    /// Whether it takes them.
    pub leads: bool,
    /// Until when and up to which version everything is in the archive.
    pub restorable_to: Option<RestorableEnd>,
    /// The size of the store's journal.
    pub journal_bytes: u64,
    /// The last complete snapshot.
    pub snapshot: Option<Taken>,
    /// Whether a snapshot is being taken.
    pub snapshot_running: bool,
    pub(crate) drill: Option<DrillRow>,
    pub(crate) drill_trouble: Option<String>,
    /// Why they fail, by what fails.
    pub trouble: std::collections::BTreeMap<&'static str, String>,
}

/// A complete snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Taken {
    /// Its id in the archive.
    pub id: String,
    /// When it was begun.
    pub began: Timestamp,
    /// The first version that can be restored from it.
    pub from: u64,
    /// Its size.
    pub bytes: u64,
}

impl From<SnapshotInfo> for Taken {
    fn from(info: SnapshotInfo) -> Self {
        Self { id: info.id.to_string(), began: info.began, from: info.from.0, bytes: info.bytes }
    }
}

impl Watched {
    pub(super) fn new(section: Backup, metrics: Metrics) -> Self {
        Self { section, seen: watch::Sender::default(), metrics }
    }

    pub(super) fn note(&self, change: impl FnOnce(&mut Seen)) {
        self.seen.send_modify(change);
    }

    /// Notes the last complete snapshot.
    pub(super) fn saw(&self, snapshot: Option<Taken>) {
        let Some(snapshot) = snapshot else { return };
        self.metrics.snapshot_timestamp_seconds.set(snapshot.began.0 as f64 / 1_000.0);
        self.metrics.snapshot_bytes.set(i64::try_from(snapshot.bytes).unwrap_or(i64::MAX));
        self.note(|seen| seen.snapshot = Some(snapshot));
    }

    /// Notes the last drill that anybody recorded.
    pub(super) fn saw_drill(&self, last: Option<DrillRow>) {
        if let Some(row) = &last {
            self.metrics.drill_passed.set(row.passed.into());
            self.metrics.drill_timestamp_seconds.set(row.at.0 as f64 / 1_000.0);
            self.metrics.drill_rpo_seconds.set(row.rpo_ms as f64 / 1_000.0);
            self.metrics.drill_rto_seconds.set(row.rto_ms as f64 / 1_000.0);
        }
        self.note(|seen| seen.drill = last);
    }

    /// Returns whether backups do what they should, as far as this node takes them.
    pub(super) fn state(&self) -> Result<(), String> {
        let seen = self.seen.borrow();
        let trouble = seen.trouble.values().chain(&seen.drill_trouble).next().cloned();
        trouble.map_or(Ok(()), Err)
    }
}
