use std::{
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use aesp_audit::Recorder;
use aesp_cluster::{Fence, Ownership};
use aesp_keys::Secrets;
use aesp_objects::KeptFiles;
use aesp_proto::{Backoff, Clock, Entropy, TenantId, actions};
use aesp_storage::{Store, Transaction};
use aesp_supervision::{Jobs, Schedule};
use aesp_transparency::{
    Error as LogError,
    platform::{Grower, Options, PlatformLog, Status},
};
use tokio::{sync::watch, task::JoinSet, time::sleep};
use tracing::{error, warn};

use crate::{
    Anchor, AnchorRow, Anchors, Config, Error, Metrics, WitnessRow,
    client::Client,
    reporter::Reporter,
    worker::{Shared, Statuses, WitnessStatus, Worker},
};

const PLATFORM: TenantId = TenantId::PLATFORM;
/// How often it is looked whether heads wait.
const LOOK: Duration = Duration::from_millis(250);
/// How often it is looked whose turn it is, and how the witnesses stand.
const TURN: Duration = Duration::from_secs(1);
/// How long a witness may have a checkpoint before it is missed.
const LATE: Duration = Duration::from_secs(15);
const LONGEST_ANCHOR_BACKOFF: Duration = Duration::from_secs(16);

/// What the background job needs.
pub struct Wiring {
    /// The store.
    pub store: Store,
    /// Whose shards are this node's.
    pub ownership: Ownership,
    /// Hears of what happens.
    pub recorder: Recorder,
    /// The time.
    pub clock: Arc<dyn Clock>,
    /// Random ids.
    pub entropy: Entropy,
    /// Where the secret of the anchors' store lies.
    pub secrets: Secrets,
    /// What is counted.
    pub metrics: Metrics,
}

/// The platform log, its witnesses and its anchors, as this node is configured. Cheap to clone.
#[derive(Clone)]
pub struct Witnessing(Arc<Inner>);

struct Inner {
    wiring: Wiring,
    log: PlatformLog,
    configs: Vec<Config>,
    quorum: usize,
    anchor: Option<Anchor>,
    /// Whether too few witnesses cosign, as last reported by this node while it is the owner.
    missing: Mutex<bool>,
    /// The witnesses that are late or contradict the log, while this node is the owner node.
    failing: Mutex<Vec<String>>,
    is_anchor_failing: AtomicBool,
}

impl Witnessing {
    /// Takes a configuration that was checked.
    #[must_use]
    pub fn new(configs: Vec<Config>, quorum: usize, anchor: Option<Anchor>, wiring: Wiring) -> Self {
        let log = PlatformLog::new(wiring.store.clone(), Arc::clone(&wiring.clock));
        Self(Arc::new(Inner {
            wiring,
            log,
            configs,
            quorum,
            anchor,
            missing: Mutex::new(false),
            failing: Mutex::default(),
            is_anchor_failing: AtomicBool::new(false),
        }))
    }

    /// Returns the platform log, to be read.
    #[must_use]
    pub fn log(&self) -> &PlatformLog {
        &self.0.log
    }

    /// Returns the configured witnesses and how many of them must cosign.
    #[must_use]
    pub fn configured(&self) -> (&[Config], usize) {
        (&self.0.configs, self.0.quorum)
    }

    /// Returns what is known of each configured witness, in their order, and the last anchor.
    ///
    /// # Errors
    /// The store's.
    pub async fn known(&self) -> Result<(Vec<WitnessRow>, Option<AnchorRow>), Error> {
        let configs = &self.0.configs;
        let read = self.0.wiring.store.run_borrowing(|tx| {
            Box::pin(async move {
                let mut rows = Vec::new();
                for config in configs {
                    rows.push(WitnessRow::of(tx, &config.name).await?);
                }
                Ok::<_, aesp_storage::Error>((rows, tx.get::<AnchorRow>(PLATFORM, &()).await?))
            })
        });
        Ok(read.await?)
    }

    /// Forgets what a witness cosigned and what is held against it, within a transaction: it is asked again.
    ///
    /// # Errors
    /// [`Error::Unknown`] or the store's.
    pub async fn reset(&self, tx: &Transaction, name: &str) -> Result<(), Error> {
        if !self.0.configs.iter().any(|config| config.name == name) {
            return Err(Error::Unknown(name.to_owned()));
        }
        Ok(WitnessRow { name: name.to_owned(), ..WitnessRow::default() }.put(tx).await?)
    }

    /// Starts the job that grows the platform log, gets it cosigned and anchors it, whenever this node owns the platform's shard.
    pub fn start(&self, jobs: &Jobs) {
        jobs.worker(Schedule::new("platform-log", TURN).optional(), self.clone(), |own| async move {
            loop {
                own.0.wiring.metrics.step_down();
                own.failing().clear();
                own.0.is_anchor_failing.store(false, Ordering::Relaxed);
                match own.fence() {
                    Ok(fence) => own.lead(fence).await,
                    Err(_) => sleep(TURN).await,
                }
            }
        });
    }

    /// Checks that every witness cosigns and that checkpoints are anchored. Only the platform's owner node can fail it.
    ///
    /// # Errors
    /// What fails.
    pub fn health(&self) -> Result<(), String> {
        let mut problems: Vec<_> =
            self.failing().iter().map(|name| format!("{name} does not cosign")).collect();
        if self.0.is_anchor_failing.load(Ordering::Relaxed) {
            problems.push("checkpoints can't be anchored".to_owned());
        }
        if problems.is_empty() { Ok(()) } else { Err(problems.join(", ")) }
    }

    fn failing(&self) -> MutexGuard<'_, Vec<String>> {
        self.0.failing.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn fence(&self) -> Result<Fence, aesp_cluster::Error> {
        self.0.wiring.ownership.fence(PLATFORM.as_bytes())
    }

    /// Looks after the log for as long as this node is the owner node.
    async fn lead(&self, fence: Fence) {
        let wiring = &self.0.wiring;
        let reporter = Reporter { recorder: wiring.recorder.clone(), entropy: wiring.entropy.clone() };
        let (heads, heard) = watch::channel(0);
        let standing = Statuses::default();
        let mut work = JoinSet::new();
        for worker in self.workers(&reporter, &standing) {
            work.spawn(worker.run(fence, heard.clone()));
        }
        let grower = Grower::new(
            wiring.store.clone(),
            Arc::clone(&wiring.clock),
            wiring.entropy.clone(),
            Options::default(),
        );
        let metrics = wiring.metrics.clone();
        let grow_reporter = reporter.clone();
        work.spawn(async move { grow(grower, fence, heads, metrics, grow_reporter).await });
        let anchors = self.0.anchor.clone().map(|config| Anchors {
            config,
            secrets: wiring.secrets.clone(),
            store: wiring.store.clone(),
            clock: Arc::clone(&wiring.clock),
            reporter: reporter.clone(),
            metrics: wiring.metrics.clone(),
            failing: None,
            files: KeptFiles::default(),
            read_at: None,
        });
        let inner = Arc::clone(&self.0);
        work.spawn(async move { anchor(anchors, &inner, fence).await });
        loop {
            tokio::select! {
                () = sleep(TURN) => {}
                Some(ended) = work.join_next() => match ended {
                    Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
                    // It was fenced.
                    _ => return sleep(TURN).await,
                },
            }
            if self.fence().ok() != Some(fence) {
                return;
            }
            self.count(&standing.all(), &reporter).await;
        }
    }

    fn workers(&self, reporter: &Reporter, standing: &Statuses) -> Vec<Worker> {
        let Inner { wiring, log, configs, quorum, .. } = &*self.0;
        let shared = Shared {
            store: wiring.store.clone(),
            log: log.clone(),
            clock: Arc::clone(&wiring.clock),
            entropy: wiring.entropy.clone(),
            reporter: reporter.clone(),
            metrics: wiring.metrics.clone(),
            cosigners: configs.iter().filter_map(Config::cosigner).collect(),
            quorum: *quorum,
            standing: standing.clone(),
        };
        let worker = |config: &Config| match (config.cosigner(), Client::new(config)) {
            (Some(cosigner), Ok(client)) => {
                Some(Worker { config: config.clone(), cosigner, client, shared: shared.clone() })
            }
            (_, client) => {
                let why = client.err();
                error!(witness = config.name, why, "a witness can't be reached as it is configured");
                standing.note(&config.name, |stands| stands.behind_since = Some(wiring.clock.now()));
                None
            }
        };
        configs.iter().filter_map(worker).collect()
    }

    /// Shows how the witnesses stand, and reports when too few cosign, or enough again.
    async fn count(&self, standing: &[(String, WitnessStatus)], reporter: &Reporter) {
        let Inner { wiring, configs, quorum, missing, .. } = &*self.0;
        let now = wiring.clock.now();
        let mut failing = Vec::new();
        for config in configs {
            let found = standing.iter().find(|(name, _)| *name == config.name).map(|(_, standing)| *standing);
            let stands = found.unwrap_or_default();
            let lag = stands.behind_since.map(|since| now.since(since)).unwrap_or_default();
            let name = [config.name.as_str()];
            wiring.metrics.lag.with_label_values(&name).set(lag.as_secs_f64());
            wiring.metrics.contradicts.with_label_values(&name).set(stands.contradicts.into());
            if stands.contradicts || lag > LATE {
                failing.push(config.name.clone());
            }
        }
        let well = configs.len() - failing.len();
        *self.failing() = failing;
        let lacks = quorum.saturating_sub(well);
        wiring.metrics.quorum.set(i64::try_from(lacks).unwrap_or(i64::MAX));
        let is_missing = lacks > 0;
        let was_missing = *missing.lock().unwrap_or_else(PoisonError::into_inner);
        if is_missing == was_missing {
            return;
        }
        let fields = [("cosigning", well.to_string()), ("quorum", quorum.to_string())];
        let on_record = if is_missing {
            let why = format!("{well} of {} witnesses cosign, {quorum} must", configs.len());
            warn!(why, "the platform log lacks its quorum of witnesses");
            reporter.alert(actions::WITNESS_QUORUM_LOST, "platform-log", &why, &fields).await
        } else {
            reporter.well(actions::WITNESS_QUORUM_REGAINED, "platform-log", &fields).await
        };
        if on_record {
            *missing.lock().unwrap_or_else(PoisonError::into_inner) = is_missing;
        }
    }
}

/// Appends what waits; lets the workers know.
async fn grow(grower: Grower, fence: Fence, heads: watch::Sender<u64>, metrics: Metrics, reporter: Reporter) {
    let mut damaged = false;
    loop {
        match grower.step(fence).await {
            Ok(grown) => {
                damaged = false;
                metrics.leaves.inc_by(grown.leaves);
                metrics.size.set(i64::try_from(grown.size).unwrap_or(i64::MAX));
                heads.send_if_modified(|size| std::mem::replace(size, grown.size) != grown.size);
                if grown.more {
                    continue;
                }
            }
            Err(LogError::Damaged(what)) => {
                metrics.damaged.inc();
                if !damaged {
                    error!(what, "the stored platform log is not what was signed: signing has stopped");
                    damaged = reporter.critical(actions::LOG_DAMAGED, "platform-log", &what, &[]).await;
                }
                sleep(TURN).await;
            }
            // The shard has moved, or the node stops: this task is about to be ended.
            Err(LogError::Store(aesp_storage::Error::Fenced { .. })) => sleep(TURN).await,
            Err(error) => {
                warn!(%error, "failed to append to the platform log; will retry");
                sleep(TURN).await;
            }
        }
        sleep(LOOK).await;
    }
}

/// Anchors what is due, if anything is to be anchored.
async fn anchor(anchors: Option<Anchors>, inner: &Inner, fence: Fence) {
    let Some(mut anchors) = anchors else { return std::future::pending().await };
    let mut backoff = Backoff::new(TURN, LONGEST_ANCHOR_BACKOFF);
    loop {
        let is_failing = anchors.failing.is_some();
        inner.is_anchor_failing.store(is_failing, Ordering::Relaxed);
        if !is_failing {
            backoff.reset();
        }
        sleep(backoff.step()).await;
        let status: Status = match inner.log.status().await {
            Ok(status) => status,
            Err(LogError::Empty) => continue,
            Err(error) => {
                warn!(%error, "failed to read the platform log for anchoring");
                continue;
            }
        };
        anchors.step(fence, &status, inner.quorum > 0).await;
    }
}
