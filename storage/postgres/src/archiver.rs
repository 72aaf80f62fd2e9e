//! What the server reports of its WAL archive. Every role may read it.
//!
//! Source: PostgreSQL's documentation, "pg_stat_archiver".

use std::time::Duration;

use crate::{ConnectError, PostgresOptions, connect, connect::first_row};

/// A segment's name is its timeline, the upper half of its position, and its number within that, each as eight hexadecimal digits.
const QUERY: &str = "
    SELECT current_setting('archive_mode') <> 'off',
        (extract(epoch FROM now() - last_archived_time) * 1000)::bigint,
        last_failed_time > coalesce(last_archived_time, '-infinity'),
        CASE WHEN current_setting('archive_mode') <> 'off' AND last_archived_wal ~ '^[0-9A-F]{24}$' THEN
            (pg_current_wal_lsn() - (substr(last_archived_wal, 9, 8) || '/0')::pg_lsn)::bigint
            - (('x' || substr(last_archived_wal, 17, 8))::bit(32)::bigint + 1)
                * pg_size_bytes(current_setting('wal_segment_size'))
        END
    FROM pg_catalog.pg_stat_archiver";

/// The state of a server's archiver.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Archiver {
    /// How long ago it last archived a file; nothing if it hasn't since its statistics were reset, as by a crash.
    pub archived_ago: Option<Duration>,
    /// Whether its last attempt failed.
    pub is_failing: bool,
    /// The WAL after the last segment that it archived; 0 if that is unknown.
    pub waiting_bytes: u64,
}

/// Asks the primary on a connection of its own. Returns nothing if `archive_mode` is off.
///
/// # Errors
/// Those of [`connect`](fn@connect), or the query's.
pub async fn archiver(options: &PostgresOptions) -> Result<Option<Archiver>, ConnectError> {
    let connection = Box::pin(connect(options)).await?;
    let row = first_row(&connection.client, QUERY, options.url.connect_timeout).await?;
    if row.try_get(0)? != Some("t") {
        return Ok(None);
    }
    Ok(Some(Archiver {
        archived_ago: row.try_get(1)?.map(|ms| Duration::from_millis(at_least_zero(ms))),
        is_failing: row.try_get(2)? == Some("t"),
        waiting_bytes: row.try_get(3)?.map_or(0, at_least_zero),
    }))
}

/// A difference is negative if the archiver was faster than the query.
fn at_least_zero(number: &str) -> u64 {
    number.parse().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use aesp_counterpart::{Postgres, postgres::Setup};

    use super::*;

    const NEXT_SEGMENT: &str = "SELECT pg_logical_emit_message(false, 'test', ''), pg_switch_wal()";

    #[tokio::test]
    async fn an_ordinary_role_sees_the_archiver_work_fail_and_be_off() {
        let settings = vec!["archive_mode = on".into(), "archive_command = 'true'".into()];
        let mut server = Postgres::with(Setup { settings, ..Setup::default() }).await.unwrap();
        let options: PostgresOptions = server.url().parse().unwrap();
        server.sql(NEXT_SEGMENT).await.unwrap();
        server.wait_until("SELECT archived_count > 0 FROM pg_stat_archiver").await.unwrap();
        let working = archiver(&options).await.unwrap().unwrap();
        assert!(working.archived_ago.is_some() && !working.is_failing, "{working:?}");

        server.set("archive_command", "false").await.unwrap();
        server.restart().await.unwrap();
        server.sql(NEXT_SEGMENT).await.unwrap();
        server.sql(NEXT_SEGMENT).await.unwrap();
        server.wait_until("SELECT failed_count > 0 FROM pg_stat_archiver").await.unwrap();
        let failing = archiver(&options).await.unwrap().unwrap();
        let segment: u64 = server
            .sql("SELECT pg_size_bytes(current_setting('wal_segment_size'))")
            .await
            .unwrap()
            .parse()
            .unwrap();
        assert!(failing.is_failing && failing.waiting_bytes >= 2 * segment, "{failing:?}");

        server.set("archive_command", "true").await.unwrap();
        server.set("archive_mode", "off").await.unwrap();
        server.restart().await.unwrap();
        assert_eq!(archiver(&options).await.unwrap(), None);
    }
}
