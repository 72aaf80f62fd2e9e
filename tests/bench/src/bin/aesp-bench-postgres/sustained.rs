//! Full load on PostgreSQL for many minutes: the rate must not fall, and dead rows must not pile up.

use std::time::Duration;

use aesp_bench::{Spread, say};
use aesp_tests::Postgres;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::time::sleep;

use crate::sides::{Round, Sides};

/// With its warm-up, a minute.
const MEASURED: Duration = Duration::from_secs(50);
/// How long LMDB is measured after each minute. Its rate shows how fast the machine was then.
const CONTROL: Duration = Duration::from_secs(3);
/// Dead rows rise and fall with each vacuum, so one sample a minute could miss every peak.
const SAMPLE: Duration = Duration::from_secs(5);
/// The least share of the first quarter's rate that the last quarter must have, unless LMDB's rate fell too.
const LEAST_KEPT: f64 = 0.9;
/// Vacuum starts at a number of dead rows plus a share of the live ones, so their bound has the same two parts.
const MOST_DEAD_ROWS: u64 = 30_000;
const LIVE_ROWS_PER_DEAD_ROW: u64 = 200;

const TOTALS: &str = "SELECT json_build_object('live_rows', sum(n_live_tup), 'dead_rows', sum(n_dead_tup), \
    'mib', sum(pg_total_relation_size(relid))::bigint >> 20) FROM pg_stat_user_tables";
const TABLES: &str = "SELECT json_agg(json_build_object('table', relname, 'live_rows', n_live_tup, 'dead_rows', n_dead_tup, \
    'mib', pg_total_relation_size(relid) >> 20, 'autovacuums', autovacuum_count) ORDER BY relname) FROM pg_stat_user_tables";

/// The Host's tables together, by PostgreSQL's estimates.
#[derive(Deserialize)]
struct Totals {
    live_rows: u64,
    dead_rows: u64,
    mib: u64,
}

#[derive(Serialize)]
struct Minute {
    #[serde(flatten)]
    round: Round,
    lmdb_calls_per_second: f64,
    live_rows: u64,
    /// The most that any sample had.
    dead_rows: u64,
    /// Tables and indexes, without the WAL.
    mib: u64,
}

#[derive(Serialize)]
pub(crate) struct Run {
    minutes: Vec<Minute>,
    /// Each table at the end.
    tables: Vec<Value>,
}

/// Runs the load, and prints each minute.
pub(crate) async fn run(sides: &Sides, count: u16) -> anyhow::Result<Run> {
    say(&format!("minute {}  LMDB calls/s   live rows  most dead rows      MiB", Round::HEADING));
    let mut minutes = Vec::new();
    for number in 1..=count {
        let minute = Box::pin(minute(sides)).await?;
        let Minute { round, lmdb_calls_per_second, live_rows, dead_rows, mib } = &minute;
        let columns = round.columns();
        say(&format!(
            "{number:6} {columns} {lmdb_calls_per_second:13.0} {live_rows:11} {dead_rows:15} {mib:8}"
        ));
        minutes.push(minute);
    }
    let tables: Vec<Value> = serde_json::from_str(&sides.database.sql(TABLES).await?)?;
    for table in &tables {
        say(&table.to_string());
    }
    say("");
    Ok(Run { minutes, tables })
}

async fn minute(sides: &Sides) -> anyhow::Result<Minute> {
    let mut dead_rows = 0;
    let round = tokio::select! {
        round = sides.on_postgres(MEASURED) => round?,
        error = watch_dead_rows(&sides.database, &mut dead_rows) => return Err(error),
    };
    let Totals { live_rows, mib, .. } = totals(&sides.database).await?;
    let lmdb_calls_per_second = sides.on_lmdb(CONTROL).await?.calls_per_second;
    Ok(Minute { round, lmdb_calls_per_second, live_rows, dead_rows, mib })
}

/// Keeps the peak in `most`. Returns only if the server can't be asked.
async fn watch_dead_rows(database: &Postgres, most: &mut u64) -> anyhow::Error {
    loop {
        match totals(database).await {
            Ok(sample) => *most = sample.dead_rows.max(*most),
            Err(error) => return error,
        }
        sleep(SAMPLE).await;
    }
}

async fn totals(database: &Postgres) -> anyhow::Result<Totals> {
    Ok(serde_json::from_str(&database.sql(TOTALS).await?)?)
}

impl Run {
    /// Returns the goals that it misses. It must have four minutes or more.
    pub(crate) fn unmet(&self) -> Vec<String> {
        let count = self.minutes.len();
        let mut unmet = Vec::new();
        let first = &self.minutes[..count / 4];
        let last = &self.minutes[count - count / 4..];
        let kept = median_rate(last) / median_rate(first);
        let kept_beside_lmdb = median_ratio(last) / median_ratio(first);
        if kept < LEAST_KEPT && kept_beside_lmdb < LEAST_KEPT {
            unmet.push(format!(
                "the last quarter has {kept:.2} of the first one's rate, and {kept_beside_lmdb:.2} of its ratio to LMDB"
            ));
        }
        if let Some(minute) = self.minutes.iter().find(|minute| minute.has_too_many_dead_rows()) {
            unmet.push(format!("{} rows were dead beside {} live ones", minute.dead_rows, minute.live_rows));
        }
        unmet
    }
}

impl Minute {
    fn has_too_many_dead_rows(&self) -> bool {
        self.dead_rows > MOST_DEAD_ROWS + self.live_rows / LIVE_ROWS_PER_DEAD_ROW
    }
}

fn median_rate(minutes: &[Minute]) -> f64 {
    Spread::of(minutes.iter().map(|minute| minute.round.calls_per_second)).median
}

fn median_ratio(minutes: &[Minute]) -> f64 {
    let ratio = |minute: &Minute| minute.round.calls_per_second / minute.lmdb_calls_per_second;
    Spread::of(minutes.iter().map(ratio)).median
}
