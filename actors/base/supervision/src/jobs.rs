//! Background jobs: each is an actor that runs on a schedule, restarts after a panic and reports its status.

mod actor;
mod per_tenant;
mod status;
#[cfg(test)]
mod tests;

use std::{fmt, sync::Arc, time::Duration};

use aesp_cluster::Ownership;
use aesp_proto::{Clock, SystemClock};
use async_trait::async_trait;
use futures::{FutureExt, future::BoxFuture};
use prometheus::Registry;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use self::{
    actor::{Arguments, JobActor},
    per_tenant::PerTenant,
    status::Board,
};
pub use self::{per_tenant::TenantJob, status::JobStatus};
use crate::{Error, Metrics, Restart, Supervisor};

/// Why a run failed. It is logged and counted, and the job runs again after its period.
pub type JobError = Box<dyn std::error::Error + Send + Sync>;

const RESTART: Restart = Restart { intensity: 10, within: Duration::from_secs(60) };

/// Work that is repeated. After a panic it is dropped, and a new one is made.
#[async_trait]
pub trait Job: Send + 'static {
    /// Does one round. The future is dropped when the node stops.
    async fn run(&mut self) -> Result<(), JobError>;

    /// Resolves when the next run shouldn't wait for the period to end.
    async fn woken(&mut self) {
        std::future::pending().await
    }
}

/// The name of a job, how often it runs, and what happens if it keeps crashing.
#[derive(Clone, Copy, Debug)]
pub struct Schedule {
    name: &'static str,
    period: Duration,
    restart: Restart,
}

impl Schedule {
    /// Runs at once, and then every `period`, from start to start. More than ten crashes in a minute end the node.
    #[must_use]
    pub const fn new(name: &'static str, period: Duration) -> Self {
        Self { name, period, restart: RESTART }
    }

    /// Never ends the node, however often the job crashes: it shows as failing, and restarts at least once a second.
    #[must_use]
    pub const fn optional(mut self) -> Self {
        self.restart.intensity = u32::MAX;
        self
    }
}

/// Starts jobs under a supervisor, and reports their status. Cheap to clone.
#[derive(Clone)]
pub struct Jobs {
    supervisor: Supervisor,
    board: Board,
    stop: CancellationToken,
}

impl Jobs {
    /// Registers the jobs' metrics. The jobs run until `stop`.
    ///
    /// # Errors
    /// If the metrics are registered already.
    pub fn new(
        supervisor: Supervisor,
        registry: &Registry,
        clock: Arc<dyn Clock>,
        stop: CancellationToken,
    ) -> Result<Self, prometheus::Error> {
        let board = Board::new(clock)?;
        registry.register(Box::new(board.clone()))?;
        Ok(Self { supervisor, board, stop })
    }

    /// Runs jobs outside a node, in an offline command or a test, until `stop`.
    ///
    /// # Errors
    /// [`Error::Gone`] if the runtime is shutting down.
    pub async fn standalone(stop: CancellationToken) -> Result<Self, Error> {
        let metrics = Metrics::new(&Registry::new()).expect("the registry is empty");
        let board = Board::new(Arc::new(SystemClock)).expect("the names are valid");
        Self::with_own_root(metrics, board, stop).await
    }

    /// Returns jobs that report with these, but outlive them: they run until their own `stop`. They can't end the node.
    ///
    /// # Errors
    /// [`Error::Gone`] if the runtime is shutting down.
    pub async fn outliving(&self, stop: CancellationToken) -> Result<Self, Error> {
        Self::with_own_root(self.supervisor.metrics().clone(), self.board.clone(), stop).await
    }

    #[expect(clippy::disallowed_methods, reason = "the task only stops a root, which nothing else owns")]
    async fn with_own_root(metrics: Metrics, board: Board, stop: CancellationToken) -> Result<Self, Error> {
        let supervisor = Supervisor::root("jobs", metrics).await?;
        let root = supervisor.clone();
        let stopped = stop.clone();
        tokio::spawn(async move {
            stopped.cancelled().await;
            // An error says that it has stopped already.
            let _ = root.stop().await;
        });
        Ok(Self { supervisor, board, stop })
    }

    /// Starts a job with state of its own. `make` creates it at the start and after each crash.
    pub fn start<J: Job>(&self, schedule: Schedule, make: impl Fn() -> J + Send + Sync + 'static) {
        self.start_boxed(schedule, Box::new(move || Box::new(make())));
    }

    fn start_boxed(&self, schedule: Schedule, make: Box<dyn Fn() -> Box<dyn Job> + Send + Sync>) {
        let entry = self.board.add(schedule);
        let stop = self.stop.clone();
        self.supervisor.declare(schedule.name, schedule.restart, move || {
            (JobActor, Arguments { job: Some(make()), entry: Arc::clone(&entry), stop: stop.clone() })
        });
    }

    /// Starts a job that calls `run` with a clone of `handles` each time.
    pub fn every<H, F, E>(&self, schedule: Schedule, handles: H, run: fn(H) -> F)
    where
        H: Clone + Send + Sync + 'static,
        F: Future<Output = Result<(), E>> + Send + 'static,
        E: Into<JobError> + 'static,
    {
        self.start(schedule, move || {
            let handles = handles.clone();
            Periodic(Box::new(move || run(handles.clone()).map(|done| done.map_err(Into::into)).boxed()))
        });
    }

    /// Starts a job that waits for its own events and never returns. Each period in which it stays alive counts as a success.
    pub fn worker<H, F>(&self, schedule: Schedule, handles: H, run: fn(H) -> F)
    where
        H: Clone + Send + Sync + 'static,
        F: Future<Output = ()> + Send + 'static,
    {
        self.start(schedule, move || {
            let handles = handles.clone();
            let begin = Box::new(move || run(handles.clone()).boxed());
            Worker { begin, running: None, period: schedule.period }
        });
    }

    /// Starts a job that runs for each tenant on its owner node, under the fence. It also runs when shards move.
    pub fn per_tenant<J: TenantJob>(
        &self,
        schedule: Schedule,
        ownership: &Ownership,
        make: impl Fn() -> J + Send + Sync + 'static,
    ) {
        let make: per_tenant::Make = Arc::new(move || Box::new(make()));
        let ownership = ownership.clone();
        self.start(schedule, move || PerTenant::new(schedule.name, ownership.clone(), Arc::clone(&make)));
    }

    /// Ends the wait of the jobs of this name.
    pub fn run_now(&self, name: &str) {
        self.board.wake(name);
    }

    /// Returns the status of every job, by name. Of several jobs of one name, the worst shows.
    #[must_use]
    pub fn status(&self) -> Vec<JobStatus> {
        self.board.status()
    }
}

impl fmt::Debug for Jobs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Jobs")
    }
}

struct Periodic(Box<dyn Fn() -> BoxFuture<'static, Result<(), JobError>> + Send>);

#[async_trait]
impl Job for Periodic {
    async fn run(&mut self) -> Result<(), JobError> {
        (self.0)().await
    }
}

struct Worker {
    begin: Box<dyn Fn() -> BoxFuture<'static, ()> + Send>,
    running: Option<BoxFuture<'static, ()>>,
    period: Duration,
}

#[async_trait]
impl Job for Worker {
    async fn run(&mut self) -> Result<(), JobError> {
        let running = self.running.get_or_insert_with(&self.begin);
        if timeout(self.period, running).await.is_err() {
            return Ok(());
        }
        self.running = None;
        Err("the worker ended".into())
    }
}
