use std::{panic::AssertUnwindSafe, pin::pin, sync::Arc, time::Duration};

use aesp_audit::feed::{self, Cursor, Since};
use aesp_cluster::Ownership;
use aesp_proto::{Clock, ShardId, TenantId, stall};
use aesp_storage::{Store, shard_of};
use aesp_supervision::{Jobs, Schedule, panic_text};
use futures::FutureExt;
use tokio::{
    sync::watch,
    task::JoinSet,
    time::{Instant, sleep_until},
};
use tracing::{error, warn};

use crate::{
    Error, Follower, Metrics,
    agenda::{Agenda, Ended},
    pace::Pace,
    shards::Shards,
};

/// Bounds of the background job. The default is right but for tests.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// How often the feed is read when this process commits nothing.
    pub look: Duration,
    /// The shortest time between two looks.
    pub pause: Duration,
    /// Tenants that one follower works at, at the same time.
    pub at_once: usize,
    /// How long one step may take.
    pub step: Duration,
    /// How long rows of the feed are kept.
    pub keep: Duration,
    /// How often older ones are cleared, by the owner node of the platform.
    pub trim: Duration,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            look: Duration::from_millis(200),
            pause: Duration::from_millis(20),
            at_once: 16,
            step: Duration::from_secs(30),
            keep: Duration::from_secs(600),
            trim: Duration::from_secs(60),
        }
    }
}

/// Commits of the feed that one transaction reads.
const FEED_ROWS: usize = 500;

/// The background job that runs the followers for tenants with new events, until it is closed.
pub struct Following {
    store: Store,
    ownership: Ownership,
    clock: Arc<dyn Clock>,
    metrics: Metrics,
    options: Options,
    pace: Pace,
    followers: Vec<(Arc<dyn Follower>, Agenda, usize)>,
    shards: Shards,
    /// How far the feed is read; not at all before the first look.
    cursor: Option<Cursor>,
    steps: JoinSet<(usize, TenantId, Ended)>,
    trimmed: Option<Instant>,
    /// Whether the last poll failed, so that the failure is logged once.
    blind: bool,
}

impl Following {
    /// Starts the job. `commits` signals the commits of this process.
    pub fn start(
        store: Store,
        ownership: Ownership,
        commits: watch::Receiver<()>,
        clock: Arc<dyn Clock>,
        followers: Vec<Arc<dyn Follower>>,
        metrics: Metrics,
        options: Options,
        jobs: &Jobs,
    ) {
        let begin = move || Self {
            store: store.clone(),
            ownership: ownership.clone(),
            clock: Arc::clone(&clock),
            metrics: metrics.clone(),
            options,
            pace: Pace::default(),
            followers: followers.iter().map(|one| (Arc::clone(one), Agenda::default(), 0)).collect(),
            shards: Shards::default(),
            cursor: None,
            steps: JoinSet::new(),
            trimmed: None,
            blind: false,
        };
        // After a crash it starts from the store, as another node would.
        let schedule = Schedule::new("audit-consumers", Duration::from_secs(1));
        jobs.worker(schedule, (Arc::new(begin), commits), |(begin, mut commits)| async move {
            begin().run(&mut commits).await;
        });
    }

    async fn run(mut self, commits: &mut watch::Receiver<()>) {
        let mut looked: Option<Instant> = None;
        let mut has_news = true;
        loop {
            let now = Instant::now();
            if looked.is_none_or(|at| now >= at + self.interval(has_news)) {
                commits.mark_unchanged();
                has_news = false;
                self.look().await;
                looked = Some(Instant::now());
            }
            self.begin_steps();
            let since = looked.unwrap_or(now);
            let look = since + self.interval(has_news);
            let wake = self.next_turn().map_or(look, |turn| turn.min(look));
            tokio::select! {
                Some(ended) = self.steps.join_next() => self.ended(ended),
                heard = commits.changed(), if !has_news => match heard {
                    Ok(()) => has_news = true,
                    // The recorder is gone; other processes may still commit.
                    Err(_) => sleep_until(wake).await,
                },
                () = sleep_until(wake) => {}
            }
        }
    }

    /// Returns the time between two looks.
    fn interval(&self, has_news: bool) -> Duration {
        let options = self.pace.apply(self.options);
        if has_news { options.pause.min(options.look) } else { options.look }
    }

    /// Takes in which shards are held, then what is new: in this order, so that a shard taken meanwhile is looked at whole in
    /// the next look, after its news were passed over in this one.
    async fn look(&mut self) {
        let taken = self.shards.take(&self.ownership);
        let shards = &self.shards;
        for (_, agenda, _) in &mut self.followers {
            agenda.keep(|tenant| shards.contains(shard_of(tenant.as_bytes())));
        }
        let looked = self.read_feed().await;
        let found = match looked {
            Ok(()) if taken.is_empty() => Ok(()),
            Ok(()) => self.find_tenants(&taken).await,
            Err(error) => Err(error),
        };
        match found {
            Ok(()) => self.blind = false,
            Err(error) => {
                taken.iter().for_each(|shard| self.shards.forget(*shard));
                if !std::mem::replace(&mut self.blind, true) {
                    warn!(%error, "failed to read the audit commit feed; will retry");
                }
            }
        }
        self.trim().await;
        self.show();
    }

    async fn read_feed(&mut self) -> Result<(), Error> {
        loop {
            let Some(after) = self.cursor else {
                // All tenants are looked at after this.
                self.cursor = Some(self.store.run(|tx| Box::pin(feed::end(tx))).await?);
                return Ok(());
            };
            let read = self.store.run(move |tx| Box::pin(feed::since(tx, after, FEED_ROWS)));
            let began = Instant::now();
            let since = read.await?;
            self.pace.observe(began.elapsed());
            match since {
                Since::News { news, next, more } => {
                    let now = Instant::now();
                    for one in news {
                        if self.shards.contains(shard_of(one.tenant.as_bytes())) {
                            self.news(one.tenant, one.at, now);
                        }
                    }
                    self.cursor = Some(next);
                    if !more {
                        return Ok(());
                    }
                }
                Since::Missed => {
                    // Everything is looked at in the next look, after the end that it finds.
                    self.cursor = None;
                    self.shards.forget_all();
                    return Ok(());
                }
            }
        }
    }

    /// Looks once at every tenant of these shards.
    async fn find_tenants(&mut self, taken: &[ShardId]) -> Result<(), Error> {
        let at = self.clock.now();
        let found = self.store.tenants_with_rows().await?;
        let now = Instant::now();
        for tenant in found.into_iter().filter(|tenant| taken.contains(&shard_of(tenant.as_bytes()))) {
            self.news(tenant, at, now);
        }
        Ok(())
    }

    fn news(&mut self, tenant: TenantId, at: aesp_proto::Timestamp, now: Instant) {
        for (_, agenda, _) in &mut self.followers {
            agenda.news(tenant, at, now);
        }
    }

    fn begin_steps(&mut self) {
        let now = Instant::now();
        let at_once = self.pace.apply(self.options).at_once;
        for (index, (follower, agenda, running)) in self.followers.iter_mut().enumerate() {
            while *running < at_once {
                let Some(tenant) = agenda.next(now) else { break };
                *running += 1;
                let follower = Arc::clone(follower);
                let ownership = self.ownership.clone();
                let limit = self.options.step;
                self.metrics.steps.with_label_values(&[follower.name()]).inc();
                self.steps
                    .spawn(async move { (index, tenant, step(&*follower, &ownership, tenant, limit).await) });
            }
        }
    }

    fn ended(&mut self, ended: Result<(usize, TenantId, Ended), tokio::task::JoinError>) {
        // Panics are caught within the task, and nobody aborts it.
        let (index, tenant, ended) = ended.expect("a step ends by itself");
        let (follower, agenda, running) = &mut self.followers[index];
        *running -= 1;
        match ended {
            Ended::Failed => self.metrics.failures.with_label_values(&[follower.name()]).inc(),
            // If the shard comes back, or is still here after all, nothing of it may be missed.
            Ended::Gone => self.shards.forget(shard_of(tenant.as_bytes())),
            Ended::Advanced(_) => {}
        }
        agenda.ended(tenant, ended, Instant::now());
    }

    /// Returns when somebody has a turn who can take it.
    fn next_turn(&self) -> Option<Instant> {
        let at_once = self.pace.apply(self.options).at_once;
        let free = self.followers.iter().filter(|(.., running)| *running < at_once);
        free.filter_map(|(_, agenda, _)| agenda.next_at()).min()
    }

    /// Clears what is old from the feed, at the owner node of the platform.
    async fn trim(&mut self) {
        let now = Instant::now();
        if self.trimmed.is_some_and(|at| now < at + self.options.trim) {
            return;
        }
        let Ok(fence) = self.ownership.fence(TenantId::PLATFORM.as_bytes()) else { return };
        let now_ms = self.clock.now().0;
        let keep = i64::try_from(self.options.keep.as_millis()).unwrap_or(i64::MAX);
        let before = aesp_proto::Timestamp(now_ms.saturating_sub(keep));
        let trim = self.store.run(move |tx| {
            Box::pin(async move {
                fence.check(tx).await?;
                feed::trim(tx, before).await
            })
        });
        match trim.await {
            // There is more: go on at the next look.
            Ok(true) => {}
            Ok(false) => self.trimmed = Some(now),
            Err(error) => {
                self.trimmed = Some(now);
                warn!(%error, "failed to trim the audit commit feed; will retry");
            }
        }
    }

    fn show(&self) {
        let now = self.clock.now();
        for (follower, agenda, _) in &self.followers {
            let label = &[follower.name()];
            let lag = agenda.oldest().map(|since| now.since(since)).unwrap_or_default();
            self.metrics.lag_seconds.with_label_values(label).set(lag.as_secs_f64());
            let waiting = i64::try_from(agenda.len()).unwrap_or(i64::MAX);
            self.metrics.waiting.with_label_values(label).set(waiting);
        }
    }
}

async fn step(follower: &dyn Follower, ownership: &Ownership, tenant: TenantId, limit: Duration) -> Ended {
    let Ok(fence) = ownership.fence(tenant.as_bytes()) else { return Ended::Gone };
    let advance = async { follower.advance(tenant, fence).await };
    let name = follower.name();
    let advance = pin!(AssertUnwindSafe(advance).catch_unwind());
    match stall::timeout(limit, advance).await {
        Ok(Ok(Ok(advance))) => Ended::Advanced(advance),
        Ok(Ok(Err(error))) if error.is_fenced() => Ended::Gone,
        Ok(Ok(Err(error))) => {
            warn!(follower = name, %tenant, %error, "follower step failed for a tenant; will retry");
            Ended::Failed
        }
        Ok(Err(panic)) => {
            error!(follower = name, %tenant, panic = panic_text(panic.as_ref()), "a follower panicked");
            Ended::Failed
        }
        Err(_) => {
            warn!(follower = name, %tenant, "follower step timed out for a tenant; will retry");
            Ended::Failed
        }
    }
}
