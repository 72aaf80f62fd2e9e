use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aesp_storage::{KeyProvider, LmdbEngine};
use aesp_supervision::Jobs;
use tokio::sync::OnceCell;

use super::{Error, FdbLive, Location, Metrics, PostgresLive, Watched, Wiring, fdb, job, postgres};
use crate::{Archive, ClusterId, Loss, Version, Writer, ops::Settings};

/// How this node stands to backups. Cheap to clone.
#[derive(Clone)]
pub enum Backups {
    /// Nobody wants any.
    Unconfigured,
    /// It takes them when it is its turn.
    Live(Arc<Live>),
    /// It has FoundationDB take them when it is its turn.
    Fdb(Arc<FdbLive>),
    /// It watches PostgreSQL's when it is its turn.
    Postgres(Arc<PostgresLive>),
}

/// The backups of an lmdb store.
pub struct Live {
    pub(crate) place: Location,
    pub(crate) engine: LmdbEngine,
    pub(crate) options: aesp_storage::LmdbOptions,
    archive: OnceCell<Archive>,
    writer: Mutex<Option<Writer>>,
    pub(crate) watched: Arc<Watched>,
}

impl Backups {
    /// Prepares what the configuration says.
    ///
    /// # Errors
    /// When the target or its credentials can't be used, the store can't be opened, or a program is not there.
    pub async fn prepare(
        settings: &Settings,
        provider: Arc<dyn KeyProvider>,
        registry: &prometheus::Registry,
    ) -> anyhow::Result<Self> {
        if let Some(options) = settings.postgres.clone() {
            let live = PostgresLive::new(options, settings.backup.clone(), Metrics::register(registry)?);
            return Ok(Self::Postgres(Arc::new(live)));
        }
        let Some(section) = settings.backup.clone() else { return Ok(Self::Unconfigured) };
        if settings.fdb.is_some() {
            let live = FdbLive::new(settings, section, provider, Metrics::register(registry)?);
            return Ok(Self::Fdb(Arc::new(live.map_err(aesp_proto::Error::from)?)));
        }
        let Some(path) = &settings.lmdb_path else { return Ok(Self::Unconfigured) };
        let live = Live {
            place: Location::of(settings, provider).map_err(aesp_proto::Error::from)?,
            // The same as the store's: two engines of one process on one environment are one.
            engine: LmdbEngine::open(path, settings.lmdb.clone()).await?,
            options: settings.lmdb.clone(),
            archive: OnceCell::new(),
            writer: Mutex::default(),
            watched: Arc::new(Watched::new(section, Metrics::register(registry)?)),
        };
        Ok(Self::Live(Arc::new(live)))
    }

    /// Starts the job that takes backups whenever this node owns the platform's shard.
    pub fn start(&self, jobs: &Jobs, wiring: Wiring) {
        match self {
            Self::Unconfigured => {}
            Self::Live(live) => job::start(jobs, live, wiring),
            Self::Fdb(live) => fdb::start(jobs, live, wiring),
            Self::Postgres(live) => postgres::start(jobs, live, wiring),
        }
    }

    /// Returns what is wanted and seen of the backups, if there are any.
    ///
    /// # Errors
    /// [`Error::Unconfigured`].
    pub fn watched(&self) -> Result<&Arc<Watched>, Error> {
        match self {
            Self::Unconfigured => Err(Error::Unconfigured),
            Self::Live(live) => Ok(&live.watched),
            Self::Fdb(live) => Ok(&live.watched),
            Self::Postgres(live) => Ok(&live.watched),
        }
    }

    /// Makes sure that the Host takes the backups, or has them taken.
    ///
    /// # Errors
    /// [`Error::Unconfigured`] or [`Error::PostgresOwn`].
    pub fn ensure_taken(&self) -> Result<(), Error> {
        match self {
            Self::Unconfigured => Err(Error::Unconfigured),
            Self::Postgres(_) => Err(Error::PostgresOwn),
            Self::Live(_) | Self::Fdb(_) => Ok(()),
        }
    }

    /// Returns where the backups are, without credentials.
    pub fn target(&self) -> String {
        match self {
            Self::Unconfigured => String::new(),
            Self::Live(live) => live.place.target.to_string(),
            Self::Fdb(live) => live.location.target.clone(),
            Self::Postgres(_) => postgres::WAL_ARCHIVE.to_owned(),
        }
    }

    /// Returns what the archive has lost of a snapshot that the Host took. The node that took it never looks for it again.
    ///
    /// # Errors
    /// Those of the archive.
    pub async fn find_loss(
        &self,
        snapshot: &str,
        shipped: Version,
        cluster: &str,
    ) -> Result<Option<Loss>, Error> {
        let Self::Live(live) = self else { return Ok(None) };
        let Ok(id) = snapshot.parse() else { return Ok(None) };
        let archive = live.archive(cluster).await?;
        Ok(archive.find_loss(id, shipped).await?)
    }

    /// Returns whether backups do what they should, as far as this node takes them.
    pub fn state(&self) -> Option<Result<(), String>> {
        Some(self.watched().ok()?.state())
    }
}

impl Live {
    /// Returns this process's last writer. It knows where the line ends, which a new one finds only by listing every segment.
    pub(super) fn last_writer(&self) -> MutexGuard<'_, Option<Writer>> {
        self.writer.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns how large the journal may grow.
    pub(super) fn journal_limit_bytes(&self) -> u64 {
        u64::from(self.watched.section.journal_max_mib) << 20
    }

    /// Returns the archive, which is begun if there is none.
    pub async fn archive(&self, cluster: &str) -> Result<&Archive, Error> {
        let cluster = ClusterId(cluster.to_owned());
        let open = || Archive::open(&self.place.target, &cluster, self.place.key.clone());
        Ok(self.archive.get_or_try_init(open).await?)
    }
}
