//! Opens the PostgreSQL databases that `aesp store adopt` and `aesp drill` are given.

use std::{sync::Arc, time::Duration};

use aesp_backup::ops::{self, Database, attach_cold_archive, audit_archive};
use aesp_keys::{SecretRef, Secrets};
use aesp_node_config::Config;
use aesp_postgres::{
    Contents, PostgresEngine, PostgresOptions, PostgresUrl, check_restored, locate_restored,
};
use aesp_storage::{Engine, KeyProvider};

use super::{failure::Failure, store::store_on};

/// Nodes without a `[cluster]` section renew their leases within this time.
const LEAST_WATCH: Duration = Duration::from_secs(3);

/// Returns how long the rows of nodes are watched, to be sure that none serves.
pub(super) fn watch_time(config: &Config) -> Duration {
    config.cluster.as_ref().map_or(LEAST_WATCH, |cluster| cluster.lease().max(LEAST_WATCH))
}

/// Reads the value of a flag: a URL, or a reference to a secret with one. The schema, and a missing password, are those of `[store]`.
pub(super) async fn options(config: &Config, flag: &str, value: &str) -> Result<PostgresOptions, Failure> {
    let mut other = config.clone();
    other.store.path = match value.parse::<SecretRef>() {
        Ok(reference) => read(config, &reference).await?,
        Err(_) => value.to_owned(),
    };
    if let Err(why) = other.store.path.parse::<PostgresUrl>() {
        let next = "write postgres://USER@HOST/DATABASE, or a reference to it such as env:NAME or file:PATH";
        return Err(Failure::usage(format!("{flag} is no usable URL: {why}"), next));
    }
    Ok(other.postgres_options().map_err(anyhow::Error::from)?)
}

async fn read(config: &Config, reference: &SecretRef) -> Result<String, Failure> {
    let secrets = if reference.is_here() {
        Secrets::new(Vec::new())
    } else {
        config.keys.secrets().map_err(anyhow::Error::from)?
    };
    let secret = secrets.read(reference).await;
    let secret = secret.map_err(|error| Failure::usage(error.to_string(), "correct the reference"))?;
    Ok(secret.expose().trim().to_owned())
}

/// Keeps only the host that has the database, of the URL in `source`, a flag or a key.
pub(super) async fn locate(options: &PostgresOptions, source: &str) -> Result<PostgresOptions, Failure> {
    match Box::pin(locate_restored(options)).await {
        Ok(located) => Ok(located),
        Err(error) => Err(aesp_proto::Error::from(error.of_flag(source)).into()),
    }
}

/// Checks the database whose URL is in `source`, a flag or a key. Returns the fault of a restore that left its store incomplete.
pub(super) async fn damage(options: &PostgresOptions, source: &str) -> Result<Option<ops::Error>, Failure> {
    let name = options.url.to_string();
    match Box::pin(check_restored(options)).await {
        Ok(Contents::Store) => Ok(None),
        Ok(Contents::Incomplete(faults)) => Ok(Some(ops::Error::Incomplete { name, faults })),
        Ok(Contents::Nothing) => Err(ops::Error::NoStore(name).into()),
        Err(error) => Err(aesp_proto::Error::from(error.of_flag(source)).into()),
    }
}

/// Opens the engine, also on a database that has lost commits or was replaced. It creates no tables.
pub(super) async fn engine(options: &PostgresOptions, source: &str) -> Result<PostgresEngine, Failure> {
    if let Some(error) = damage(options, source).await? {
        return Err(error.into());
    }
    Ok(PostgresEngine::open_restored(options.clone()).await.map_err(anyhow::Error::from)?)
}

/// Returns the store on an engine, with the cold archive that its audit logs need.
pub(super) fn database(
    config: &Config,
    url: &PostgresUrl,
    engine: PostgresEngine,
    key: &Arc<dyn KeyProvider>,
) -> Result<Database, Failure> {
    let engine: Arc<dyn Engine> = Arc::new(engine);
    let store = store_on(&engine, key);
    let settings = config.backup_settings().map_err(anyhow::Error::from)?;
    attach_cold_archive(&store, audit_archive(&settings)?.as_ref());
    Ok(Database { name: url.to_string(), engine, store })
}
