//! What the store's schema holds.

use tokio_postgres::{Client, error::SqlState};

use crate::{
    ConnectError, PostgresOptions,
    connect::{ask_store, first_row},
    options::quoted,
};

/// A restore creates the routines before the tables.
const HAS_PARTS: &str = "
    SELECT EXISTS (SELECT FROM pg_class WHERE relnamespace = n.oid AND relkind = 'r' AND starts_with(relname::text, 'aesp_'))
        OR EXISTS (SELECT FROM pg_proc WHERE pronamespace = n.oid AND starts_with(proname::text, 'aesp_'))
    FROM (SELECT to_regnamespace(current_setting('search_path'))::oid) AS n (oid)";

const ANY_TABLE: &str = "
    SELECT min(relname::text) FROM pg_class
    WHERE relnamespace = to_regnamespace(current_setting('search_path')) AND relkind IN ('r', 'p')";

/// The first three faults, and the number of the others. `aesp_faults` is in `parts.sql`.
const FAULTS: &str = "
    SELECT array_to_string(faults[1:3], ', ') || CASE WHEN cardinality(faults) > 3
        THEN format(', and %s more parts are missing or changed', cardinality(faults) - 3) ELSE '' END
    FROM (SELECT array_agg(fault) FROM aesp_faults() AS fault) AS found (faults)";

/// What a schema holds of a store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Contents {
    /// None of its tables and routines.
    Nothing,
    /// Some tables, indexes, routines or initial rows are missing or changed, so no node can serve. The text says which.
    Incomplete(String),
    /// All that the engine created. That says nothing about the store's own rows.
    Store,
}

pub(super) async fn has_parts(client: &Client, options: &PostgresOptions) -> Result<bool, ConnectError> {
    let row = first_row(client, HAS_PARTS, options.url.connect_timeout).await?;
    Ok(row.try_get(0)? == Some("t"))
}

/// Refuses a schema that something else uses.
pub(super) async fn check_own_schema(client: &Client, options: &PostgresOptions) -> Result<(), ConnectError> {
    // In this order, because another node may create the store in between.
    let row = first_row(client, ANY_TABLE, options.url.connect_timeout).await?;
    let Some(table) = row.try_get(0)? else { return Ok(()) };
    if has_parts(client, options).await? {
        return Ok(());
    }
    let schema = options.quoted_schema();
    Err(ConnectError::lasting(
        format!("the PostgreSQL schema {schema} holds no store, but other tables, such as {}", quoted(table)),
        "name a new or empty schema in store.postgres.schema",
    ))
}

pub(super) async fn read(client: &Client, options: &PostgresOptions) -> Result<Contents, ConnectError> {
    if !has_parts(client, options).await? {
        return Ok(Contents::Nothing);
    }
    match ask_store(client, FAULTS, options.url.connect_timeout).await? {
        Ok(row) => {
            Ok(row.try_get(0)?.map_or(Contents::Store, |faults| Contents::Incomplete(faults.to_owned())))
        }
        Err(refusal) if *refusal.code() == SqlState::INSUFFICIENT_PRIVILEGE => {
            Err(ConnectError::of_server(&refusal))
        }
        // What the comparison itself needs is missing.
        Err(refusal) => Ok(Contents::Incomplete(refusal.message().to_owned())),
    }
}
