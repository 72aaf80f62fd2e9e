//! Creates the tables and procedures, and checks their layout.
//!
//! A release that changes them raises `layout` in one transaction, and `oldest_layout` too if earlier releases can't use the result.
//! It also writes `parts` again.

use std::time::Duration;

use tokio_postgres::error::SqlState;

use super::{failure::Failure, session::Session};
use crate::PostgresOptions;

/// The layout that this release knows.
const LAYOUT: i32 = 1;

/// A node waits for another that creates the tables at the same time.
const LIMITS: &str = "SET LOCAL lock_timeout = 0; SET LOCAL statement_timeout = '20s';";
const CREATION_TIME: Duration = Duration::from_secs(30);
const DEFINITIONS: &str = concat!(
    include_str!("sql/tables.sql"),
    include_str!("sql/history.sql"),
    include_str!("sql/clearing.sql"),
    include_str!("sql/reads.sql"),
    include_str!("sql/commits.sql"),
    include_str!("sql/parts.sql"),
);

/// The row of `aesp_state`.
#[derive(Clone, Copy, Debug)]
pub(super) struct State {
    pub(super) store_id: i64,
    pub(super) accepted_at: i64,
    /// Whether a node has recorded lost commits.
    pub(super) has_loss: bool,
}

/// Returns the state, unless there are no tables.
pub(super) async fn read(session: &Session) -> Result<Option<State>, Failure> {
    if let Some(state) = read_visible(session).await? {
        return Ok(Some(state));
    }
    // A schema that the user may not use is left out of its search path, but the catalogue still lists its tables.
    let query = "SELECT FROM pg_class WHERE relname = 'aesp_state' \
                 AND relnamespace = to_regnamespace(current_setting('search_path')) \
                 AND NOT has_schema_privilege(relnamespace, 'USAGE')";
    if session.ask(session.client().query_opt(query, &[])).await?.is_some() {
        return Err(Failure::Forbidden);
    }
    // The privilege may have come back in between.
    read_visible(session).await
}

async fn read_visible(session: &Session) -> Result<Option<State>, Failure> {
    let query = "SELECT oldest_layout, store_id, accepted_at, lost_version IS NOT NULL FROM aesp_state";
    let row = match session.ask(session.client().query_opt(query, &[])).await {
        Err(Failure::Statement(error)) if *error.code() == SqlState::UNDEFINED_TABLE => None,
        answered => answered?,
    };
    let Some(row) = row else { return Ok(None) };
    let oldest_layout: i32 = row.try_get(0)?;
    if oldest_layout > LAYOUT {
        return Err(Failure::NewerLayout(oldest_layout));
    }
    Ok(Some(State { store_id: row.try_get(1)?, accepted_at: row.try_get(2)?, has_loss: row.try_get(3)? }))
}

/// Returns the state, after creating the tables if there are none.
pub(super) async fn read_or_create(session: &Session, options: &PostgresOptions) -> Result<State, Failure> {
    if let Some(state) = read(session).await? {
        return Ok(state);
    }
    let created = create(session, options).await;
    // Of two nodes that create them, one fails when the other commits.
    if let Some(state) = read(session).await? {
        return Ok(state);
    }
    created?;
    Err(Failure::Broken("the tables that were just created are missing".to_owned()))
}

/// It is one message of the simple protocol, so the server commits it without a further word from this node.
async fn create(session: &Session, options: &PostgresOptions) -> Result<(), Failure> {
    // `IF NOT EXISTS` would need the privilege to create a schema even where there is one.
    let row = session.ask(session.client().query_one("SELECT current_schema() IS NULL", &[])).await?;
    let is_missing: bool = row.try_get(0)?;
    let schema =
        if is_missing { format!("CREATE SCHEMA {};", options.quoted_schema()) } else { String::new() };
    let statements = format!("{LIMITS}\n{schema}\n{DEFINITIONS}");
    session.ask_within(CREATION_TIME, session.client().batch_execute(&statements)).await
}
