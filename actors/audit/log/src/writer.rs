use std::{collections::HashMap, pin::pin, sync::Arc, time::Duration};

use aesp_proto::{Backoff, Clock, Entropy, Timestamp, WriterId, stall};
use aesp_storage::{Error as StoreError, ReadCache, Store};
use tokio::{sync::watch, task::yield_now, time::Instant};
use tracing::{info, warn};

use crate::{
    DISORDER, Error, Metrics, Options,
    append::{Appended, Batch, Chains, Stop},
    key::NodeKey,
    queue::Queue,
    queues::Queues,
    unit::Unit,
};

/// How long new units are refused after a failed commit: doubles up to the last.
const PARK: Backoff = Backoff::new(Duration::from_millis(50), Duration::from_secs(1));

/// Commits batch after batch; while one commits, the next gathers in the queue.
pub(crate) struct Writer {
    pub(crate) store: Store,
    pub(crate) queue: Arc<Queue>,
    /// This writer's and the others', to measure the backlog.
    pub(crate) queues: Arc<Queues>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) entropy: Entropy,
    pub(crate) key: Arc<NodeKey>,
    pub(crate) log_epoch: u32,
    pub(crate) options: Options,
    process: ProcessId,
    /// Notified of each commit.
    committed: watch::Sender<()>,
    chains: Arc<Chains>,
    /// Most batches read only fences and keys, and the same ones.
    cache: ReadCache,
    park: Backoff,
    /// Whether it ran before, and so crashed.
    started: bool,
    /// Whether the last commit did not fit into the store.
    full: bool,
}

/// Units that may be taken out before the batch is halved at each further one, so that many bad units don't make all
/// the good ones run again and again.
const RERUNS: usize = 8;
/// How often the writer lets others run before a commit, and the batch for which it doesn't.
const GATHER_TURNS: usize = 4;
const GATHER_UNITS: usize = 32;

type Units = Vec<Arc<dyn Unit>>;

/// The key that signs a writer's batches, and the log epoch and process that they belong to.
pub(crate) struct Signer {
    pub(crate) key: Arc<NodeKey>,
    pub(crate) log_epoch: u32,
    pub(crate) process: ProcessId,
}

/// The first half of the ids of all writers of one process, so that the log shows which events one node wrote.
#[derive(Clone, Copy)]
pub(crate) struct ProcessId([u8; 8]);

impl ProcessId {
    pub(crate) fn random(entropy: &Entropy) -> Self {
        Self(entropy.below(u64::MAX).to_be_bytes())
    }

    fn new_writer(self, entropy: &Entropy) -> WriterId {
        let mut bytes = entropy.bytes();
        bytes[..self.0.len()].copy_from_slice(&self.0);
        WriterId::from_bytes(bytes)
    }
}

impl Writer {
    pub(crate) fn new(
        store: Store,
        queue: Arc<Queue>,
        queues: Arc<Queues>,
        clock: Arc<dyn Clock>,
        entropy: Entropy,
        signer: Signer,
        options: Options,
        committed: watch::Sender<()>,
    ) -> Self {
        let Signer { key, log_epoch, process } = signer;
        let chains = Arc::new(new_chains(process.new_writer(&entropy), Timestamp::default()));
        Self {
            store,
            queue,
            queues,
            clock,
            entropy,
            key,
            log_epoch,
            options,
            process,
            committed,
            chains,
            cache: ReadCache::default(),
            park: PARK,
            started: false,
            full: false,
        }
    }

    /// Runs until the queue is closed and empty. A panic costs the batch in hand, whose callers get [`Error::Lost`].
    pub(crate) async fn resume(&mut self) {
        if std::mem::replace(&mut self.started, true) {
            // Its last commit may or may not have landed.
            self.retire();
        }
        self.run().await;
        info!("audit writer stopped");
    }

    async fn run(&mut self) {
        while let Some(units) = self.queue.take(self.options.batch_units).await {
            self.metrics().queue_depth.set(i64::try_from(self.queues.waiting()).unwrap_or(i64::MAX));
            let is_busy = units.len() > 1;
            self.commit(units).await;
            if is_busy {
                self.gather().await;
            }
        }
    }

    /// Lets the tasks that are ready run first, while they add to a small batch. A commit costs about as much CPU as a call, whatever
    /// it holds. On an idle node this returns at once.
    async fn gather(&self) {
        for _ in 0..GATHER_TURNS {
            let before = self.queue.waiting();
            if before >= GATHER_UNITS {
                break;
            }
            yield_now().await;
            if self.queue.waiting() == before {
                break;
            }
        }
    }

    /// Commits the units, less those that fail by themselves; what does not fit goes back to the front of the queue.
    async fn commit(&mut self, mut units: Units) {
        // Within a chain time never goes back: after a clock that was far ahead it would stand still.
        if self.chains.last_timestamp.since(self.clock.now()) > DISORDER {
            warn!("the clock was set back; restarting the audit writer's chains");
            Arc::make_mut(&mut self.chains).last_timestamp = Timestamp::default();
            self.retire();
        }
        let mut taken_out = Units::new();
        while !units.is_empty() {
            match self.attempt(&units).await {
                Ok(appended) => {
                    self.queue.put_back(units.drain(appended.ran..));
                    self.apply(&appended, units.len(), taken_out.len());
                    units.into_iter().zip(appended.receipts).for_each(|(unit, receipt)| unit.settle(receipt));
                    taken_out.iter().for_each(|unit| unit.settle(None));
                    return;
                }
                Err(Failure::Unit(index)) => {
                    taken_out.push(units.remove(index));
                    if taken_out.len() > RERUNS {
                        self.queue.put_back(units.drain(units.len() / 2..));
                    }
                }
                Err(Failure::TooLarge) if units.len() == 1 => {
                    units[0].refuse(Error::TooLarge);
                    taken_out.append(&mut units);
                }
                // Nothing was written. What may use the reserve of a full store must not wait, nor fail, with what may not.
                Err(Failure::Full) if units.len() == 1 => {
                    units[0].refuse(Error::NotCommitted { cause: StoreError::Full });
                    taken_out.append(&mut units);
                    self.noted_full();
                }
                // One of them may be too large for any commit, or for what is left: halving leads to it.
                Err(Failure::TooLarge | Failure::Full) => {
                    self.queue.put_back(units.drain(units.len() / 2..));
                }
                Err(failure) => {
                    units.append(&mut taken_out);
                    return self.fail(units, &failure.into());
                }
            }
        }
        // Each failed with its own reason and nothing is left to commit with.
        self.metrics().failed_units.inc_by(taken_out.len() as u64);
        taken_out.iter().for_each(|unit| unit.settle(None));
    }

    async fn attempt(&mut self, units: &Units) -> Result<Appended, Failure> {
        let batch = Arc::new(Batch {
            units: units.clone(),
            chains: Arc::clone(&self.chains),
            key: Arc::clone(&self.key),
            log_epoch: self.log_epoch,
            clock: Arc::clone(&self.clock),
            limit_bytes: self.options.batch_bytes,
        });
        let started = Instant::now();
        self.queue.set_committing_since(Some(started));
        let outcome = {
            let run = pin!(self.store.run_cached(&mut self.cache, move |tx| {
                let batch = Arc::clone(&batch);
                Box::pin(async move { batch.append(tx).await })
            }));
            stall::timeout(self.options.commit_timeout, run).await
        };
        self.queue.set_committing_since(None);
        self.metrics().commit_seconds.observe(started.elapsed().as_secs_f64());
        match outcome {
            Err(_) => Err(Failure::TimedOut),
            Ok(Err(Stop::Unit(index))) => Err(Failure::Unit(index)),
            Ok(Err(Stop::Store(StoreError::TooLarge { .. }))) => Err(Failure::TooLarge),
            Ok(Err(Stop::Store(StoreError::Full))) => Err(Failure::Full),
            Ok(Err(Stop::Store(cause))) => Err(Failure::Store(cause)),
            Ok(Ok(appended)) => Ok(appended),
        }
    }

    fn apply(&mut self, appended: &Appended, units: usize, taken_out: usize) {
        let chains = Arc::make_mut(&mut self.chains);
        chains.links.extend(appended.links.iter().copied());
        chains.last_timestamp = appended.timestamp;
        chains.begun |= appended.events > 0;
        self.park.reset();
        self.full = false;
        let metrics = self.metrics();
        metrics.commits.inc();
        self.committed.send_replace(());
        metrics.events.inc_by(appended.events);
        metrics.commit_units.observe(units as f64);
        metrics.failed_units.inc_by(taken_out as u64);
    }

    /// Fails the units and all that wait, and refuses more for a while. Whether the commit landed may not be known, so
    /// the chains end here and new ones begin: a second batch after the same head would look like a fork.
    fn fail(&mut self, mut units: Units, error: &Error) {
        self.retire();
        let delay = self.park.step();
        units.append(&mut self.queue.park(Instant::now() + delay));
        warn!(units = units.len(), park_ms = delay.as_millis(), %error, "audit batch failed");
        self.metrics().commit_failures.inc();
        units.iter().for_each(|unit| unit.fail(error.clone()));
    }

    fn noted_full(&mut self) {
        if !std::mem::replace(&mut self.full, true) {
            warn!("the store is full: only removals and revocations are accepted until there is room");
        }
        self.metrics().commit_failures.inc();
    }

    fn retire(&mut self) {
        let writer = self.process.new_writer(&self.entropy);
        self.chains = Arc::new(new_chains(writer, self.chains.last_timestamp));
        self.metrics().writers.inc();
    }

    fn metrics(&self) -> &Metrics {
        &self.options.metrics
    }
}

/// Why an attempt was not committed.
enum Failure {
    Unit(usize),
    TooLarge,
    Full,
    TimedOut,
    Store(StoreError),
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Unit(_) => Self::Lost,
            Failure::TimedOut => Self::TimedOut,
            Failure::TooLarge => Self::TooLarge,
            Failure::Full => Self::NotCommitted { cause: StoreError::Full },
            Failure::Store(cause) => Self::NotCommitted { cause },
        }
    }
}

fn new_chains(writer: WriterId, last_timestamp: Timestamp) -> Chains {
    Chains { writer, begun: false, links: HashMap::new(), last_timestamp }
}
