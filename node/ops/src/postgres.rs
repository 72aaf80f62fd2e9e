//! Opens a store on PostgreSQL, after checking its server.

use std::{path::PathBuf, sync::Arc};

use aesp_node_config::Config;
use aesp_postgres::{
    ConnectError, FREE_SPACE, Finding, PostgresEngine, PostgresOptions, PostgresUrl, Status, check, has_store,
};
use aesp_proto::{Entropy, Error, ErrorCode, SystemClock};
use aesp_storage::{KeyProvider, Store};

use crate::{
    read_platform_keys,
    startup::{Retry, StartupError, retry_at_startup},
};

impl StartupError for ConnectError {
    fn retry(&self) -> Retry {
        if self.is_transient { Retry::Soon } else { Retry::Never }
    }
}

/// Opens the engine on a database that has a store. It waits out a short restart of the server.
///
/// # Errors
/// If the server is unfit or unavailable, or has no store.
pub async fn open(options: PostgresOptions) -> anyhow::Result<PostgresEngine> {
    check_server(&options).await?;
    ensure_store(&options).await?;
    Ok(PostgresEngine::open(options).await?)
}

/// As [`open`], and creates the tables if they are missing.
///
/// # Errors
/// If the server is unfit or unavailable.
pub async fn create(options: PostgresOptions) -> anyhow::Result<PostgresEngine> {
    check_server(&options).await?;
    Ok(PostgresEngine::open(options).await?)
}

/// Returns the certificate file with which the node logs in to PostgreSQL, if it has one.
pub fn client_certificate(config: &Config) -> Option<PathBuf> {
    let url = config.store.path.parse::<PostgresUrl>().ok()?;
    url.client_certificate()
}

/// Returns the store on an engine.
pub fn store_on(engine: PostgresEngine, key: Arc<dyn KeyProvider>) -> Store {
    Store::new(Arc::new(engine), key, Arc::new(SystemClock), Entropy::from_system())
}

/// Checks the server, decrypts the platform's keys in its store, and tries a write that leaves no row. It doesn't wait for the server, and
/// creates nothing. The status has the findings about the server's durability too.
///
/// # Errors
/// As [`open`]; also if the master key is not the store's.
pub async fn inspect(options: PostgresOptions, key: Arc<dyn KeyProvider>) -> anyhow::Result<Status> {
    let mut findings = Box::pin(check(&options)).await.map_err(Error::from)?;
    ensure_store(&options).await?;
    let engine = PostgresEngine::open(options).await.map_err(name_full_disk)?;
    read_platform_keys(&store_on(engine.clone(), key)).await?;
    engine.ensure_room().await.map_err(name_full_disk)?;
    let mut status = engine.status().await?;
    findings.append(&mut status.findings);
    Ok(Status { findings, ..status })
}

fn name_full_disk(error: aesp_storage::Error) -> anyhow::Error {
    if !matches!(error, aesp_storage::Error::Full) {
        return error.into();
    }
    let message = "PostgreSQL's disk is full, so no call can be recorded";
    Error::new(ErrorCode::ServiceUnavailable, message).remedy(FREE_SPACE).into()
}

async fn check_server(options: &PostgresOptions) -> Result<(), Error> {
    let findings = Box::pin(retry_at_startup(async || check(options).await)).await?;
    for Finding { setting, problem, remedy } in findings {
        tracing::warn!(setting, problem, remedy, "a setting of postgresql weakens a guarantee");
    }
    Ok(())
}

/// A mistyped database or schema must not become an empty Host.
async fn ensure_store(options: &PostgresOptions) -> Result<(), Error> {
    if Box::pin(has_store(options)).await? {
        return Ok(());
    }
    let message = format!("there is no store in the schema {} of {}", options.schema, options.url);
    Err(Error::new(ErrorCode::ConfigurationError, message).remedy(
        "correct store.path or store.postgres.schema; aesp init and aesp store import create a store",
    ))
}
