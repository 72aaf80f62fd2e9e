mod batch;
mod commits;
mod database;
mod failure;
mod history;
mod maintenance;
mod metrics;
mod queue;
mod ranges;
mod reads;
mod schema;
mod session;
mod snapshot;
mod status;
mod warnings;
mod watches;
mod workers;

use std::{sync::Arc, time::Duration};

use aesp_storage::{Commit, Engine, Error, Mutation, Snapshot, Versionstamp, Watch};
use async_trait::async_trait;
use prometheus::Registry;

pub use self::status::{Status, TableStatus};
use self::{
    commits::Commits, database::Database, ranges::Ranges, reads::Reads, snapshot::PostgresSnapshot,
    watches::Watches, workers::Workers,
};
use crate::{PostgresOptions, connect::Purpose};

/// How long a snapshot can be read at least. A later read may end with [`Error::Conflict`].
pub const SNAPSHOT_LIFE: Duration = Duration::from_secs(10);

/// No row has this key.
const PROBE_KEY: &str = "write-probe";
/// More than the free space that a table's pages have by chance.
const PROBE_BYTES: usize = 90_000;

/// Keeps everything in a PostgreSQL database, which any number of processes on any number of machines share. Cheap to clone.
///
/// It opens connections as it needs them, ten at most, and replaces those that fail. While the database is unavailable, a read waits
/// for up to four seconds, and a commit for five.
#[derive(Clone)]
pub struct PostgresEngine(Arc<Inner>);

struct Inner {
    database: Arc<Database>,
    reads: Reads,
    ranges: Ranges,
    commits: Commits,
    watches: Watches,
    _workers: Workers,
}

impl PostgresEngine {
    /// Connects, and creates the tables if there are none. The engine's tasks run on the caller's runtime.
    ///
    /// Call [`check`](crate::check) first: it finds an incomplete store, and a pooler or a setting that would break a guarantee.
    ///
    /// # Errors
    /// [`Error::Unavailable`] if the database can't be used, [`Error::Damaged`] if a node has found that it lost commits. Both say what
    /// to do. [`Error::Full`] if its disk is.
    pub async fn open(options: PostgresOptions) -> Result<Self, Error> {
        Box::pin(Self::start(options, Purpose::Serve)).await
    }

    /// As [`open`](Self::open), also for a database that has lost commits, was replaced, or lacks its synchronous standbys. It is for
    /// inspecting a restored or promoted database, and for beginning its restore epoch; then call
    /// [`accept_history`](Self::accept_history). Call [`check_restored`](crate::check_restored) first.
    ///
    /// # Errors
    /// [`Error::Unavailable`] if the database can't be used.
    pub async fn open_restored(options: PostgresOptions) -> Result<Self, Error> {
        Box::pin(Self::start(options, Purpose::Restore)).await
    }

    async fn start(options: PostgresOptions, purpose: Purpose) -> Result<Self, Error> {
        let opened = Database::open(&options, purpose).await;
        let database = Arc::new(opened.map_err(|failure| failure.to_open_error())?);
        let mut workers = Workers::new(database.metrics.failures.clone());
        let reads = Reads::start(&database, &mut workers);
        let ranges = Ranges::start(&database, &mut workers);
        let commits = Commits::start(&database, &mut workers);
        let watches = Watches::start(&database, &mut workers);
        let maintained = Arc::clone(&database);
        workers.start("maintenance", move || maintenance::run(Arc::clone(&maintained)));
        Ok(Self(Arc::new(Inner { database, reads, ranges, commits, watches, _workers: workers })))
    }

    /// Checks that commits don't wait for a synchronous standby that is absent. [`open`](Self::open) does that itself.
    ///
    /// # Errors
    /// [`Error::Unavailable`], with the remedy.
    pub async fn ensure_commits(&self) -> Result<(), Error> {
        Box::pin(self.0.database.ensure_commits()).await.map_err(|failure| failure.to_error())
    }

    /// Checks that the database has room, by writing a large row and removing it in the same commit.
    ///
    /// # Errors
    /// [`Error::Full`], or as any commit.
    pub async fn ensure_room(&self) -> Result<(), Error> {
        let set = Mutation::Set { key: PROBE_KEY.into(), value: vec![0; PROBE_BYTES].into() };
        let clear = Mutation::Clear { key: PROBE_KEY.into() };
        self.commit(Commit { mutations: vec![set, clear], ..Commit::default() }).await.map(drop)
    }

    /// Makes all nodes refuse this database until [`accept_history`](Self::accept_history), also those that have it open. `successor`
    /// is the URL that their errors name, without its password.
    ///
    /// # Errors
    /// [`Error::Unavailable`]; it can be repeated.
    pub async fn mark_replaced(&self, successor: &str) -> Result<(), Error> {
        Box::pin(self.0.database.mark_replaced(successor)).await.map_err(|failure| failure.to_error())
    }

    /// Lets nodes open the database again after it has lost commits or was replaced. Call it once the restore epoch has begun, also if
    /// no loss is recorded: afterwards a node from before the restore still refuses, but can no longer stop the others.
    ///
    /// # Errors
    /// [`Error::Unavailable`]; it can be repeated.
    pub async fn accept_history(&self) -> Result<(), Error> {
        Box::pin(self.0.database.accept_history()).await.map_err(|failure| failure.to_error())
    }

    /// Returns why this engine refuses every request until the process is restarted, if it does.
    #[must_use]
    pub fn refusal(&self) -> Option<Error> {
        self.0.database.refusal()
    }

    /// Returns the state of the server and of the tables.
    ///
    /// # Errors
    /// [`Error::Unavailable`], or the [`refusal`](Self::refusal).
    pub async fn status(&self) -> Result<Status, Error> {
        Box::pin(status::read(&self.0.database)).await
    }

    /// Adds the engine's metrics to a registry.
    ///
    /// # Errors
    /// When they are registered already.
    pub fn register_metrics(&self, registry: &Registry) -> Result<(), prometheus::Error> {
        self.0.database.metrics.add_to(registry)
    }
}

#[async_trait]
impl Engine for PostgresEngine {
    async fn snapshot(&self) -> Result<Box<dyn Snapshot>, Error> {
        let version = self.0.reads.latest_version().await?;
        Ok(Box::new(PostgresSnapshot { engine: Arc::clone(&self.0), version }))
    }

    async fn commit(&self, commit: Commit) -> Result<Versionstamp, Error> {
        let version = match &commit.snapshot {
            Some(snapshot) => snapshot.version().cast_signed(),
            None => snapshot::version_that_shows(&self.0, &commit.observed).await?,
        };
        self.0.commits.commit(commit, version).await
    }

    fn watch(&self, key: &[u8]) -> Watch {
        self.0.watches.add(key)
    }

    fn is_remote(&self) -> bool {
        true
    }

    fn outage(&self) -> Option<String> {
        self.0.database.cause()
    }
}

impl std::fmt::Debug for PostgresEngine {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("PostgresEngine")
    }
}
