//! MCP calls through a node on PostgreSQL, beside a node on LMDB in the same run, and then for a long time.

mod sides;
mod sustained;

use std::{fs, path::PathBuf, process::ExitCode, time::Duration};

use aesp_bench::{Upstream, say};
use clap::Parser;
use serde_json::json;

use crate::sides::Sides;

/// The least share of LMDB's calls a second.
const LEAST_RATIO: f64 = 0.4;

/// Measures 64 MCP clients on PostgreSQL beside LMDB. Exits with 1 if a goal is not met.
#[derive(Parser, Debug)]
struct Arguments {
    /// How long each side is measured in a round.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..))]
    seconds: u64,
    /// How often the sides take turns.
    #[arg(long, default_value_t = 7, value_parser = clap::value_parser!(u16).range(1..))]
    rounds: u16,
    /// Then keep PostgreSQL under load for so long, watch its rate and dead rows, and compare the sides again.
    #[arg(long, value_parser = clap::value_parser!(u16).range(4..))]
    minutes: Option<u16>,
    /// A line for postgresql.conf, such as shared_buffers=1GB; may be repeated.
    #[arg(long, value_name = "NAME=VALUE")]
    set: Vec<String>,
    /// The folder for bench-postgres.json.
    #[arg(long, default_value = "target/out")]
    out: PathBuf,
}

#[tokio::main]
async fn main() -> anyhow::Result<ExitCode> {
    let arguments = Arguments::parse();
    // Fails only when one is installed, which is then this one.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let upstream = Upstream::start().await?;
    let sides = Box::pin(Sides::start(&upstream, arguments.set.clone())).await?;
    let server = sides.database.sql("SHOW server_version").await?;
    say(&format!("PostgreSQL {server}, settings {:?}\n", arguments.set));
    let mut report = json!({ "server": server, "settings": arguments.set });
    let mut unmet = Vec::new();

    let length = Duration::from_secs(arguments.seconds);
    let fresh = Box::pin(sides.compare(arguments.rounds, length)).await?;
    if fresh.ratio < LEAST_RATIO {
        unmet.push(format!("PostgreSQL makes {:.2} of LMDB's calls, not {LEAST_RATIO}", fresh.ratio));
    }
    report["fresh"] = json!(fresh);
    if let Some(minutes) = arguments.minutes {
        let run = Box::pin(sustained::run(&sides, minutes)).await?;
        unmet.extend(run.unmet());
        report["sustained"] = json!(run);
        let aged = Box::pin(sides.compare(arguments.rounds, length)).await?;
        if aged.ratio < LEAST_RATIO {
            unmet.push(format!(
                "after the load it makes {:.2} of LMDB's calls, not {LEAST_RATIO}",
                aged.ratio
            ));
        }
        report["aged"] = json!(aged);
    }

    report["unmet"] = json!(unmet);
    fs::create_dir_all(&arguments.out)?;
    fs::write(arguments.out.join("bench-postgres.json"), serde_json::to_vec_pretty(&report)?)?;
    for goal in &unmet {
        say(&format!("NOT MET: {goal}"));
    }
    Ok(if unmet.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
