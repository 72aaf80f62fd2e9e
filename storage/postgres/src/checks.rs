//! Checks of the server that run before a store is opened: what would break a guarantee, with the remedy.

#[cfg(test)]
mod tests;

use std::{collections::BTreeSet, time::Duration};

use tokio_postgres::{Client, SimpleQueryRow};

use crate::{
    ConnectError, PostgresOptions,
    connect::{connect, find_primary, first_row},
    options::quoted,
};

const BACKEND: &str = "SELECT pg_backend_pid()";

const PRIVILEGES: &str = "
    SELECT current_user, current_database(),
        EXISTS (SELECT FROM pg_language WHERE lanname = 'plpgsql' AND has_language_privilege(oid, 'USAGE')),
        has_database_privilege(current_database(), 'CREATE'),
        has_schema_privilege(n.oid, 'USAGE') AND has_schema_privilege(n.oid, 'CREATE'),
        (SELECT min(relname::text) FROM pg_class
            WHERE relnamespace = n.oid AND relkind = 'r' AND starts_with(relname::text, 'aesp_') AND NOT pg_has_role(relowner, 'USAGE'))
    FROM (SELECT to_regnamespace(current_setting('search_path'))::oid) AS n (oid)";

/// Whether the schema has the engine's first table, and one of its tables of any name.
const TABLES: &str = "
    SELECT bool_or(relname = 'aesp_state'), min(relname::text) FROM pg_class
    WHERE relnamespace = to_regnamespace(current_setting('search_path')) AND relkind IN ('r', 'p')";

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
/// As [`connect`]; also for a pooler in transaction mode, missing privileges, and a schema that something else uses.
pub async fn check(options: &PostgresOptions) -> Result<Vec<Finding>, ConnectError> {
    Box::pin(check_pooler(options)).await?;
    let connection = Box::pin(connect(options)).await?;
    let limit = options.url.connect_timeout;
    let tables = first_row(&connection.client, TABLES, limit).await?;
    check_own_schema(&tables, options)?;
    let privileges = first_row(&connection.client, PRIVILEGES, limit).await?;
    check_privileges(&privileges, options)?;
    let mut findings = durability(&connection.client, limit).await?;
    if !options.url.is_protected() {
        findings.push(Finding::new(
            "sslmode",
            "the database's certificate is not verified, so whoever is on the network path can pose as it",
            "add sslmode=verify-full to the URL, and sslrootcert=FILE for a private authority",
        ));
    }
    Ok(findings)
}

/// Returns whether the store's tables exist. Opening the engine would create them.
///
/// # Errors
/// As [`connect`].
pub async fn has_store(options: &PostgresOptions) -> Result<bool, ConnectError> {
    let connection = Box::pin(connect(options)).await?;
    let tables = first_row(&connection.client, TABLES, options.url.connect_timeout).await?;
    Ok(tables.try_get(0)? == Some("t"))
}

/// In a session of its own, a connection keeps one server process and shares it with nobody. A pooler that reuses the most recent
/// process shows the same one to both connections, and a pooler that rotates shows several to each.
async fn check_pooler(options: &PostgresOptions) -> Result<(), ConnectError> {
    let connections = [find_primary(options).await?, find_primary(options).await?];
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

/// Judges the answer to [`TABLES`].
fn check_own_schema(row: &SimpleQueryRow, options: &PostgresOptions) -> Result<(), ConnectError> {
    if row.try_get(0)? != Some("f") {
        return Ok(());
    }
    let table = quoted(row.try_get(1)?.unwrap_or_default());
    Err(ConnectError::lasting(
        format!(
            "the PostgreSQL schema {} holds no store, but other tables, such as {table}",
            options.quoted_schema()
        ),
        "name a new or empty schema in store.postgres.schema",
    ))
}

/// Judges the answer to [`PRIVILEGES`].
fn check_privileges(row: &SimpleQueryRow, options: &PostgresOptions) -> Result<(), ConnectError> {
    let user = quoted(row.try_get(0)?.unwrap_or_default());
    let database = quoted(row.try_get(1)?.unwrap_or_default());
    let schema = options.quoted_schema();
    let may_use_language = row.try_get(2)? == Some("t");
    let may_create_schema = row.try_get(3)? == Some("t");
    let may_use_schema = row.try_get(4)?.map(|answer| answer == "t");
    let table_of_another = row.try_get(5)?;
    let refuse = |lack: String, statement: String| {
        let problem = format!("the PostgreSQL user {user} {lack}");
        Err(ConnectError::lasting(problem, format!("as an administrator of {database}, run: {statement}")))
    };
    if !may_use_language {
        return refuse("may not use PL/pgSQL".into(), format!("GRANT USAGE ON LANGUAGE plpgsql TO {user}"));
    }
    if may_use_schema.is_none() && !may_create_schema {
        let statement = format!("CREATE SCHEMA {schema} AUTHORIZATION {user}");
        return refuse(format!("may not create the schema {schema}"), statement);
    }
    if may_use_schema == Some(false) {
        let statement = format!("GRANT USAGE, CREATE ON SCHEMA {schema} TO {user}");
        return refuse(format!("may not create tables in the schema {schema}"), statement);
    }
    if let Some(table) = table_of_another {
        let table = format!("{schema}.{}", quoted(table));
        return refuse(
            format!("does not own the table {table}"),
            format!("ALTER TABLE {table} OWNER TO {user}"),
        );
    }
    Ok(())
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
