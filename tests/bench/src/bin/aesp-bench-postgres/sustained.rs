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
/// Dead rows rise and fall with each vacuum, so one sample a minute could miss every peak.
const SAMPLE: Duration = Duration::from_secs(5);
/// The least share of the first quarter's rate that the last quarter must have.
const LEAST_KEPT: f64 = 0.9;
/// How much higher the peak of dead rows may be in the second half. Rows that pile up steadily double it.
const MOST_GROWTH: f64 = 1.5;
/// So many more dead rows are no growth, because vacuum starts only at a threshold.
const SLACK_ROWS: f64 = 10_000.0;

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
    say(&format!("minute {}   live rows  most dead rows      MiB", Round::HEADING));
    let mut minutes = Vec::new();
    for number in 1..=count {
        let minute = Box::pin(minute(sides)).await?;
        let Minute { round, live_rows, dead_rows, mib } = &minute;
        say(&format!("{number:6} {} {live_rows:11} {dead_rows:15} {mib:8}", round.columns()));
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
    Ok(Minute { round, live_rows, dead_rows, mib })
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
        let first = median_rate(&self.minutes[..count / 4]);
        let last = median_rate(&self.minutes[count - count / 4..]);
        if last < first * LEAST_KEPT {
            unmet.push(format!(
                "the rate fell from {first:.0} calls/s in the first quarter to {last:.0} in the last"
            ));
        }
        let earlier = most_dead_rows(&self.minutes[..count / 2]);
        let later = most_dead_rows(&self.minutes[count / 2..]);
        if later > earlier * MOST_GROWTH + SLACK_ROWS {
            unmet.push(format!(
                "dead rows rose from at most {earlier:.0} in the first half to {later:.0} in the second"
            ));
        }
        unmet
    }
}

fn median_rate(minutes: &[Minute]) -> f64 {
    Spread::of(minutes.iter().map(|minute| minute.round.calls_per_second)).median
}

fn most_dead_rows(minutes: &[Minute]) -> f64 {
    Spread::of(minutes.iter().map(|minute| minute.dead_rows as f64)).most
}
