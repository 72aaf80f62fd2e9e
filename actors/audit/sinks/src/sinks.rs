use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError, atomic::Ordering},
    time::Duration,
};

use aesp_audit::{Event, Recorder};
use aesp_cluster::Fence;
use aesp_follow::{Advance, Follower};
use aesp_keys::Secrets;
use aesp_outbound::LateSecret;
use aesp_proto::{
    Clock, Entropy, Incarnation, TenantId, actions,
    v1::{EventType, Outcome},
};
use aesp_storage::{Blind, Scan, Store};
use aesp_supervision::{Job, JobError, Jobs, Schedule};
use async_trait::async_trait;
use tokio::{sync::watch, time::Instant};

use crate::{
    Config, Error, Metrics, Report, SinkRow, Start,
    headers::Headers,
    read::Reader,
    rows,
    transport::{self, Means, Transport},
    worker::{Inbox, Progress, Totals, Worker},
};

/// What sinks need from their neighbours.
pub struct Wiring {
    /// The store of the logs and cursors.
    pub store: Store,
    /// Where what befalls sinks is recorded.
    pub recorder: Recorder,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// For jitter and ids.
    pub entropy: Entropy,
    /// Where their secrets lie.
    pub secrets: Secrets,
    /// What they count.
    pub metrics: Metrics,
    /// This node's life, in whose name it reports.
    pub node: Incarnation,
    /// This node's name, which stands in events.
    pub name: String,
    /// Runs their workers.
    pub jobs: Jobs,
}

/// The sinks of this node. Cheap to clone.
#[derive(Clone)]
pub struct Sinks {
    pub(crate) inner: Arc<Inner>,
}

pub(crate) struct Inner {
    pub(crate) store: Store,
    recorder: Recorder,
    entropy: Entropy,
    /// Names the node in events.
    name: String,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) sinks: Vec<Sink>,
    node: Incarnation,
    metrics: Metrics,
    /// The tenants that this node owns or owned, for a worker that restarts.
    owned: Mutex<HashMap<TenantId, Fence>>,
}

/// One sink at this node.
pub(crate) struct Sink {
    pub(crate) config: Config,
    pub(crate) id: Blind,
    /// For what an operator orders; workers have their own.
    pub(crate) transport: Arc<dyn Transport>,
    workers: Vec<WorkerHandle>,
    totals: Arc<Totals>,
}

/// The sink's end of a worker.
struct WorkerHandle {
    inbox: Arc<Inbox>,
    progress: watch::Receiver<Progress>,
}

/// How often sink status is reported: to metrics, and to the store.
const LOOK: Duration = Duration::from_secs(1);
const REPORT: Duration = Duration::from_secs(10);
/// A report that is older is of a node that is gone.
const OLD: Duration = Duration::from_secs(60);
/// From when on a sink is said to lag behind, and no more.
const LAGS: Duration = Duration::from_secs(60);
const CAUGHT_UP: Duration = Duration::from_secs(10);

impl Sinks {
    /// Makes the sinks of the configuration and begins to serve them: nothing is sent before [`news`](Self::news) comes.
    ///
    /// # Errors
    /// [`Error::Setup`] if a file that a sink's configuration names can't be used, or the store's.
    pub async fn start(configs: &[Config], wiring: Wiring) -> Result<Self, Error> {
        let mut sinks = Vec::with_capacity(configs.len());
        let mut workers = Vec::new();
        for config in configs {
            let (sink, own) = prepare(config, &wiring).await?;
            sinks.push(sink);
            workers.push(own);
        }
        let inner = Arc::new(Inner {
            store: wiring.store.clone(),
            recorder: wiring.recorder.clone(),
            entropy: wiring.entropy.clone(),
            name: wiring.name.clone(),
            clock: Arc::clone(&wiring.clock),
            sinks,
            node: wiring.node,
            metrics: wiring.metrics.clone(),
            owned: Mutex::default(),
        });
        for (at, workers) in workers.into_iter().enumerate() {
            for (number, worker) in workers.into_iter().enumerate() {
                let schedule = Schedule::new("audit-sink", LOOK).optional();
                let job = WorkerJob { inner: Arc::clone(&inner), sink: at, number, worker: Arc::new(worker) };
                wiring.jobs.worker(schedule, job, deliver);
            }
        }
        if !inner.sinks.is_empty() {
            let inner = Arc::clone(&inner);
            wiring.jobs.start(Schedule::new("audit-sink-status", LOOK).optional(), move || StatusJob {
                lagging: vec![false; inner.sinks.len()],
                reported: None,
                inner: Arc::clone(&inner),
            });
        }
        Ok(Self { inner })
    }

    /// Says that the tenant's log has grown, or that this node has become its owner node, as the fence proves. Never waits.
    pub fn news(&self, tenant: TenantId, fence: Fence) {
        if self.inner.sinks.is_empty() {
            return;
        }
        self.inner.owned.lock().unwrap_or_else(PoisonError::into_inner).insert(tenant, fence);
        for sink in &self.inner.sinks {
            sink.inbox_of(tenant).put(tenant, fence);
        }
    }

    /// Returns the configurations, which hold references to secrets and no secret.
    #[must_use]
    pub fn configs(&self) -> Vec<&Config> {
        self.inner.sinks.iter().map(|sink| &sink.config).collect()
    }

    /// Returns how this node's part of the sink fares.
    ///
    /// # Errors
    /// [`Error::Unknown`].
    pub fn own_report(&self, name: &str) -> Result<Report, Error> {
        Ok(self.find(name)?.report(&*self.inner.clock))
    }

    /// Returns when the sink was first known, and how it fares at each living node, as last reported.
    ///
    /// # Errors
    /// [`Error::Unknown`], or the store's.
    pub async fn reports(&self, name: &str) -> Result<(SinkRow, Vec<(Incarnation, Report)>), Error> {
        let sink = self.find(name)?;
        let id = sink.id;
        let now = self.inner.clock.now();
        let name = sink.config.name.clone();
        let own = (self.inner.node, sink.report(&*self.inner.clock));
        let found = self.inner.store.run(move |tx| {
            let name = name.clone();
            Box::pin(async move {
                let (_, row) = rows::know(tx, &name, now).await?;
                let scan = Scan { prefix: aesp_storage::encode(&id), ..Scan::default() };
                let reports = tx.scan::<Report>(TenantId::PLATFORM, scan).await?;
                Ok::<_, aesp_storage::Error>((row, reports))
            })
        });
        let (row, reports) = found.await?;
        let others = reports.into_iter().filter_map(|((_, node), report)| {
            (node != own.0 && now.since(report.at) < OLD).then_some((node, report))
        });
        Ok((row, std::iter::once(own.clone()).chain(others).collect()))
    }

    pub(crate) fn find(&self, name: &str) -> Result<&Sink, Error> {
        let found = self.inner.sinks.iter().find(|sink| sink.config.name == name);
        found.ok_or_else(|| Error::Unknown(name.to_owned()))
    }
}

async fn prepare(config: &Config, wiring: &Wiring) -> Result<(Sink, Vec<Worker>), Error> {
    let name = config.name.clone();
    let now = wiring.clock.now();
    let known = wiring.store.run(move |tx| {
        let name = name.clone();
        Box::pin(async move { rows::know(tx, &name, now).await })
    });
    let (id, row) = known.await?;
    let means = Means {
        secret: Arc::new(LateSecret::new(wiring.secrets.clone(), config.secret.clone())),
        headers: Arc::new(Headers::new(&wiring.secrets, config.token.clone(), &config.headers)),
        clock: Arc::clone(&wiring.clock),
        entropy: wiring.entropy.clone(),
        node: wiring.name.clone(),
    };
    let since = (config.start == Start::Now).then_some(row.since);
    let totals = Arc::<Totals>::default();
    let mut workers = Vec::new();
    let mut ends = Vec::new();
    for _ in 0..config.lanes.max(1) {
        let reader = Reader {
            store: wiring.store.clone(),
            sink: id,
            filter: config.filter(since),
            limits: config.limits(),
            transport: transport::open(config, means.clone())?,
        };
        let (seen, receiver) = watch::channel(Progress::default());
        let inbox = Arc::<Inbox>::default();
        ends.push(WorkerHandle { inbox: Arc::clone(&inbox), progress: receiver });
        workers.push(Worker {
            sink: config.name.clone(),
            id,
            reader: Arc::new(reader),
            recorder: wiring.recorder.clone(),
            clock: Arc::clone(&wiring.clock),
            entropy: wiring.entropy.clone(),
            metrics: wiring.metrics.clone(),
            inbox,
            seen,
            totals: Arc::clone(&totals),
        });
    }
    let sink = Sink {
        config: config.clone(),
        id,
        transport: transport::open(config, means)?,
        workers: ends,
        totals,
    };
    Ok((sink, workers))
}

/// What a worker's job keeps across restarts.
#[derive(Clone)]
struct WorkerJob {
    inner: Arc<Inner>,
    /// The index of the sink.
    sink: usize,
    /// The index of the worker within its sink.
    number: usize,
    worker: Arc<Worker>,
}

/// Runs one worker of a sink. After a crash it gets back all the tenants that it had.
async fn deliver(WorkerJob { inner, sink, number, worker }: WorkerJob) {
    let owned = inner.owned.lock().unwrap_or_else(PoisonError::into_inner).clone();
    for (tenant, fence) in owned {
        if inner.sinks[sink].place_of(tenant) == number {
            worker.inbox.put(tenant, fence);
        }
    }
    worker.run().await;
}

impl Sink {
    fn place_of(&self, tenant: TenantId) -> usize {
        usize::from(tenant.as_bytes()[15]) % self.workers.len()
    }

    fn inbox_of(&self, tenant: TenantId) -> &Inbox {
        &self.workers[self.place_of(tenant)].inbox
    }

    fn report(&self, clock: &dyn Clock) -> Report {
        let seen: Vec<Progress> =
            self.workers.iter().map(|worker| worker.progress.borrow().clone()).collect();
        let lag = seen.iter().map(|seen| seen.lag).max().unwrap_or_default();
        let trouble = seen.iter().find_map(|seen| seen.trouble.clone());
        Report {
            at: clock.now(),
            pending: seen.iter().map(|seen| seen.pending).sum(),
            lag_ms: u64::try_from(lag.as_millis()).unwrap_or(u64::MAX),
            taken: self.totals.taken.load(Ordering::Relaxed),
            refused: self.totals.refused.load(Ordering::Relaxed),
            cause: trouble.as_ref().map(|trouble| trouble.cause.name().to_owned()).unwrap_or_default(),
            why: trouble.map(|trouble| trouble.why).unwrap_or_default(),
        }
    }
}

/// Updates the sinks' metrics each second, and their status in the store less often.
struct StatusJob {
    inner: Arc<Inner>,
    reported: Option<Instant>,
    lagging: Vec<bool>,
}

#[async_trait]
impl Job for StatusJob {
    async fn run(&mut self) -> Result<(), JobError> {
        let Self { inner, reported, lagging } = self;
        let reports: Vec<_> = inner.sinks.iter().map(|sink| (sink, sink.report(&*inner.clock))).collect();
        for ((sink, report), lags) in reports.iter().zip(lagging) {
            let lag = Duration::from_millis(report.lag_ms);
            // Between the two it stays what it was said to be.
            if !*lags && lag >= LAGS || *lags && lag <= CAUGHT_UP {
                *lags = !*lags;
                record_lag(inner, sink, *lags, lag);
            }
            let label = [sink.config.name.as_str()];
            let metrics = &inner.metrics;
            metrics.lag_seconds.with_label_values(&label).set(report.lag_ms as f64 / 1_000.0);
            metrics.pending.with_label_values(&label).set(i64::try_from(report.pending).unwrap_or(i64::MAX));
            metrics.blocked.with_label_values(&label).set((!report.cause.is_empty()).into());
        }
        if reported.is_some_and(|at| at.elapsed() < REPORT) {
            return Ok(());
        }
        *reported = Some(Instant::now());
        let node = inner.node;
        let now = inner.clock.now();
        let to_store: Vec<_> = reports.into_iter().map(|(sink, report)| (sink.id, report)).collect();
        let written = inner.store.run(move |tx| {
            let to_store = to_store.clone();
            Box::pin(async move {
                for (id, report) in &to_store {
                    rows::report(tx, *id, node, report).await?;
                    rows::clear_old(tx, *id, now).await?;
                }
                Ok::<_, aesp_storage::Error>(())
            })
        });
        Ok(written.await?)
    }
}

/// Puts on record that this node's part of a sink lags behind, or does no more.
#[expect(clippy::disallowed_methods, reason = "one audit event, which must not delay the status")]
fn record_lag(inner: &Inner, sink: &Sink, lags: bool, lag: Duration) {
    let (action, outcome) = if lags {
        (actions::SINK_LAGGING, Outcome::Failure)
    } else {
        (actions::SINK_CAUGHT_UP, Outcome::Success)
    };
    let mut event = Event::new(&inner.entropy, TenantId::PLATFORM, EventType::SystemEvent, action, outcome);
    event.details.resource = format!("audit-sink:{}", sink.config.name);
    event.details.fields =
        vec![("node".into(), inner.name.clone()), ("lag_ms".into(), lag.as_millis().to_string())];
    let recorder = inner.recorder.clone();
    tokio::spawn(async move {
        if let Err(error) = recorder.append(vec![event]).await {
            tracing::warn!(%error, "failed to record an event about an audit sink");
        }
    });
}

impl std::fmt::Debug for Sinks {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Sinks")
    }
}

/// Sinks have cursors of their own: one that is blocked must not hold up the others, so nothing is waited for.
#[async_trait]
impl Follower for Sinks {
    fn name(&self) -> &'static str {
        "sinks"
    }

    async fn advance(&self, tenant: TenantId, fence: Fence) -> Result<Advance, aesp_follow::Error> {
        self.news(tenant, fence);
        Ok(Advance::AtEnd)
    }
}
