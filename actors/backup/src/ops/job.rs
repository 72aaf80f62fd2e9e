use std::{sync::Arc, time::Duration};

use aesp_proto::{actions, v1::Outcome};
use aesp_supervision::Jobs;
use futures::FutureExt;
use tokio::{
    task::JoinSet,
    time::{Instant, MissedTickBehavior, interval, sleep},
};

use super::{
    Error, RestorableEnd,
    drill::drill,
    due::{DRILL_COMMAND, Snapshots},
    leader::{LOOK, Leader, PAUSE},
    live::Live,
    rows,
};
use crate::{
    Archive, Error as ArchiveError, Retention, Shipped, Shipper, SnapshotInfo, SnapshotOptions, SnapshotStep,
    Snapshotter, Writer,
    ops::{Wiring, leader},
};

/// The fewest rows that one chunk of a snapshot takes. Calls wait while one is copied, sealed and, on their disk, synced; a smaller one
/// is synced no faster, only more often.
const LEAST_CHUNK_BYTES: usize = 1 << 20;
/// The most, for a snapshot in a hurry: each chunk costs three requests.
const MOST_CHUNK_BYTES: usize = 4 << 20;
/// Snapshots that are kept, however old.
const LEAST_SNAPSHOTS: usize = 2;
/// How much older than a segment the archive's end may be before that is reported.
const LATE: Duration = Duration::from_secs(15);

/// Takes backups whenever this node owns the platform's shard. The archive lets one writer in: one that was
/// overtaken is refused there, even if it assumes that it still leads.
pub(in crate::ops) fn start(jobs: &Jobs, live: &Arc<Live>, wiring: Wiring) {
    let late = live.watched.section.segment() + LATE;
    let leader = Leader {
        watched: Arc::clone(&live.watched),
        wiring,
        late,
        takeover: Duration::ZERO,
        drill_command: DRILL_COMMAND,
    };
    jobs.worker(leader::SCHEDULE, BackupJob { live: Arc::clone(live), leader }, |job| async move {
        let work = || {
            let job = job.clone();
            async move { job.work().await }.boxed()
        };
        job.leader.run(work).await;
    });
}

#[derive(Clone)]
struct BackupJob {
    live: Arc<Live>,
    leader: Leader,
}

impl BackupJob {
    /// Ships, takes snapshots and makes drills until one of them can't go on.
    async fn work(&self) -> Error {
        let begun = async {
            let archive = self.live.archive(&self.leader.wiring.cluster).await?.clone();
            let writer = archive.claim(&self.live.engine, self.live.journal_limit_bytes()).await?;
            Ok::<_, Error>((archive, writer))
        };
        let (archive, writer) = match begun.await {
            Ok(begun) => begun,
            Err(error) => return error,
        };
        *self.live.last_writer() = Some(writer.clone());
        self.leader.well("archive").await;
        // Tasks of their own, so that a snapshot or a drill does not hold up the journal. They end with the set.
        let mut working = JoinSet::new();
        working.spawn(self.clone().ship(Shipper::new(writer.clone())));
        working.spawn(self.clone().snapshots(archive, writer));
        working.spawn(self.clone().drills());
        match working.join_next().await {
            Some(Ok(failed)) => failed,
            Some(Err(crashed)) => ArchiveError::Unavailable(crashed.to_string().into()).into(),
            None => unreachable!("three tasks were spawned"),
        }
    }

    async fn ship(self, mut shipper: Shipper) -> Error {
        let mut ticks = interval(self.live.watched.section.segment());
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            match shipper.step().await {
                Ok(shipped) => {
                    self.shipped(shipped);
                    self.leader.well("ship").await;
                }
                Err(error) if error.is_retryable() => self.leader.failed("ship", &error.into()).await,
                Err(error) => return error.into(),
            }
        }
    }

    fn shipped(&self, shipped: Shipped) {
        let metrics = &self.live.watched.metrics;
        metrics.segments.inc_by(shipped.segments);
        metrics.shipped_bytes.inc_by(shipped.bytes);
        metrics.journal_bytes.set(i64::try_from(shipped.journal_bytes).unwrap_or(i64::MAX));
        self.live.watched.note(|seen| {
            seen.restorable_to =
                Some(RestorableEnd { time: shipped.restorable_to, version: shipped.up_to.0 });
            seen.journal_bytes = shipped.journal_bytes;
        });
    }

    async fn snapshots(self, archive: Archive, writer: Writer) -> Error {
        let mut known = None;
        loop {
            match self.snapshot_if_due(&archive, &writer, &mut known).await {
                Ok(()) => self.leader.well("snapshot").await,
                Err(Error::Archive(error)) if error.is_retryable() => {
                    self.live.watched.note(|seen| seen.snapshot_running = false);
                    self.leader.failed("snapshot", &error.into()).await;
                    sleep(PAUSE).await;
                }
                Err(Error::Store(error)) => self.leader.failed("snapshot", &error.into()).await,
                Err(error) => return error,
            }
            sleep(LOOK).await;
        }
    }

    async fn snapshot_if_due(
        &self,
        archive: &Archive,
        writer: &Writer,
        known: &mut Option<Snapshots>,
    ) -> Result<(), Error> {
        let order = self.leader.wiring.store.run(|tx| Box::pin(rows::order(tx))).await?;
        let snapshots = match *known {
            Some(snapshots) => snapshots,
            None => {
                let info = archive.info().await?;
                self.live.watched.saw(info.snapshots.last().cloned().map(Into::into));
                Snapshots::of(writer.line(), &info.snapshots, order)
            }
        };
        *known = Some(snapshots);
        if !snapshots.due(self.live.watched.section.snapshot(), order.number, self.leader.wiring.clock.now())
        {
            return Ok(());
        }
        let complete = self.snapshot(writer).await?;
        *known = Some(Snapshots { newest: Some(complete.began), orders: order.number });
        self.retain(archive).await
    }

    async fn snapshot(&self, writer: &Writer) -> Result<SnapshotInfo, Error> {
        self.live.watched.note(|seen| seen.snapshot_running = true);
        let options = SnapshotOptions {
            chunk_bytes: LEAST_CHUNK_BYTES,
            bytes_per_second: u64::from(self.live.watched.section.throttle_mib_per_second) << 20,
        };
        let mut snapshotter = Snapshotter::resume(writer.clone(), options).await?;
        let complete = loop {
            let begun = Instant::now();
            match snapshotter.step().await? {
                SnapshotStep::Chunk { pause, .. } => {
                    let journal_bytes = self.live.watched.seen.borrow().journal_bytes;
                    let segment = self.live.watched.section.segment();
                    sleep(ahead_of_writes(pause, journal_bytes, segment)).await;
                    let committed = journal_bytes as f64 * begun.elapsed().div_duration_f64(segment);
                    snapshotter.set_chunk_bytes(next_chunk_bytes(options.bytes_per_second, committed as u64));
                }
                SnapshotStep::Complete(info) => break info,
            }
        };
        self.live.watched.saw(Some(complete.clone().into()));
        self.live.watched.note(|seen| seen.snapshot_running = false);
        let fields = [
            ("snapshot", complete.id.to_string()),
            ("rows", complete.rows.to_string()),
            ("bytes", complete.bytes.to_string()),
            ("chunks", complete.chunks.to_string()),
        ];
        self.leader.record_event(actions::BACKUP_SNAPSHOT, Outcome::Success, "", &fields).await;
        Ok(complete)
    }

    async fn retain(&self, archive: &Archive) -> Result<(), Error> {
        let policy = Retention { keep: self.live.watched.section.keep(), least_snapshots: LEAST_SNAPSHOTS };
        let removed = archive.retain(&policy, self.leader.wiring.clock.now()).await?;
        if removed.objects == 0 && removed.locked == 0 {
            return Ok(());
        }
        let fields = [
            ("snapshots", removed.snapshots.to_string()),
            ("segments", removed.segments.to_string()),
            ("objects", removed.objects.to_string()),
            ("locked", removed.locked.to_string()),
        ];
        self.leader.record_event(actions::BACKUP_RETAIN, Outcome::Success, "", &fields).await;
        Ok(())
    }

    async fn drills(self) -> Error {
        // Before there is a snapshot whose journal is shipped there is nothing to restore.
        let ready = || {
            let seen = self.live.watched.seen.borrow();
            let to = seen.restorable_to.map(|end| end.version);
            seen.snapshot.as_ref().is_some_and(|snapshot| to.is_some_and(|to| snapshot.from <= to))
        };
        let make = || {
            let live = Arc::clone(&self.live);
            let wiring = self.leader.wiring.clone();
            async move {
                let clock = Arc::clone(&wiring.clock);
                let scratch = &live.watched.section.scratch_dir;
                drill(&live.place, scratch, live.options.clone(), clock, &wiring.entropy, &mut |_| {}).await
            }
            .boxed()
        };
        self.leader.drills(ready, make).await
    }
}

/// Shortens the pause after a chunk to the time in which half the largest chunk is committed, if `journal_bytes` are in a `segment`: a snapshot
/// that reads a log more slowly than it grows would never end.
fn ahead_of_writes(pause: Duration, journal_bytes: u64, segment: Duration) -> Duration {
    pause.min(segment.mul_f64(MOST_CHUNK_BYTES as f64 / 2.0 / journal_bytes.max(1) as f64))
}

/// Returns a quarter of a second of the throttle, or twice what was committed during the last chunk and its pause if that is more.
fn next_chunk_bytes(bytes_per_second: u64, committed_bytes: u64) -> usize {
    let wanted = (bytes_per_second / 4).max(committed_bytes.saturating_mul(2));
    usize::try_from(wanted).unwrap_or(usize::MAX).clamp(LEAST_CHUNK_BYTES, MOST_CHUNK_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chunks_are_small_unless_the_throttle_or_writes_ask_for_more() {
        let mib = |(throttle, committed): (u64, u64)| next_chunk_bytes(throttle << 20, committed << 20) >> 20;
        assert_eq!([(1, 0), (4, 0), (64, 0), (4, 1), (4, 9)].map(mib), [1, 1, 4, 2, 4]);
    }

    #[test]
    fn a_snapshot_keeps_its_throttle_unless_writes_would_outrun_it() {
        let pause =
            |bytes| ahead_of_writes(Duration::from_secs(1), bytes, Duration::from_secs(4)).as_millis();
        assert_eq!([0, 4 << 20, 32 << 20].map(pause), [1_000, 1_000, 250]);
    }
}
