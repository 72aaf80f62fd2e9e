//! What breaks PostgreSQL, or the way to it, without a loss of acknowledged commits.

use std::time::Duration;

use anyhow::Context;
use tokio::{task::block_in_place, time::Instant};

use super::Field;
use crate::check::{Invariant, Violation};

/// How soon a call must be answered again: the nodes reconnect, and renew or replace their leases.
const RESUMES: Duration = Duration::from_secs(15);

/// Kills all of PostgreSQL's processes, for less or more than a lease.
pub(super) async fn kill(field: &mut Field<'_>) -> anyhow::Result<()> {
    field.pause(700, 1_500).await;
    field.note("kill -9 PostgreSQL");
    field.topology.database()?.primary.kill().await?;
    expect_no_answer(field, 100, 3_000).await;
    field.topology.database()?.primary.restart().await?;
    resume(field, "PostgreSQL has recovered").await
}

/// Restarts PostgreSQL in order, then freezes it.
pub(super) async fn pause(field: &mut Field<'_>) -> anyhow::Result<()> {
    field.pause(700, 1_500).await;
    field.note("PostgreSQL shuts down");
    field.topology.database()?.primary.stop().await?;
    expect_no_answer(field, 100, 3_000).await;
    field.topology.database()?.primary.restart().await?;
    resume(field, "PostgreSQL is up").await?;

    field.note("SIGSTOP PostgreSQL");
    field.topology.database()?.primary.freeze();
    // A process stops a moment after its signal.
    field.pause(200, 200).await;
    expect_no_answer(field, 800, 7_000).await;
    field.topology.database()?.primary.thaw();
    resume(field, "SIGCONT PostgreSQL").await
}

/// Cuts one node off from PostgreSQL, then freezes one. Whatever it was doing there, the others must commit.
pub(super) async fn partition(field: &mut Field<'_>) -> anyhow::Result<()> {
    field.pause(700, 1_500).await;
    let victim = field.pick(field.topology.nodes.len());
    let fault = format!("what {} sends to PostgreSQL is lost", field.name(victim));
    field.note(fault.as_str());
    let network = field.topology.network.as_mut().context("the nodes have no network of their own")?;
    block_in_place(|| network.cut_database(victim))?;
    field.pause(1_000, 4_000).await;
    expect_answer(field, Invariant::Availability, &fault).await;
    let network = field.topology.network.as_mut().context("the nodes have no network of their own")?;
    block_in_place(|| network.mend())?;
    field.note("the link is mended");
    raise_all(field).await?;

    let victim = field.pick(field.topology.nodes.len());
    let fault = format!("SIGSTOP {}", field.name(victim));
    field.note(fault.as_str());
    field.topology.nodes[victim].freeze();
    field.pause(1_000, 4_000).await;
    expect_answer(field, Invariant::Availability, &fault).await;
    field.topology.nodes[victim].thaw();
    field.note(format!("SIGCONT {}", field.name(victim)));
    raise_all(field).await
}

/// Fails over twice: at any moment, and after commits have reached only the primary's disk. Those must not count as done.
pub(super) async fn promote_synchronous(field: &mut Field<'_>) -> anyhow::Result<()> {
    field.pause(700, 1_500).await;
    fail_over(field).await?;

    field.note("the standby is cut off, so commits wait");
    field.topology.database()?.detach_standby().await?;
    expect_no_answer(field, 800, 7_000).await;
    fail_over(field).await
}

async fn fail_over(field: &mut Field<'_>) -> anyhow::Result<()> {
    field.note("kill -9 PostgreSQL");
    field.topology.database()?.primary.kill().await?;
    expect_no_answer(field, 100, 2_000).await;
    field.topology.database()?.promote().await?;
    resume(field, "the standby is promoted").await?;
    field.topology.database()?.replace_standby().await?;
    field.note("the former primary is a synchronous standby");
    field.pause(700, 1_500).await;
    Ok(())
}

/// Pauses while nothing can be committed. The checkers report any call that begins and is answered meanwhile.
async fn expect_no_answer(field: &Field<'_>, least_ms: u64, most_ms: u64) {
    let from_ms = field.recorder.now_ms();
    field.pause(least_ms, most_ms).await;
    field.recorder.closed(from_ms, field.recorder.now_ms());
}

/// Notes that the database is back, and expects answers before any node is started again.
async fn resume(field: &mut Field<'_>, what: &str) -> anyhow::Result<()> {
    field.note(what);
    let begun = Instant::now();
    expect_answer(field, Invariant::Recovery, what).await;
    field.measure("resumed_ms", begun.elapsed().as_secs_f64() * 1e3);
    raise_all(field).await
}

/// Waits for the next call that succeeds, which takes a commit.
async fn expect_answer(field: &mut Field<'_>, invariant: Invariant, after: &str) {
    let begun = Instant::now();
    let (_, before) = field.recorder.counts();
    while field.recorder.counts().1 == before {
        if begun.elapsed() > RESUMES {
            let what = format!("no call succeeded for {RESUMES:?} after this: {after}");
            field.violations.push(Violation::new(invariant, what));
            return;
        }
        field.pause(20, 20).await;
    }
}

/// Starts the nodes that have ended because they were declared dead meanwhile, as their supervisor would.
async fn raise_all(field: &mut Field<'_>) -> anyhow::Result<()> {
    field.pause(1_500, 2_500).await;
    for node in 0..field.topology.nodes.len() {
        if field.topology.nodes[node].is_down() {
            field.note(format!("{} has ended, and comes back", field.name(node)));
            *field.measures.entry("nodes_ended".to_owned()).or_default() += 1.0;
            field.topology.raise(node).await?;
        }
    }
    Ok(())
}
