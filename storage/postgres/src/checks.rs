//! Checks of the server that run before a store is opened: what would break a guarantee, with the remedy.

mod contents;
mod privileges;
#[cfg(test)]
mod tests;

use std::{collections::BTreeSet, time::Duration};

use tokio_postgres::Client;

pub use self::contents::Contents;
use crate::{
    ConnectError, Connection, PostgresOptions,
    connect::{Purpose, connect, connect_for, find_primary, first_row},
};

const BACKEND: &str = "SELECT pg_backend_pid()";

/// Neon turns `fsync` off on its computes, whose WAL is made durable by its storage service.
const DURABILITY: &str = "
    SELECT current_setting('fsync'), current_setting('full_page_writes'),
        (SELECT reset_val FROM pg_settings WHERE name = 'synchronous_commit'),
        coalesce(current_setting('neon.timeline_id', true), '') <> ''";

const ONLY_ASYNCHRONOUS: &str =
    "SELECT current_setting('synchronous_standby_names') = '' AND EXISTS (SELECT FROM pg_stat_replication)";

/// A setting that the store works with, but that weakens a guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The setting's name in PostgreSQL or libpq.
    pub setting: &'static str,
    /// What can happen.
    pub problem: String,
    /// What an operator does about it.
    pub remedy: String,
}

impl Finding {
    pub(crate) fn new(setting: &'static str, problem: &str, remedy: &str) -> Self {
        Self { setting, problem: problem.into(), remedy: remedy.into() }
    }
}

/// Checks that a database can hold the store, and returns the warnings. It writes nothing.
///
/// # Errors
/// As [`connect`]; also for a pooler in transaction mode, missing privileges, a schema that something else uses, and a store that
/// is incomplete.
pub async fn check(options: &PostgresOptions) -> Result<Vec<Finding>, ConnectError> {
    let connection = Box::pin(check_access(options, Purpose::Serve)).await?;
    if let Contents::Incomplete(faults) = contents::read(&connection.client, options).await? {
        return Err(ConnectError::lasting(
            format!("the store in the PostgreSQL schema {} is incomplete: {faults}", options.quoted_schema()),
            "restore all of a backup into an empty database, and check that the restore reports no error",
        ));
    }
    let mut findings = durability(&connection.client, options.url.connect_timeout).await?;
    if !options.url.is_protected() {
        findings.push(Finding::new(
            "sslmode",
            "the database's certificate is not verified, so whoever is on the network path can pose as it",
            "add sslmode=verify-full to the URL, and sslrootcert=FILE for a private authority",
        ));
    }
    Ok(findings)
}

/// Returns what a restored or promoted database holds. It writes nothing, and doesn't judge the server's durability.
///
/// # Errors
/// As [`check`], except for an incomplete store, and for a replaced one that the URL names alone.
pub async fn check_restored(options: &PostgresOptions) -> Result<Contents, ConnectError> {
    let connection = Box::pin(check_access(options, Purpose::Restore)).await?;
    contents::read(&connection.client, options).await
}

/// Returns whether the store's tables exist. Opening the engine would create them.
///
/// # Errors
/// As [`connect`].
pub async fn has_store(options: &PostgresOptions) -> Result<bool, ConnectError> {
    let connection = Box::pin(connect(options)).await?;
    contents::has_parts(&connection.client, options).await
}

/// Returns a session of its own, whose user may do all that the engine does.
async fn check_access(options: &PostgresOptions, purpose: Purpose) -> Result<Connection, ConnectError> {
    Box::pin(check_pooler(options, purpose)).await?;
    let connection = Box::pin(connect_for(options, purpose)).await?;
    contents::check_own_schema(&connection.client, options).await?;
    privileges::check(&connection.client, options).await?;
    Ok(connection)
}

/// In a session of its own, a connection keeps one server process and shares it with nobody. A pooler that reuses the most recent
/// process shows the same one to both connections, and a pooler that rotates shows several to each.
async fn check_pooler(options: &PostgresOptions, purpose: Purpose) -> Result<(), ConnectError> {
    let connections = [find_primary(options, purpose).await?, find_primary(options, purpose).await?];
    let mut processes = [BTreeSet::new(), BTreeSet::new()];
    for which in [0, 0, 1, 1, 0, 1, 0] {
        let row = first_row(&connections[which].client, BACKEND, options.url.connect_timeout).await?;
        processes[which].insert(row.try_get(0)?.unwrap_or_default().to_owned());
    }
    let [first, second] = processes;
    if first.len() == 1 && second.len() == 1 && first != second {
        return Ok(());
    }
    Err(ConnectError::lasting(
        "PostgreSQL is behind a pooler in transaction or statement mode, which loses LISTEN and the session's settings",
        "put the server's direct address into store.path, or use the pooler's session mode",
    ))
}

async fn durability(client: &Client, limit: Duration) -> Result<Vec<Finding>, ConnectError> {
    let row = first_row(client, DURABILITY, limit).await?;
    let has_own_storage = row.try_get(3)? == Some("t");
    let mut findings = Vec::new();
    if row.try_get(0)? != Some("on") && !has_own_storage {
        findings.push(Finding::new(
            "fsync",
            "fsync is off, so a crash of the database's machine can lose audit events and corrupt the store",
            "set fsync = on in postgresql.conf",
        ));
    }
    if row.try_get(1)? != Some("on") && !has_own_storage {
        findings.push(Finding::new(
            "full_page_writes",
            "full_page_writes is off, so a crash of the database's machine can corrupt the store",
            "set full_page_writes = on in postgresql.conf, unless the storage writes 8 kB pages atomically",
        ));
    }
    if row.try_get(2)? == Some("off") {
        findings.push(Finding::new(
            "synchronous_commit",
            "synchronous_commit is off, which would lose acknowledged commits; the node turns it on for its own sessions",
            "make that the user's default: ALTER ROLE CURRENT_USER SET synchronous_commit = on",
        ));
    }
    // A managed service may hide the view, which must not keep a node from starting.
    if let Ok(row) = first_row(client, ONLY_ASYNCHRONOUS, limit).await
        && row.try_get(0)? == Some("t")
    {
        findings.push(Finding::new(
            "synchronous_standby_names",
            "the database replicates only asynchronously, so a failover can lose acknowledged commits",
            "name the standbys that may be promoted in synchronous_standby_names",
        ));
    }
    Ok(findings)
}
