//! Ten times the calls that a node has room for. Its capacity is `limits.calls_in_flight` over the tool's fixed duration, so
//! the result doesn't depend on the machine's speed.

use std::time::Duration;

use aesp_sdk::Retry;
use tokio::time::{Instant, sleep};

use super::field::Field;
use crate::{
    check::{Invariant, Violation},
    workload::{Pattern, Tally, Traffic},
};

/// The nodes' `limits.calls_in_flight`.
pub(super) const CALLS_IN_FLIGHT: u32 = 32;
/// Long, so that the spike takes little CPU and a busy machine adds little to a call.
const HOLD_MS: u64 = 3_000;
/// In calls a second.
const CAPACITY: f64 = CALLS_IN_FLIGHT as f64 * 1e3 / HOLD_MS as f64;
/// The share of the capacity before and after the spike. It leaves room for the other clients.
const CALM: f64 = 0.5;
const CALM_FOR: Duration = Duration::from_secs(3);
const SPIKE_FOR: Duration = Duration::from_secs(9);
/// By what factor the p95 of accepted calls may grow. A node that queued the spike would need ten.
const SLOWER: f64 = 1.5;
/// By how much a node's memory may grow.
const GROWTH_MIB: f64 = 16.0;

pub(super) async fn play(field: &mut Field<'_>) -> anyhow::Result<()> {
    // With three nodes, the refusals come through a gateway.
    let sessions = vec![(0, field.topology.nodes.len() - 1); 4];
    let pattern = Pattern { checked: sessions.len(), sessions, retry: Retry::NEVER, hold_ms: HOLD_MS };
    let traffic = field.traffic(&pattern).await?;
    let before = calm(&traffic).await?;

    field.note(format!("{:.0} calls a second at a node with room for {CAPACITY:.1}", CAPACITY * 10.0));
    let memory = field.topology.memory_mib()?;
    let mut growth_mib = 0.0_f64;
    let watch = async {
        let begun = Instant::now();
        while begun.elapsed() < SPIKE_FOR {
            sleep(Duration::from_millis(100)).await;
            let grown = field.topology.memory_mib()?.into_iter().zip(&memory).map(|(now, was)| now - was);
            growth_mib = grown.fold(growth_mib, f64::max);
        }
        Ok(())
    };
    let spike = traffic.during(CAPACITY * 10.0, watch).await?;
    field.note("the spike is over");
    // At once: the last accepted call has just ended.
    let after = calm(&traffic).await?;

    for (name, value) in [
        ("spike_calls", spike.calls),
        ("spike_calls_accepted", spike.succeeded),
        ("spike_calls_shed", spike.shed),
        ("p95_before_ms", before.latency_ms(95)),
        ("p95_during_ms", spike.latency_ms(95)),
        ("p95_after_ms", after.latency_ms(95)),
    ] {
        field.measure(name, value as f64);
    }
    field.measure("memory_growth_mib", growth_mib);
    let mut found = judge(&before, &spike, &after);
    if growth_mib > GROWTH_MIB {
        found.push(format!("a node's memory grew by {growth_mib:.0} MiB"));
    }
    if !field.topology.nodes[0].is_ready().await {
        found.push("the node is not ready after the spike".into());
    }
    field.violations.extend(found.into_iter().map(|what| Violation::new(Invariant::Overload, what)));
    Ok(())
}

async fn calm(traffic: &Traffic) -> anyhow::Result<Tally> {
    let wait = async {
        sleep(CALM_FOR).await;
        Ok(())
    };
    traffic.during(CAPACITY * CALM, wait).await
}

fn judge(before: &Tally, spike: &Tally, after: &Tally) -> Vec<String> {
    let mut found = Vec::new();
    let room = CAPACITY * SPIKE_FOR.as_secs_f64();
    if !(room * 0.5..=room * 1.5).contains(&(spike.succeeded as f64)) {
        found.push(format!("{} calls succeeded during the spike, with room for {room:.0}", spike.succeeded));
    }
    if spike.failed() > spike.shed {
        let others = spike.failed() - spike.shed;
        found.push(format!("{others} calls failed without being shed with retry_after: {:?}", spike.ends));
    }
    for (when, tally) in [("before", before), ("after", after)] {
        if tally.failed() > 0 {
            found.push(format!("calls failed {when} the spike: {:?}", tally.ends));
        }
    }
    for (when, tally) in [("during", spike), ("after", after)] {
        let usual = before.latency_ms(95);
        let now = tally.latency_ms(95);
        if now as f64 > usual as f64 * SLOWER {
            found.push(format!(
                "the p95 of accepted calls is {now} ms {when} the spike, and {usual} ms before"
            ));
        }
    }
    found
}
