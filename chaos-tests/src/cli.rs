//! The command line of `aesp-chaos`.

use std::{
    env,
    io::{Write, stdout},
    path::PathBuf,
    process::ExitCode,
    time::Duration,
};

use aesp_proto::Entropy;
use aesp_sdk::Endpoint;
use aesp_tests::{Certificate, StoreKind, aesp_binary};
use anyhow::{Context, bail, ensure};
use clap::{Args, Parser, Subcommand};
use tokio::signal::{
    ctrl_c,
    unix::{SignalKind, signal},
};

use crate::{
    access::Access,
    delay::Delay,
    progress::say,
    report::{self, Row},
    run::{self, Plan},
    scenario::{ALL, Nodes, SOAK, Scenario, UPGRADE, find, upgrade},
    workload::Load,
};

/// What a scenario takes beside its own length: start, recovery, checks.
const OVERHEAD: Duration = Duration::from_secs(10);
/// What a shell shows of a program that was interrupted.
const INTERRUPTED: u8 = 130;
const SHORTEST: Duration = Duration::from_secs(4);

/// Injects faults into real nodes and Runtimes, and checks invariants from the outside.
#[derive(Parser, Debug)]
#[command(name = "aesp-chaos")]
pub struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand, Debug)]
enum Command {
    /// List the scenarios, with the reason for any that can't run on this machine.
    List {
        /// Number of nodes: 1 or 3.
        #[arg(long, default_value_t = 1, value_parser = nodes)]
        nodes: usize,
    },
    /// Run scenarios and check the invariants. Exits with 1 if an invariant is violated, or 2 if a scenario could not finish.
    Run(Box<Run>),
    /// Run three nodes at half of their measured capacity, with a kill or a roll each minute. Exits with 1 if an invariant is
    /// violated or fewer than 99.9 % of the calls succeed.
    Soak {
        /// Duration of the load, in minutes. The checks follow.
        #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..))]
        minutes: u32,
        #[command(flatten)]
        single: Single,
    },
    /// Roll three nodes from an earlier release to this build, back, and forward again, under load. Exits with 1 if an
    /// invariant is violated or any call fails.
    Upgrade {
        /// The aesp binary of the earlier release.
        #[arg(long, value_name = "FILE")]
        from: PathBuf,
        #[command(flatten)]
        single: Single,
    },
    /// Render a chaos.json report as Markdown.
    Report {
        /// Path of the chaos.json file.
        file: PathBuf,
    },
    #[command(hide = true)]
    Delay(Delay),
}

#[derive(Args, Debug)]
struct Run {
    /// Scenarios to run. Defaults to all that support the number of nodes.
    scenarios: Vec<String>,
    /// Run only the short set that every change must pass. Its three nodes share PostgreSQL, unless AESP_TEST_STORE asks for another store.
    #[arg(long, conflicts_with = "scenarios")]
    short: bool,
    /// Number of nodes: 1, 3 (sharing a store), or `1,3` for both.
    #[arg(long, value_parser = nodes, value_delimiter = ',', default_value = "1")]
    nodes: Vec<usize>,
    /// Seed for all random choices. Defaults to a random seed, which the report shows.
    #[arg(long, env = "AESP_SEED")]
    seed: Option<u64>,
    /// Duration of each scenario's fault injection, in seconds.
    #[arg(long, conflicts_with = "within")]
    seconds: Option<u64>,
    /// Approximate time limit for the whole run, in seconds.
    #[arg(long)]
    within: Option<u64>,
    /// How many Runtimes reconnect at once in runtime-storm.
    #[arg(long, default_value_t = 1_000)]
    runtimes: usize,
    /// The folder for chaos.json and chaos.md.
    #[arg(long, default_value = "target/out")]
    out: PathBuf,
    /// Keep data and logs even if no invariant was violated.
    #[arg(long)]
    keep: bool,
    #[command(flatten)]
    attached: Attached,
}

/// Options of the commands that run one scenario on three nodes.
#[derive(Args, Debug)]
struct Single {
    /// The aesp binary to test. Defaults to the one next to this program.
    #[arg(long, value_name = "FILE", env = "AESP_BINARY")]
    binary: Option<PathBuf>,
    /// Seed for all random choices. Defaults to a random seed, which the report shows.
    #[arg(long, env = "AESP_SEED")]
    seed: Option<u64>,
    /// The folder for chaos.json and chaos.md.
    #[arg(long, default_value = "target/out")]
    out: PathBuf,
    /// Keep data and logs even if no invariant was violated.
    #[arg(long)]
    keep: bool,
}

/// Options for an existing cluster whose faults are injected externally.
#[derive(Args, Debug)]
struct Attached {
    /// Run only the workload and the checks, against an existing cluster. Repeat for each node.
    #[arg(long, value_name = "ENDPOINT", conflicts_with_all = ["scenarios", "short", "nodes", "within"])]
    attach: Vec<Endpoint>,
    /// The CA certificate that issued the nodes' certificates.
    #[arg(long, value_name = "FILE", requires = "attach")]
    ca: Option<PathBuf>,
    /// The API key of a platform administrator. The run creates its own tenant.
    #[arg(long, env = "AESP_API_KEY", hide_env_values = true)]
    api_key: Option<String>,
    /// A client certificate for the Runtime that the run starts; the run registers its identity.
    #[arg(long, value_name = "FILE", requires = "attach")]
    runtime_certificate: Option<PathBuf>,
    /// The private key of the Runtime certificate.
    #[arg(long, value_name = "FILE", requires = "attach")]
    runtime_key: Option<PathBuf>,
    /// The identity of the Runtime certificate, as shown by aesp pki issue.
    #[arg(long, value_name = "IDENTITY", requires = "attach")]
    runtime_identity: Option<String>,
}

fn nodes(text: &str) -> Result<usize, String> {
    match text {
        "1" => Ok(1),
        "3" => Ok(3),
        _ => Err("give 1 or 3".into()),
    }
}

/// Runs the command; the exit code reports the outcome.
///
/// # Errors
/// When it could not be run at all.
pub async fn run(arguments: Arguments) -> anyhow::Result<ExitCode> {
    match arguments.command {
        Command::List { nodes } => list(nodes),
        Command::Delay(delay) => delay.run().await.map(|()| ExitCode::SUCCESS),
        Command::Report { file } => {
            show(&report::markdown(&report::read(&file)?));
            Ok(ExitCode::SUCCESS)
        }
        Command::Run(run) if run.attached.attach.is_empty() => interruptible(Box::pin(play(*run))).await,
        Command::Run(run) => interruptible(Box::pin(attach(*run))).await,
        Command::Soak { minutes, single } => {
            interruptible(Box::pin(play_one(&SOAK, Duration::from_secs(60) * minutes, None, single))).await
        }
        Command::Upgrade { from, single } => {
            interruptible(Box::pin(play_one(&UPGRADE, upgrade::LENGTH, Some(from), single))).await
        }
    }
}

/// On a signal, whatever runs is dropped, and so are processes, mounts and namespaces.
async fn interruptible(running: impl Future<Output = anyhow::Result<ExitCode>>) -> anyhow::Result<ExitCode> {
    let mut terminate = signal(SignalKind::terminate())?;
    tokio::select! {
        outcome = running => outcome,
        _ = ctrl_c() => Ok(ExitCode::from(INTERRUPTED)),
        _ = terminate.recv() => Ok(ExitCode::from(INTERRUPTED)),
    }
}

/// Returns a seed that people can type again.
fn fresh_seed() -> u64 {
    Entropy::from_system().below(1_000_000)
}

fn show(text: &str) {
    // A reader who has gone needs no answer.
    drop(stdout().lock().write_all(text.as_bytes()));
}

fn list(nodes: usize) -> anyhow::Result<ExitCode> {
    let asked = StoreKind::asked()?;
    for scenario in &ALL {
        let needs = if scenario.nodes == Nodes::Three { "3 nodes" } else { "1 or 3" };
        let short = if scenario.short { "short" } else { "" };
        show(&format!("{:<20} {needs:<8} {short:<6} {}\n", scenario.name, scenario.about));
        if let Some(why) = scenario.unmet(nodes, asked.unwrap_or(scenario.store(nodes, false))) {
            show(&format!("{:<36} (not here: {why})\n", ""));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Chooses what is played, each with the number of nodes.
fn chosen(run: &Run) -> anyhow::Result<Vec<(&'static Scenario, usize)>> {
    let mut chosen = Vec::new();
    for &nodes in &run.nodes {
        if run.scenarios.is_empty() {
            let fits = |scenario: &&Scenario| scenario.is_chosen(nodes, run.short);
            chosen.extend(ALL.iter().filter(fits).map(|scenario| (scenario, nodes)));
        }
        for name in &run.scenarios {
            let Some(scenario) = find(name) else {
                bail!("there is no scenario {name}: aesp-chaos list shows all")
            };
            chosen.push((scenario, nodes));
        }
    }
    ensure!(!chosen.is_empty(), "no scenario is selected");
    Ok(chosen)
}

async fn play(run: Run) -> anyhow::Result<ExitCode> {
    let chosen = chosen(&run)?;
    let seed = run.seed.unwrap_or_else(fresh_seed);
    let length = match (run.seconds, run.within) {
        (Some(seconds), _) => Duration::from_secs(seconds),
        (None, Some(within)) => {
            let count = u32::try_from(chosen.len()).unwrap_or(u32::MAX);
            (Duration::from_secs(within) / count).saturating_sub(OVERHEAD).max(SHORTEST)
        }
        (None, None) => Duration::from_secs(15),
    };
    let asked = StoreKind::asked()?;
    let mut rows = Vec::new();
    for (n, (scenario, nodes)) in chosen.iter().enumerate() {
        let store = asked.unwrap_or(scenario.store(*nodes, run.short));
        say(&format!(
            "{} of {}: {} on {nodes} node(s) and {store}, {} s, seed {seed}",
            n + 1,
            chosen.len(),
            scenario.name,
            length.as_secs()
        ));
        let plan = Plan {
            binary: aesp_binary()?,
            release: None,
            nodes: *nodes,
            store,
            seed,
            length,
            storm: run.runtimes,
            keep: run.keep,
        };
        let row = Box::pin(run::scenario(scenario, &plan)).await;
        print_summary(&row);
        rows.push(row);
        // After each, so that what is known is there however the run ends.
        report::write(&run.out, &rows)?;
    }
    end(&run.out, &rows)
}

async fn play_one(
    scenario: &Scenario,
    length: Duration,
    release: Option<PathBuf>,
    single: Single,
) -> anyhow::Result<ExitCode> {
    let binary = single.binary.map_or_else(aesp_binary, Ok)?;
    let seed = single.seed.unwrap_or_else(fresh_seed);
    let store = StoreKind::asked()?.unwrap_or(StoreKind::Lmdb);
    say(&format!(
        "{} of {} on 3 nodes and {store}, {} s, seed {seed}",
        scenario.name,
        binary.display(),
        length.as_secs()
    ));
    let plan = Plan { binary, release, nodes: 3, store, seed, length, storm: 0, keep: single.keep };
    let rows = [Box::pin(run::scenario(scenario, &plan)).await];
    print_summary(&rows[0]);
    report::write(&single.out, &rows)?;
    end(&single.out, &rows)
}

async fn attach(run: Run) -> anyhow::Result<ExitCode> {
    let given = run.attached;
    let missing = "is missing: aesp-chaos run --help";
    let access = Access {
        endpoints: given.attach,
        ca: given.ca.context(format!("--ca {missing}"))?,
        api_key: given.api_key.context(format!("--api-key {missing}"))?,
        binary: aesp_binary()?,
    };
    let certificate = Certificate {
        certificate: given.runtime_certificate.context(format!("--runtime-certificate {missing}"))?,
        key: given.runtime_key.context(format!("--runtime-key {missing}"))?,
        identity: given.runtime_identity.context(format!("--runtime-identity {missing}"))?,
        serial: String::new(),
    };
    let seed = run.seed.unwrap_or_else(fresh_seed);
    let length = Duration::from_secs(run.seconds.unwrap_or(60));
    let all: Vec<usize> = (0..access.endpoints.len()).collect();
    let load =
        Load { sessions: 12, callers: 2, pace: Duration::from_millis(40), born: all.clone(), called: all };
    let row = run::attached(&access, certificate, &load, seed, length).await;
    print_summary(&row);
    let rows = [row];
    report::write(&run.out, &rows)?;
    end(&run.out, &rows)
}

/// Prints the outcome of a scenario in a line or two.
fn print_summary(row: &Row) {
    match (&row.skipped, &row.error) {
        (Some(why), _) => say(&format!("  skipped: {why}")),
        (None, Some(error)) => say(&format!("  not finished: {error}")),
        (None, None) => say(&format!(
            "  {} calls, {:.3} % succeeded, longest pause {} ms, {} faults, {} violations",
            row.calls,
            row.availability * 100.0,
            row.longest_pause_ms,
            row.faults.len(),
            row.violations.len()
        )),
    }
    for violation in &row.violations {
        say(&format!("  VIOLATION {violation}"));
    }
}

fn end(out: &std::path::Path, rows: &[Row]) -> anyhow::Result<ExitCode> {
    let folder = env::current_dir()?.join(out);
    say(&format!("The report is in {}/chaos.md and chaos.json.", folder.display()));
    if rows.iter().any(|row| !row.violations.is_empty()) {
        return Ok(ExitCode::from(1));
    }
    if rows.iter().any(|row| row.error.is_some()) {
        return Ok(ExitCode::from(2));
    }
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_command_line_is_well_formed() {
        Arguments::command().debug_assert();
        let run = |words: &[&str]| {
            let words = ["aesp-chaos", "run"].iter().chain(words);
            match Arguments::try_parse_from(words).expect("is understood").command {
                Command::Run(run) => chosen(&run).map(|all| all.len()),
                _ => unreachable!("it is run"),
            }
        };
        let any = ALL.iter().filter(|scenario| scenario.nodes == Nodes::Any).count();
        assert_eq!(run(&[]).unwrap(), any);
        assert_eq!(run(&["--nodes", "1,3"]).unwrap(), any + ALL.len());
        assert_eq!(run(&["kill-node", "mixture", "--nodes", "3"]).unwrap(), 2);
        assert!(run(&["kill-everything"]).unwrap_err().to_string().contains("kill-everything"));
    }
}
