use std::{ffi::OsStr, sync::Arc, time::Duration};

use aesp_proto::{TenantId, Timestamp, actions, v1::Outcome};
use aesp_storage::shard_of;
use aesp_supervision::Jobs;
use futures::FutureExt;
use tokio::{
    task::JoinSet,
    time::{Instant, sleep},
};

use super::{
    super::{Error, RestorableEnd, due::DRILL_COMMAND, leader::Leader, rows},
    drill,
    live::{FdbLive, moment, taken},
    location::Container,
    report::Status,
    times::{self, Mark},
};
use crate::ops::{Wiring, leader};

/// How often the cluster is asked how its backup does. Each time a program connects to it.
const POLL_INTERVAL: Duration = Duration::from_secs(3);
/// How often it is written down which version the cluster is at.
const MARKED: Duration = Duration::from_secs(10);
/// How often what is older than it must be is removed.
const EXPIRED: Duration = Duration::from_secs(3_600);
/// How old the end of the backup may be before that is reported. As on lmdb: 15 s more than a file of the log holds.
const LATE: Duration = Duration::from_secs(20);
/// The task of the last leader's agent is reassigned after 54 to 66 s, and then has to catch up.
///
/// Source: FoundationDB, `TASKBUCKET_TIMEOUT_VERSIONS` and its jitter.
const TAKEOVER: Duration = Duration::from_secs(90);

/// Looks after FoundationDB's backup of this store whenever this node owns the platform's shard. The backup is
/// the cluster's: it goes on while no node monitors it, as long as some agent runs.
pub(in crate::ops) fn start(jobs: &Jobs, live: &Arc<FdbLive>, wiring: Wiring) {
    let leader = Leader {
        watched: Arc::clone(&live.watched),
        wiring,
        late: LATE,
        takeover: TAKEOVER,
        drill_command: DRILL_COMMAND,
    };
    jobs.worker(leader::SCHEDULE, BackupJob { live: Arc::clone(live), leader }, |job| async move {
        let work = || {
            let job = job.clone();
            async move { job.work().await }.boxed()
        };
        tokio::join!(job.leader.run(work), job.stop_agents_when_replaced());
    });
}

#[derive(Clone)]
struct BackupJob {
    live: Arc<FdbLive>,
    leader: Leader,
}

/// What was done and seen before.
#[derive(Default)]
struct Known {
    /// The orders of snapshots that were passed on; nothing before the first poll.
    orders: Option<u64>,
    /// The end of the last snapshot.
    snapshot: Option<u64>,
    marked: Option<Instant>,
    expired: Option<Instant>,
}

impl BackupJob {
    /// The last node gives up its shards before it exits, and still needs its agents for its last commits.
    async fn stop_agents_when_replaced(&self) {
        let ownership = &self.leader.wiring.ownership;
        let platform = shard_of(TenantId::PLATFORM.as_bytes());
        loop {
            sleep(leader::LOOK).await;
            if ownership.shard(platform).owner.is_some_and(|owner| owner != ownership.own()) {
                self.live.stop_agents();
            }
        }
    }

    async fn work(&self) -> Error {
        if let Err(error) = self.live.start_agents() {
            return error;
        }
        self.leader.well("archive").await;
        let mut working = JoinSet::new();
        working.spawn(self.clone().watch());
        working.spawn(self.clone().drills());
        match working.join_next().await {
            Some(Ok(failed)) => failed,
            Some(Err(crashed)) => Error::Crashed(crashed.to_string()),
            None => unreachable!("two tasks were spawned"),
        }
    }

    async fn watch(self) -> Error {
        let mut known = Known::default();
        loop {
            match self.step(&mut known).await {
                Ok(()) => self.leader.well("ship").await,
                Err(error) => self.leader.failed("ship", &error).await,
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn step(&self, known: &mut Known) -> Result<(), Error> {
        if known.marked.is_none_or(|at| at.elapsed() >= MARKED) {
            self.mark().await?;
            known.marked = Some(Instant::now());
        }
        // The answer says how far the backup was behind at some moment after this one.
        let asked = self.leader.wiring.clock.now();
        let mut status = self.live.status().await?;
        if !status.status.running {
            status = self.begin().await?;
        }
        if status.backup_agents_paused {
            return Err(Error::Paused);
        }
        let container = self.live.running(&status)?;
        self.follow(known, &status, &container, asked).await?;
        self.pass_on(known, &status).await?;
        if known.expired.is_none_or(|at| at.elapsed() >= EXPIRED) {
            self.expire(&container).await?;
            known.expired = Some(Instant::now());
        }
        Ok(())
    }

    /// Begins a backup, and returns how it does.
    async fn begin(&self) -> Result<Status, Error> {
        let location = &self.live.location;
        let section = &self.live.watched.section;
        let url = location.begin_at(self.leader.wiring.clock.now());
        let tag = location.tag();
        let every = section.snapshot().as_secs().to_string();
        let keys = location.keys();
        let begun = location.tools.backup([
            OsStr::new("start"),
            OsStr::new("-C"),
            location.cluster_file.as_os_str(),
            OsStr::new("-t"),
            tag.as_ref(),
            OsStr::new("-d"),
            url.as_ref(),
            OsStr::new("-z"),
            OsStr::new("-s"),
            every.as_ref(),
            OsStr::new("-k"),
            keys.as_ref(),
        ]);
        let begun = begun.await;
        let status = self.live.status().await?;
        // It complains also when it has begun and no agent was there yet.
        match begun {
            Err(error) if !status.status.running => return Err(error),
            _ => {}
        }
        let fields = [("url", url), ("snapshot_seconds", every)];
        self.leader.record_event(actions::BACKUP_BEGIN, Outcome::Success, "", &fields).await;
        Ok(status)
    }

    /// Notes how far the backup is, and that a snapshot was completed.
    async fn follow(
        &self,
        known: &mut Known,
        status: &Status,
        container: &Container,
        now: Timestamp,
    ) -> Result<(), Error> {
        let end = status.latest_restorable_point;
        self.live.watched.note(|seen| {
            seen.restorable_to =
                end.map(|end| RestorableEnd { time: moment(end, now), version: end.version });
            seen.snapshot_running =
                status.current_snapshot.as_ref().is_some_and(|running| running.begin.is_some());
        });
        let completed = status.restorable_snapshot_end();
        if completed.is_none() || completed == known.snapshot {
            return Ok(());
        }
        let described = self.live.location.describe(container).await?;
        let Some(snapshot) = taken(container, &described, end, now) else { return Ok(()) };
        if known.snapshot.is_some() {
            let fields = [("snapshot", snapshot.id.clone()), ("bytes", snapshot.bytes.to_string())];
            self.leader.record_event(actions::BACKUP_SNAPSHOT, Outcome::Success, "", &fields).await;
        }
        self.live.watched.saw(Some(snapshot));
        known.snapshot = completed;
        Ok(())
    }

    /// Passes on what the section and operators want of the snapshots.
    async fn pass_on(&self, known: &mut Known, status: &Status) -> Result<(), Error> {
        let every = self.live.watched.section.snapshot().as_secs();
        if status.snapshot_interval_seconds.is_some_and(|found| found != every) {
            self.modify("-s", &every.to_string()).await?;
        }
        let order = self.leader.wiring.store.run(|tx| Box::pin(rows::order(tx))).await?;
        // What came while nobody looked is passed on once more, unless a snapshot was begun since.
        let passed = *known.orders.get_or_insert_with(|| {
            let seen = self.live.watched.seen.borrow();
            let fulfilled = seen.snapshot.as_ref().is_some_and(|snapshot| order.at <= snapshot.began);
            order.number - u64::from(order.number > 0 && !fulfilled)
        });
        if passed != order.number {
            // The snapshot that is being taken is ended as fast as it can be.
            self.modify("--active-snapshot-interval", "0").await?;
            known.orders = Some(order.number);
        }
        Ok(())
    }

    async fn modify(&self, what: &str, value: &str) -> Result<(), Error> {
        let location = &self.live.location;
        let tag = self.live.location.tag();
        let arguments: [&OsStr; 7] = [
            "modify".as_ref(),
            "-C".as_ref(),
            location.cluster_file.as_ref(),
            "-t".as_ref(),
            tag.as_ref(),
            what.as_ref(),
            value.as_ref(),
        ];
        location.tools.backup(arguments).await.map(drop)
    }

    /// Removes what is not needed to go back for as long as is wanted.
    async fn expire(&self, container: &Container) -> Result<(), Error> {
        let location = &self.live.location;
        let days = self.live.watched.section.keep_days.to_string();
        let arguments: [&OsStr; 7] = [
            "expire".as_ref(),
            "-C".as_ref(),
            location.cluster_file.as_ref(),
            "-d".as_ref(),
            container.url.as_ref(),
            "--delete-before-days".as_ref(),
            days.as_ref(),
        ];
        match location.tools.backup(arguments).await {
            Ok(_) => Ok(()),
            // The backup is younger than that, or its last snapshot before then is still needed.
            Err(Error::Tool { said, .. }) if said.contains("would be unsafe") => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Writes down which version the cluster is at.
    async fn mark(&self) -> Result<(), Error> {
        let clock = &self.leader.wiring.clock;
        let section = &self.live.watched.section;
        let version = self.live.version().await?;
        // After the read version was given out: whatever is in it was committed before now.
        let now = clock.now();
        let kept = section.keep() + 2 * section.snapshot();
        let oldest = Timestamp(now.0.saturating_sub(i64::try_from(kept.as_millis()).unwrap_or(i64::MAX)));
        let mark = Mark { at: now, version };
        let written = self.leader.wiring.store.run(move |tx| Box::pin(times::mark(tx, mark, oldest)));
        Ok(written.await?)
    }

    async fn drills(self) -> Error {
        let ready = || self.live.watched.seen.borrow().restorable_to.is_some();
        let make = || {
            let live = Arc::clone(&self.live);
            let wiring = self.leader.wiring.clone();
            async move {
                let clock = Arc::clone(&wiring.clock);
                let provider = Arc::clone(&live.provider);
                drill(&live.settings, provider, clock, &wiring.entropy, &mut |_| {}).await
            }
            .boxed()
        };
        self.leader.drills(ready, make).await
    }
}
