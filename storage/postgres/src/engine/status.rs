//! What `aesp doctor` and the metrics report about the tables.

use std::time::Duration;

use aesp_storage::Error;
use tokio::time::timeout;
use tokio_postgres::Row;

use super::{database::Database, failure::Failure};
use crate::Finding;

/// It includes the wait for a session.
const STATUS_TIME: Duration = Duration::from_secs(10);
/// Vacuum is behind when a table has more dead rows than this and a tenth of its live ones.
const MANY_DEAD_ROWS: u64 = 1_000_000;
/// Vacuum is held back when somebody needs the rows of more transactions than this.
const MANY_TRANSACTIONS: u64 = 1_000_000;

const TABLES: &str = r"
    SELECT relname::text, pg_total_relation_size(oid), pg_stat_get_live_tuples(oid), pg_stat_get_dead_tuples(oid),
        extract(epoch FROM now() - greatest(pg_stat_get_last_vacuum_time(oid), pg_stat_get_last_autovacuum_time(oid)))::bigint
    FROM pg_class
    WHERE relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema()) AND relkind = 'r' AND relname LIKE 'aesp\_%'
    ORDER BY relname";

/// A sender of WAL has no database, and holds what its standby's queries need.
const SERVER: &str = "
    SELECT current_setting('server_version'), current_setting('synchronous_standby_names') <> '',
        current_setting('autovacuum')::boolean AND current_setting('track_counts')::boolean,
        coalesce(greatest(
            (SELECT max(greatest(age(backend_xmin), age(backend_xid))) FROM pg_stat_activity
                WHERE datname IS NULL OR datname = current_database()),
            (SELECT max(age(xmin)) FROM pg_replication_slots),
            (SELECT max(age(transaction)) FROM pg_prepared_xacts)
        ), 0)::bigint";

/// The state of the server and of the store's tables.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// PostgreSQL's version, as the server writes it.
    pub server_version: String,
    /// Whether commits wait for a standby.
    pub has_synchronous_standby: bool,
    /// The store's tables, by name.
    pub tables: Vec<TableStatus>,
    /// What keeps vacuum from its work. [`check`](crate::check) returns the findings about the server's durability.
    pub findings: Vec<Finding>,
}

/// One of the store's tables. The numbers of rows are PostgreSQL's estimates, which a crash resets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableStatus {
    /// Its name, without the schema.
    pub name: String,
    /// Its size on disk, with its indexes.
    pub size_bytes: u64,
    /// Its rows.
    pub live_rows: u64,
    /// Replaced and removed rows that wait for vacuum.
    pub dead_rows: u64,
    /// How long ago it was vacuumed, if ever.
    pub since_vacuum: Option<Duration>,
}

impl Status {
    /// Returns the size of all tables on disk.
    #[must_use]
    pub fn size_bytes(&self) -> u64 {
        self.tables.iter().map(|table| table.size_bytes).sum()
    }

    /// Returns the rows of all tables.
    #[must_use]
    pub fn live_rows(&self) -> u64 {
        self.tables.iter().map(|table| table.live_rows).sum()
    }

    /// Returns the dead rows of all tables.
    #[must_use]
    pub fn dead_rows(&self) -> u64 {
        self.tables.iter().map(|table| table.dead_rows).sum()
    }
}

/// Reads the status, and updates the gauges.
pub(super) async fn read(database: &Database) -> Result<Status, Error> {
    let queried = timeout(STATUS_TIME, query(database)).await.map_err(|_| database.unanswered())?;
    let status =
        queried.inspect_err(|failure| database.note(failure)).map_err(|failure| failure.to_error())?;
    database.metrics.size_bytes.set(status.size_bytes().cast_signed());
    database.metrics.live_rows.set(status.live_rows().cast_signed());
    database.metrics.dead_rows.set(status.dead_rows().cast_signed());
    Ok(status)
}

async fn query(database: &Database) -> Result<Status, Failure> {
    let session = database.session().await?;
    let server = session.ask(session.client().query_one(SERVER, &[])).await?;
    let tables = session.ask(session.client().query(TABLES, &[])).await?;
    database.release(session);
    let tables = tables.iter().map(table).collect::<Result<Vec<_>, _>>()?;
    let findings = findings(&tables, server.try_get(2)?, count(server.try_get(3)?));
    Ok(Status {
        server_version: server.try_get(0)?,
        has_synchronous_standby: server.try_get(1)?,
        tables,
        findings,
    })
}

fn table(row: &Row) -> Result<TableStatus, tokio_postgres::Error> {
    let since_vacuum: Option<i64> = row.try_get(4)?;
    Ok(TableStatus {
        name: row.try_get(0)?,
        size_bytes: count(row.try_get(1)?),
        live_rows: count(row.try_get(2)?),
        dead_rows: count(row.try_get(3)?),
        since_vacuum: since_vacuum.map(count).map(Duration::from_secs),
    })
}

fn count(number: i64) -> u64 {
    u64::try_from(number).unwrap_or(0)
}

fn findings(tables: &[TableStatus], has_autovacuum: bool, held_transactions: u64) -> Vec<Finding> {
    let mut findings = Vec::new();
    if !has_autovacuum {
        findings.push(Finding::new(
            "autovacuum",
            "autovacuum is off, so the store's tables grow and get slower without end",
            "set autovacuum = on and track_counts = on in postgresql.conf",
        ));
    }
    if held_transactions > MANY_TRANSACTIONS {
        findings.push(Finding::new(
            "backend_xmin",
            &format!("vacuum can't remove the dead rows of the last {held_transactions} transactions"),
            "end what holds the oldest xmin: see pg_stat_activity, pg_replication_slots and pg_prepared_xacts",
        ));
    }
    for table in tables.iter().filter(|table| table.dead_rows > MANY_DEAD_ROWS + table.live_rows / 10) {
        findings.push(Finding::new(
            "autovacuum_naptime",
            &format!("the table {} has {} dead rows", table.name, table.dead_rows),
            "lower autovacuum_naptime, or raise autovacuum_max_workers if all workers are busy",
        ));
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(live_rows: u64, dead_rows: u64, held_transactions: u64) -> Vec<&'static str> {
        let name = "aesp_entries".to_owned();
        let table = TableStatus { name, size_bytes: 0, live_rows, dead_rows, since_vacuum: None };
        findings(&[table], true, held_transactions).iter().map(|finding| finding.setting).collect()
    }

    #[test]
    fn dead_rows_are_reported_in_proportion_to_the_table() {
        assert!(settings(1_000, 300_000, 5_000).is_empty());
        assert!(settings(100_000_000, 2_000_000, 5_000).is_empty());
        assert_eq!(settings(1_000, 2_000_000, 5_000), ["autovacuum_naptime"]);
        assert_eq!(settings(1_000, 2_000_000, 3_000_000), ["backend_xmin", "autovacuum_naptime"]);
    }
}
