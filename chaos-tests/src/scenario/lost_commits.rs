//! A standby is promoted that lacks acknowledged commits. The nodes must refuse it until it is adopted.
//!
//! This is played after the workload, whose commits the standby has. The calls that are lost have sessions of their own, which the
//! checkers leave out. So every invariant must hold for all other calls, on the adopted database.

use std::time::Duration;

use aesp_sdk::Retry;
use aesp_tests::command::json_of;
use anyhow::{Context, ensure};
use tokio::time::{Instant, sleep};

use super::{Field, LEASE};
use crate::{
    check::{Invariant, Violation},
    workload::{Pattern, Traffic},
};

/// In calls a second: little enough for debug builds.
const RATE: f64 = 30.0;
/// What a node's log must say of how to go on.
const REMEDY: &str = "aesp store adopt";
/// How soon after the promotion it must say so.
const NOTICED: Duration = Duration::from_secs(20);

/// Loses commits, and takes the promoted database into use as the guide says.
///
/// # Errors
/// When no commit was lost, or a step of the guide fails.
pub(crate) async fn play(field: &mut Field<'_>) -> anyhow::Result<()> {
    // The Host may still be recording the calls that the workload gave up at its end.
    sleep(LEASE).await;
    let unchecked = Pattern { checked: 0, retry: Retry::NEVER, ..at_each_node(field) };
    let traffic = field.traffic(&unchecked).await?;
    lose(field, &traffic).await?;
    expect_refusal(field, &traffic).await?;
    adopt(field).await?;

    let traffic = field.traffic(&at_each_node(field)).await?;
    let after = traffic.during(RATE, wait(LEASE)).await?;
    field.measure("calls_after_adoption", after.succeeded as f64);
    if after.succeeded == 0 {
        let what = format!("no call succeeded on the adopted database: {:?}", after.ends);
        field.violations.push(Violation::new(Invariant::Recovery, what));
    }
    Ok(())
}

/// Returns a pattern with one session at each node, so that no node's calls depend on another's refusal.
fn at_each_node(field: &Field<'_>) -> Pattern {
    let sessions = Vec::from_iter((0..field.topology.nodes.len()).map(|node| (node, node)));
    Pattern { checked: sessions.len(), sessions, retry: Retry::default(), hold_ms: 0 }
}

async fn wait(time: Duration) -> anyhow::Result<()> {
    sleep(time).await;
    Ok(())
}

/// Fails over to a standby that has missed the last calls.
async fn lose(field: &mut Field<'_>, traffic: &Traffic) -> anyhow::Result<()> {
    field.note("the standby is cut off, and commits don't wait for it");
    field.topology.database()?.detach_standby().await?;
    let failover = async {
        // Every node renews its lease meanwhile, so each remembers a commit that the standby lacks.
        sleep(LEASE).await;
        field.note("kill -9 PostgreSQL");
        field.topology.database()?.primary.kill().await?;
        field.topology.database()?.promote().await?;
        field.note("the standby is promoted");
        Ok(())
    };
    let lost = traffic.during(RATE, Box::pin(failover)).await?;
    ensure!(lost.succeeded > 0, "no call was acknowledged that could be lost: {:?}", lost.ends);
    field.measure("lost_calls", lost.succeeded as f64);
    Ok(())
}

/// Expects every node to name the remedy, to be unready, and to answer no call.
async fn expect_refusal(field: &mut Field<'_>, traffic: &Traffic) -> anyhow::Result<()> {
    let nodes = &field.topology.nodes;
    let noticing = async {
        let begun = Instant::now();
        while !nodes.iter().all(|node| node.has_said(REMEDY)) && begun.elapsed() < NOTICED {
            sleep(Duration::from_millis(100)).await;
        }
        // Long enough for a node that only paused to take a new lease.
        wait(LEASE * 2).await
    };
    let refused = traffic.during(RATE, noticing).await?;
    let mut wrong = Vec::new();
    if refused.succeeded > 0 {
        wrong.push(format!("{} calls succeeded", refused.succeeded));
    }
    for node in nodes {
        if !node.has_said(REMEDY) {
            wrong.push(format!("the log of {} doesn't say \"{REMEDY}\"", node.name()));
        }
        if node.is_ready().await {
            wrong.push(format!("{} is ready", node.name()));
        }
    }
    for what in wrong {
        field.violations.push(Violation::new(Invariant::Fork, format!("after commits were lost, {what}")));
    }
    Ok(())
}

async fn adopt(field: &mut Field<'_>) -> anyhow::Result<()> {
    for node in 0..field.topology.nodes.len() {
        if !field.topology.nodes[node].is_down() {
            field.stop(node).await?;
        }
    }
    field.note(REMEDY);
    let mut command = field.topology.offline_command();
    command.args(["store", "adopt"]);
    json_of(command).await.context("the promoted database can't be adopted")?;
    for node in 0..field.topology.nodes.len() {
        field.start(node).await?;
    }
    field.topology.heal().await
}
