//! Ships the last commits before a process exits.

use std::{sync::Arc, time::Duration};

use aesp_proto::chain;
use aesp_storage::{Engine, KeyProvider};
use prometheus::Registry;
use tokio::time::{Instant, sleep, timeout_at};

use super::{Backups, Error, Settings, live::Live};
use crate::{
    Archive, Error as ArchiveError, Shipper, SnapshotId, SnapshotOptions, SnapshotStep, Snapshotter, Version,
    Writer,
};

/// How long a process that exits tries to ship. Above the longest `segment_seconds`, so that a leader on another node has its turn.
pub const FLUSH_TIMEOUT: Duration = Duration::from_secs(15);
const RETRY: Duration = Duration::from_millis(500);

/// Who continues the backup when this process has exited.
#[derive(Clone, Copy, Debug)]
pub enum Successor<'a> {
    /// Another node, which runs or starts later. New lines and snapshots are left to it.
    Node,
    /// Nobody: this is the last node.
    Nobody {
        /// The id of the cluster, for an archive that isn't begun yet.
        cluster: &'a str,
    },
}

impl Backups {
    /// Returns when everything that is committed is in the backup. Call it after the process's last write.
    ///
    /// # Errors
    /// [`Error::Unshipped`] or [`Error::ForeignArchive`] at the deadline, with the last cause.
    pub async fn flush(&self, successor: Successor<'_>, deadline: Instant) -> Result<(), Error> {
        let mut cause = Error::Unshipped("writing them took too long".into());
        let flushing = Box::pin(self.keep_flushing(successor, &mut cause));
        let flushed = timeout_at(deadline, flushing).await;
        flushed.unwrap_or(Err(cause))
    }

    /// Retries without end, and keeps the cause of the last failure.
    async fn keep_flushing(&self, successor: Successor<'_>, cause: &mut Error) -> Result<(), Error> {
        match (self, successor) {
            (Self::Unconfigured | Self::Postgres(_), _) | (Self::Fdb(_), Successor::Node) => {}
            (Self::Fdb(live), Successor::Nobody { .. }) => {
                // Agents that this node doesn't run outlive it.
                if live.watched.section.fdb.agents > 0 {
                    live.start_agents()?;
                    let version = live.version().await?;
                    retry(cause, || live.check_written(version)).await;
                }
            }
            (Self::Live(live), Successor::Nobody { .. }) => {
                let version = live.version().await?;
                retry(cause, || live.ship(version, successor)).await;
            }
            (Self::Live(live), Successor::Node) => {
                let version = live.version().await?;
                // Not only the leader: it may be stopping too.
                tokio::select! {
                    biased;
                    trimmed = live.wait_until_trimmed(version) => trimmed?,
                    () = retry(cause, || live.ship(version, successor)) => {}
                }
            }
        }
        Ok(())
    }
}

/// Ships what a command without a node has committed. On FoundationDB that waits in the cluster for the next agent.
///
/// # Errors
/// Those of [`Backups::prepare`] and [`Backups::flush`].
pub async fn flush_offline(settings: &Settings, provider: Arc<dyn KeyProvider>) -> anyhow::Result<()> {
    if settings.fdb.is_some() {
        return Ok(());
    }
    let backups = Backups::prepare(settings, provider, &Registry::new()).await?;
    Ok(backups.flush(Successor::Node, Instant::now() + FLUSH_TIMEOUT).await?)
}

async fn retry<F: Future<Output = Result<(), Error>>>(cause: &mut Error, attempt: impl Fn() -> F) {
    while let Err(error) = Box::pin(attempt()).await {
        *cause = unshipped(&error);
        sleep(RETRY).await;
    }
}

/// Tells an archive that a later node can continue from one that this store can never write to.
fn unshipped(cause: &Error) -> Error {
    match cause {
        Error::Archive(ArchiveError::StoreBehind { .. } | ArchiveError::OtherCluster { .. }) => {
            Error::ForeignArchive(chain(cause))
        }
        _ => Error::Unshipped(chain(cause)),
    }
}

impl Live {
    async fn version(&self) -> Result<Version, Error> {
        Ok(Version(self.engine.snapshot().await?.version()))
    }

    /// Waits until the journal holds no commit up to this version. A store without a journal has no backup to continue.
    async fn wait_until_trimmed(&self, version: Version) -> Result<(), Error> {
        let journal = self.engine.journal();
        while journal.state().await?.is_some() {
            let oldest = journal.read(0, 1).await?;
            let is_trimmed = oldest.records.first().is_none_or(|record| record.version > version.0);
            if is_trimmed && oldest.state.stopped.is_none() {
                break;
            }
            sleep(RETRY).await;
        }
        Ok(())
    }

    /// Makes one attempt to ship everything up to this version.
    async fn ship(&self, version: Version, successor: Successor<'_>) -> Result<(), Error> {
        let last = self.last_writer().clone();
        let writer = match last {
            Some(writer) => writer,
            None => Box::pin(self.new_writer(successor)).await?,
        };
        let shipped = Box::pin(self.ship_with(&writer, version, successor)).await;
        let is_spent = matches!(shipped, Err(ArchiveError::Fenced { .. } | ArchiveError::Gap { .. }));
        *self.last_writer() = if is_spent { None } else { Some(writer) };
        Ok(shipped?)
    }

    async fn new_writer(&self, successor: Successor<'_>) -> Result<Writer, Error> {
        let has_journal = self.engine.journal().state().await?.is_some();
        let archive = match successor {
            Successor::Nobody { cluster } if !has_journal => self.archive(cluster).await?.clone(),
            // An archive that has vanished isn't begun again.
            _ => Archive::find(&self.place.target, None, self.place.key.clone()).await?,
        };
        match (archive.join(&self.engine).await?, successor) {
            (Some(writer), _) => Ok(writer),
            (None, Successor::Node) => Err(Error::NotContinued),
            (None, Successor::Nobody { cluster }) => {
                let archive = self.archive(cluster).await?;
                Ok(Box::pin(archive.claim(&self.engine, self.journal_limit_bytes())).await?)
            }
        }
    }

    async fn ship_with(
        &self,
        writer: &Writer,
        version: Version,
        successor: Successor<'_>,
    ) -> Result<(), ArchiveError> {
        writer.want(version);
        let mut shipper = Shipper::new(writer.clone());
        shipper.step().await?;
        // The journal has stopped before it.
        if writer.shipped_to() < version {
            return Err(ArchiveError::Gap { line: writer.line(), at: writer.shipped_to() });
        }
        if matches!(successor, Successor::Node) || self.has_snapshot(writer).await? {
            return Ok(());
        }
        // No call runs any more, so nothing is throttled.
        let mut snapshotter = Snapshotter::resume(writer.clone(), SnapshotOptions::default()).await?;
        while let SnapshotStep::Chunk { .. } = snapshotter.step().await? {}
        shipper.step().await.map(drop)
    }

    async fn has_snapshot(&self, writer: &Writer) -> Result<bool, ArchiveError> {
        let seen: Option<SnapshotId> =
            self.watched.seen.borrow().snapshot.as_ref().and_then(|taken| taken.id.parse().ok());
        if seen.is_some_and(|snapshot| snapshot.line == writer.line()) {
            return Ok(true);
        }
        writer.has_snapshot().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_that_was_replaced_by_a_restore_is_not_told_to_wait() {
        let behind = ArchiveError::StoreBehind { archive: Version(9), store: Version(1) };
        let remedy = unshipped(&Error::Archive(behind)).next().unwrap();
        assert!(remedy.contains("backup.target") && remedy.contains("store.path"), "{remedy}");
        let remedy = unshipped(&Error::Archive(ArchiveError::Full)).next().unwrap();
        assert!(remedy.starts_with("keep the store"), "{remedy}");
    }
}
