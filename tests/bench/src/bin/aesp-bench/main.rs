//! The bench: the governed path and a bare relay in one run, with the same agent and the same Runtime.

mod backup;
mod catalog;
mod cluster;
mod cost;
mod governed;
mod load;
mod many;
mod report;
mod rights;
mod rival;
mod servers;
mod side;
mod threat;

use std::{
    path::{Path, PathBuf},
    process::ExitCode,
    time::Duration,
};

use clap::{Parser, Subcommand};
use serde::Serialize;

use crate::{many::Protocol, report::Report};

/// Measures a bare relay and the governed path.
#[derive(Parser, Debug)]
struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    /// How long each measurement takes.
    #[arg(long, default_value_t = 10)]
    seconds: u64,
    /// How often the two sides are measured, in turn: a machine's speed varies with its neighbours.
    #[arg(long, default_value_t = 3)]
    rounds: usize,
    /// Measure the two sides and nothing else.
    #[arg(long)]
    compare: bool,
    /// A tenth of everything, once: to see that it works.
    #[arg(long)]
    quick: bool,
    /// The folder for bench.json.
    #[arg(long, default_value = "target/out")]
    out: PathBuf,
}

#[derive(Subcommand, Debug)]
enum Command {
    /// Measure a tenant with 10,000 roles, 10,000 policies and 100,000 principals, and write rights.json.
    Rights,
    /// Measure import, activation and listing in catalogues of several sizes, and write catalog.json.
    Catalog {
        /// How many tools each has.
        #[arg(default_values_t = [1_000, 10_000])]
        sizes: Vec<usize>,
    },
    /// Measure 200 servers and 200 users on one bridge, and write servers.json.
    Servers,
    /// Measure the RPO, what snapshots cost running calls, and a restore, and write backup.json.
    Backup {
        /// On a FoundationDB server of its own, from the programs in `AESP_TEST_FDB_BIN`; writes backup-fdb.json.
        #[arg(long)]
        fdb: bool,
    },
    /// Measure calls a second with a rate card and a hard budget against those without, and write cost.json.
    Cost,
    /// The same with all of threat detection and a million indicators, and write threat.json.
    Threat,
    /// The same with masking, a hard budget and threat detection together, and write controls.json.
    Controls,
    /// Measure only what 10,000 calls in flight add to a slow tool.
    InFlight,
    /// Be the bare relay. The bench starts this itself.
    #[command(hide = true)]
    Relay {
        /// The configuration of a Host, for its certificates.
        #[arg(long)]
        config: PathBuf,
    },
}

#[tokio::main]
async fn main() -> ExitCode {
    // Fails only when one is installed, which is then this one.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    match Box::pin(run(Arguments::parse())).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            report::say(&format!("The bench failed: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

async fn run(arguments: Arguments) -> anyhow::Result<()> {
    if let Some(Command::Relay { config }) = arguments.command {
        return Box::pin(rival::serve(config)).await;
    }
    let length = if arguments.quick { 1 } else { arguments.seconds.max(1) };
    let length = Duration::from_secs(length);
    let scale = if arguments.quick { 10 } else { 1 };
    if let Some(Command::Rights) = arguments.command {
        let rights = rights::measure(10_000 / scale).await?;
        rights.show();
        return write(&arguments.out, "rights.json", &rights);
    }
    if let Some(Command::Servers) = arguments.command {
        return write(&arguments.out, "servers.json", &Box::pin(servers::measure(200 / scale)).await?);
    }
    if let Some(Command::Catalog { sizes }) = &arguments.command {
        let mut figures = Vec::new();
        for size in sizes {
            figures.push(Box::pin(catalog::measure((size / scale).max(1))).await?);
        }
        return write(&arguments.out, "catalog.json", &figures);
    }
    if let Some(Command::Backup { fdb }) = arguments.command {
        let figures = Box::pin(backup::measure(fdb, arguments.quick)).await?;
        let name = if fdb { "backup-fdb.json" } else { "backup.json" };
        return write(&arguments.out, name, &figures);
    }
    let rounds = if arguments.quick { 1 } else { arguments.rounds.max(1) };
    if let Some(command @ (Command::Cost | Command::Threat | Command::Controls)) = &arguments.command {
        let (name, figures) = match command {
            Command::Cost => ("cost.json", Box::pin(cost::measure(length, rounds)).await?),
            Command::Threat => ("threat.json", Box::pin(threat::measure(length, rounds, false)).await?),
            _ => ("controls.json", Box::pin(threat::measure(length, rounds, true)).await?),
        };
        return write(&arguments.out, name, &figures);
    }
    let mut report = Report::default();
    if let Some(Command::InFlight) = arguments.command {
        many_calls(&mut report, scale).await?;
        report.show_many_calls();
        return report.write(&arguments.out);
    }

    let governed = governed::Governed::start().await?;
    let relay = rival::Relay::start(governed.host()).await?;
    for round in 1..=rounds {
        report::say(&format!("bare relay, round {round} of {rounds}"));
        let relayed = side::measure(relay.side()?, length).await?;
        report::say("governed path");
        let checked = side::measure(governed.side()?, length).await?;
        report.compare(relayed, checked);
    }
    drop((relay, governed));
    if arguments.compare {
        report.write(&arguments.out)?;
        report.show(&arguments.out);
        return Ok(());
    }

    many_calls(&mut report, scale).await?;
    report::say("many Runtime connections");
    report.many_runtimes(many::runtimes(1_000 / scale).await?);
    report::say("many sessions");
    report.many_sessions(many::sessions(100_000 / scale, !arguments.quick).await?);
    report::say("three nodes");
    report.cluster(cluster::measure(length, 200 / scale).await?);
    report.write(&arguments.out)?;
    report.show(&arguments.out);
    Ok(())
}

fn write(folder: &Path, name: &str, figures: &impl Serialize) -> anyhow::Result<()> {
    std::fs::create_dir_all(folder)?;
    Ok(std::fs::write(folder.join(name), serde_json::to_vec_pretty(figures)?)?)
}

async fn many_calls(report: &mut Report, scale: usize) -> anyhow::Result<()> {
    report::say("many calls in flight");
    // The first asks for about as many calls a second as two cores make, the others for a third of that.
    for (protocol, tool_seconds) in [(Protocol::Grpc, 1), (Protocol::Grpc, 3), (Protocol::Mcp, 3)] {
        report.many_calls(Box::pin(many::calls(protocol, 10_000 / scale, tool_seconds)).await?);
    }
    Ok(())
}
