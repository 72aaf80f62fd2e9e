//! Faults behind the audit log: of its sealer, and of a sink.

use std::time::Duration;

use aesp_sdk::v1::GetTenantUsageRequest;
use aesp_tests::until;
use anyhow::{Context, ensure};
use tokio::time::Instant;

use super::{field::Field, plays::up_again};
use crate::{
    check::{Invariant, Violation},
    topology::Sink,
};

/// For how long a sink is blocked at least.
const BLOCKED: Duration = Duration::from_secs(4);

/// Kills the tenant's owner node, which stays down until another node has sealed more.
pub(super) async fn kill_sealer(field: &mut Field<'_>) -> anyhow::Result<()> {
    sealed_further(field).await?;
    // Anywhere between two checkpoints.
    field.pause(0, 1_000).await;
    let administrator = field.topology.access().administrator()?;
    let owner = until("the tenant has an owner node", async || {
        let request = GetTenantUsageRequest { tenant_id: field.ground.tenant.id().to_owned() };
        let usage = administrator.tenants().get_tenant_usage(request).await?.into_inner();
        let owner = usage.nodes.iter().find(|node| node.home).context("no node says so")?;
        field.topology.nodes.iter().position(|node| node.name() == owner.name).context("it has no name")
    });
    let owner = owner.await?;
    field.kill(owner).await?;
    let begun = Instant::now();
    // The last checkpoint of the dead is seen by then, and its lease has not ended yet.
    field.pause(1_500, 1_500).await;
    match sealed_further(field).await {
        Ok(()) => field.measure("sealed_again_ms", begun.elapsed().as_secs_f64() * 1e3),
        Err(error) => field.violations.push(Violation::new(Invariant::Recovery, format!("{error:#}"))),
    }
    up_again(field, owner).await
}

async fn sealed_further(field: &Field<'_>) -> anyhow::Result<()> {
    let before = field.recorder.sealed();
    let grown = async || {
        ensure!(field.recorder.sealed() > before, "its checkpoint stays at size {before}");
        Ok(())
    };
    until("the tenant's log is sealed further", grown).await
}

/// Lets one sink take requests and answer none.
pub(super) async fn block_sink(field: &mut Field<'_>) -> anyhow::Result<()> {
    let mut sinks = field.topology.sinks.clone();
    sinks.rotate_left(field.pick(2));
    let [blocked, other] = &sinks[..] else { anyhow::bail!("there are not two sinks") };
    field.note(format!("the sink {} answers nothing", blocked.name));
    blocked.block(true);
    until("a batch hangs in the blocked sink", async || blocked.holds().then_some(()).context("none came"))
        .await?;
    let begun = Instant::now();
    while begun.elapsed() < BLOCKED {
        let since_ms = field.recorder.now_ms();
        delivered(field, other, since_ms, "other_sink_lag_ms").await;
    }
    field.note(format!("the sink {} answers again", blocked.name));
    blocked.block(false);
    delivered(field, blocked, 0, "caught_up_ms").await;
    delivered(field, other, 0, "other_sink_lag_ms").await;
    Ok(())
}

/// Demands that calls are answered after `since_ms` and that their events come to the sink, and measures how long that takes.
async fn delivered(field: &mut Field<'_>, sink: &Sink, since_ms: u64, measure: &str) {
    let begun = Instant::now();
    let mut events = Vec::new();
    let arrived = until("the events of answered calls arrive", async || {
        if events.is_empty() {
            events = field.recorder.events_since(since_ms);
        }
        ensure!(!events.is_empty(), "no call is answered");
        match events.iter().find(|event| !sink.has(event)) {
            Some(event) => anyhow::bail!("the sink {} lacks {event}", sink.name),
            None => Ok(()),
        }
    });
    match arrived.await {
        Ok(()) => field.measure(measure, begun.elapsed().as_secs_f64() * 1e3),
        Err(error) => field.violations.push(Violation::new(Invariant::Sinks, format!("{error:#}"))),
    }
}
