//! How a node keeps up with a large directory: the first reading, logins, changes, and what all that does to calls. One machine runs
//! OpenLDAP, the node, the Runtime and the clients. Any call or login that fails ends the run.

mod organisation;
mod slow;
mod stage;
mod storm;

use std::{
    io::Write,
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use aesp_tests::load::{Call, Figures, measure};
use clap::Parser;
use futures::{StreamExt, TryStreamExt, stream};
use serde_json::{Map, Value, json};
use tokio::time::Instant;

use crate::{
    organisation::{Sizes, changes},
    slow::Slow,
    stage::Stage,
};

const LOGINS_AT_ONCE: usize = 64;
const CALLS_AT_ONCE: usize = 4;

/// Measures logins at OpenLDAP through a node, and how fast the node follows it.
#[derive(Parser, Debug)]
struct Arguments {
    #[command(flatten)]
    sizes: Sizes,
    /// How long each load is measured.
    #[arg(long, default_value_t = 5)]
    seconds: u64,
    /// The folder for bench-directory.json.
    #[arg(long, default_value = "target/out")]
    out: PathBuf,
}

#[derive(Default)]
struct Report(Map<String, Value>);

impl Report {
    fn figure(&mut self, what: &str, value: f64) {
        // With nobody looking, the file has it.
        drop(writeln!(std::io::stdout().lock(), "{value:10.2}  {what}"));
        self.0.insert(what.into(), value.into());
    }

    fn load(&mut self, what: &str, figures: &Figures) {
        for (unit, value) in
            [("a second", figures.per_second), ("p50 ms", figures.p50), ("p99 ms", figures.p99)]
        {
            self.figure(&format!("{what}, {unit}"), value);
        }
    }
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let Arguments { sizes, seconds, out } = Arguments::parse();
    let stage = Arc::new(Box::pin(Stage::start(&sizes)).await?);
    let mut report = Report::default();
    report.figure("the first reading, s", stage.follow(&sizes).await?.as_secs_f64());

    let begun = Instant::now();
    let first = stream::iter(0..sizes.people).map(|number| stage.log_in(format!("u{number}")));
    first.buffer_unordered(LOGINS_AT_ONCE).try_for_each(async |_| Ok(())).await?;
    report.figure("first logins, a second", sizes.people as f64 / begun.elapsed().as_secs_f64());

    Box::pin(loads(&stage, sizes.people, Duration::from_secs(seconds), &mut report)).await?;
    // Last: after a new name, node and server read all groups again, which takes seconds from whatever is measured then.
    for (what, person, change) in changes() {
        report.figure(&format!("{what}, s"), stage.until_refused(person, &change).await?.as_secs_f64());
    }
    std::fs::create_dir_all(&out)?;
    let all = json!({ "sizes": sizes, "figures": report.0 });
    Ok(std::fs::write(out.join("bench-directory.json"), serde_json::to_vec_pretty(&all)?)?)
}

/// Measures logins and calls, alone and side by side.
async fn loads(
    stage: &Arc<Stage>,
    people: usize,
    duration: Duration,
    report: &mut Report,
) -> anyhow::Result<()> {
    let call = stage.call().await?;
    let logins = login(stage, "", people);
    let alone = measure(&logins, &[stage.pid], LOGINS_AT_ONCE, duration).await?;
    report.load("logins alone", &alone);
    report.figure("logins alone, µs of the node each", alone.cpu_us as f64);
    Box::pin(storm::compare(&call, &logins, stage.pid, duration / 4, report)).await?;

    let slow = Slow::before(&stage.ldap.url()).await?;
    let only_one =
        "domain = 'SLOW'\ntaken_name = 'qualify'\nuser_filter = '(uid=u0)'\ngroup_filter = '(cn=none)'";
    stage.add("slow", &slow.url, &format!("{only_one}\nconnections = {LOGINS_AT_ONCE}")).await?;
    let login = login(stage, "SLOW\\", 1);
    login().await?;
    slow.begin();
    let begun = Instant::now();
    let waiting = futures::future::try_join_all((0..LOGINS_AT_ONCE).map(|_| login()));
    // A login takes three answers at least: the calls are measured while all of them wait.
    let meanwhile =
        measure(&call, std::slice::from_ref(&stage.pid), CALLS_AT_ONCE, duration.min(2 * slow::DELAY));
    let (beside, _) = tokio::try_join!(meanwhile, waiting)?;
    report.figure("logins at a slow directory, s", begun.elapsed().as_secs_f64());
    report.load("calls beside the slow directory", &beside);
    report.load("calls after it", &measure(&call, &[stage.pid], CALLS_AT_ONCE, duration / 2).await?);
    Ok(())
}

/// Logs in so many people, each in its turn.
fn login(stage: &Arc<Stage>, domain: &'static str, people: usize) -> Call {
    let stage = Arc::clone(stage);
    let next = AtomicUsize::new(0);
    Arc::new(move || {
        let stage = Arc::clone(&stage);
        let name = format!("{domain}u{}", next.fetch_add(1, Relaxed) % people);
        Box::pin(async move { stage.log_in(name).await.map(drop) })
    })
}
