//! How fast MCP calls are: through the Host's MCP endpoint, through its gRPC endpoint, straight to the MCP server behind both, and through
//! a proxy that governs nothing.
//! One run, one machine, the same server: `echo` of `server-everything`. Beside them both endpoints before a tool that costs next to
//! nothing, and a Runtime in Python on one core.

mod sides;

use std::{collections::BTreeMap, io::Write, path::PathBuf, time::Duration};

use aesp_tests::load::{self, Figures};
use anyhow::Context;
use clap::Parser;
use serde_json::json;

use crate::sides::{BEFORE_RUST, BEFORE_THE_SERVER, PYTHON, Side, Sides};

const IN_FLIGHT: [usize; 3] = [1, 16, 64];
/// What the Python Runtime takes at once. With fewer in flight it mostly waits for the Host's commits.
const PYTHON_CREDITS: usize = 256;
/// What the MCP endpoint should reach of the gRPC endpoint, and a Python Runtime in calls a second.
const ENDPOINT_GOAL: f64 = 0.7;
const PYTHON_GOAL: f64 = 3_000.0;

/// Measures MCP calls a second, and how long they take.
#[derive(Parser, Debug)]
struct Arguments {
    /// How long each side is measured at each number of calls in flight.
    #[arg(long, default_value_t = 5)]
    seconds: u64,
    /// The folder for bench-mcp.json.
    #[arg(long, default_value = "target/out")]
    out: PathBuf,
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let arguments = Arguments::parse();
    let sides = Box::pin(Sides::start()).await?;
    let duration = Duration::from_secs(arguments.seconds);
    let mut rows = Vec::new();
    let mut best = BTreeMap::new();
    say("side                  in flight   calls/s    p50 ms    p99 ms    CPU µs");
    for in_flight in IN_FLIGHT.into_iter().chain([PYTHON_CREDITS]) {
        let measured = |side: &&Side| in_flight != PYTHON_CREDITS || side.name == PYTHON;
        for Side { name, call, pid } in sides.all.iter().filter(measured) {
            let Figures { per_second, p50, p99, cpu_us } =
                load::measure(call, &[*pid], in_flight, duration).await.context(*name)?;
            say(&format!("{name:20} {in_flight:10} {per_second:9.0} {p50:9.2} {p99:9.2} {cpu_us:9}"));
            rows.push(json!({
                "side": name, "in_flight": in_flight, "calls_per_second": per_second,
                "p50_ms": p50, "p99_ms": p99, "cpu_us": cpu_us,
            }));
            let most = best.entry(*name).or_insert(per_second);
            *most = per_second.max(*most);
        }
    }
    let ratio = |[mcp, grpc]: [&str; 2]| best[mcp] / best[grpc];
    let goals = [
        ("MCP endpoint / gRPC endpoint, server-everything", ratio(BEFORE_THE_SERVER), ENDPOINT_GOAL),
        ("MCP endpoint / gRPC endpoint, Rust tool", ratio(BEFORE_RUST), ENDPOINT_GOAL),
        ("Python Runtime on one core, calls/s", best[PYTHON], PYTHON_GOAL),
    ];
    say("\nof each side's highest rate:");
    for (what, reached, goal) in goals {
        say(&format!(
            "{what:40} {reached:8.2}  goal {goal}: {}",
            if reached >= goal { "met" } else { "NOT MET" }
        ));
    }
    let goals = goals.map(|(what, reached, goal)| json!({ "what": what, "reached": reached, "goal": goal }));
    std::fs::create_dir_all(&arguments.out)?;
    let report = serde_json::to_vec_pretty(&json!({ "rows": rows, "goals": goals }))?;
    Ok(std::fs::write(arguments.out.join("bench-mcp.json"), report)?)
}

fn say(line: &str) {
    // With nobody looking, the file has it.
    drop(writeln!(std::io::stdout().lock(), "{line}"));
}
