use std::{sync::Arc, time::Duration};

use aesp_sdk::Session;
use aesp_tests::load::Call;
use anyhow::{Context, anyhow};
use hdrhistogram::Histogram;
use serde_json::Value;
use tokio::{task::JoinSet, time::Instant};

use crate::report::say;

/// What a measurement saw.
pub(crate) struct Seen {
    /// Microseconds of each call that succeeded.
    pub(crate) latencies: Histogram<u64>,
    /// Calls that did not.
    pub(crate) failed: u64,
    /// Why one did not.
    pub(crate) why: Option<String>,
    /// How long it took altogether.
    pub(crate) took: Duration,
}

/// Keeps `in_flight` calls under way over these sessions until `length` has passed, and waits for the last of them.
pub(crate) async fn run(
    sessions: &[Session],
    tool: &'static str,
    args: &Value,
    in_flight: usize,
    length: Duration,
) -> anyhow::Result<Seen> {
    run_spread(|n| over_grpc(&sessions[n % sessions.len()], tool, args), in_flight, length, Duration::ZERO)
        .await
}

pub(crate) fn over_grpc(session: &Session, tool: &'static str, args: &Value) -> Call {
    let session = session.clone();
    let args = args.clone();
    Arc::new(move || {
        let call = session.call(tool, args.clone());
        Box::pin(async move {
            let answer = call.await.and_then(aesp_sdk::CallResult::into_content);
            answer.map(drop).map_err(|error| anyhow!("{}: {error}", error.code().as_str_name()))
        })
    })
}

/// Does as [`run`], with the first calls spread evenly over `spread`: callers of a slow tool that all began at once would
/// come back at once as well, for ever.
pub(crate) async fn run_spread(
    caller: impl Fn(usize) -> Call,
    in_flight: usize,
    length: Duration,
    spread: Duration,
) -> anyhow::Result<Seen> {
    let begun = Instant::now();
    let end = begun + length;
    let mut callers = JoinSet::new();
    for n in 0..in_flight {
        let call = caller(n);
        let first = begun + spread.mul_f64(n as f64 / in_flight as f64);
        callers.spawn(async move {
            tokio::time::sleep_until(first).await;
            let mut seen = Vec::new();
            let mut failed = 0_u64;
            let mut why = None;
            while Instant::now() < end {
                let sent = Instant::now();
                match call().await {
                    Ok(()) => seen.push(u64::try_from(sent.elapsed().as_micros()).unwrap_or(u64::MAX)),
                    Err(error) => {
                        failed += 1;
                        why = Some(format!("{error:#}"));
                    }
                }
            }
            (seen, failed, why)
        });
    }
    // A fixed range: up to ten minutes.
    let latencies = Histogram::new_with_bounds(1, 600_000_000, 3)?;
    let mut all = Seen { latencies, failed: 0, why: None, took: Duration::ZERO };
    while let Some(caller) = callers.join_next().await {
        let (seen, failed, why) = caller.context("a caller broke")?;
        for latency in seen {
            all.latencies.saturating_record(latency);
        }
        all.failed += failed;
        all.why = why.or(all.why);
    }
    all.took = begun.elapsed();
    Ok(all)
}

/// Measures `echo` without and with something in each round. Returns the number of calls with it, and the rates with the median of the
/// rounds' ratios.
pub(crate) async fn compare(
    sessions: [Session; 2],
    args: &Value,
    length: Duration,
    rounds: usize,
    what: &str,
) -> anyhow::Result<(u64, Value)> {
    const IN_FLIGHT: usize = 64;
    let mut calls = [0_u64; 2];
    let mut rates = Vec::new();
    let mut ratios = Vec::new();
    // Round 0 warms up. The sides take turns to go first, because the store grows.
    for round in 0..=rounds {
        let length = if round == 0 { length / 5 } else { length };
        let mut rate = [0.0_f64; 2];
        for side in [round % 2, 1 - round % 2] {
            let seen = run(&sessions[side..=side], "echo", args, IN_FLIGHT, length).await?;
            anyhow::ensure!(round == 0 || seen.failed == 0, "{} calls failed: {:?}", seen.failed, seen.why);
            calls[side] += seen.latencies.len();
            rate[side] = seen.latencies.len() as f64 / seen.took.as_secs_f64();
        }
        if round > 0 {
            let [without, with] = rate;
            say(&format!("round {round}: {without:.0} calls/s without, {with:.0} with {what}"));
            rates.push(serde_json::json!({ "without": without, "with": with }));
            ratios.push(with / without);
        }
    }
    ratios.sort_by(f64::total_cmp);
    let ratio = f64::midpoint(ratios[(rounds - 1) / 2], ratios[rounds / 2]);
    say(&format!("ratio {ratio:.3}, the median of {rounds} rounds with {IN_FLIGHT} calls in flight"));
    Ok((calls[1], serde_json::json!({ "in_flight": IN_FLIGHT, "calls_per_second": rates, "ratio": ratio })))
}
