//! Backups of a node on lmdb with the default settings, to a folder on the store's disk, while it answers calls.

use std::time::Duration;

use aesp_proto::{Clock, SystemClock};
use aesp_sdk::{Client, Session, v1};
use aesp_tests::{DEADLINE, HostOptions, Worker, World, command::json_of, until};
use anyhow::ensure;
use hdrhistogram::Histogram;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::{
    task::JoinSet,
    time::{Instant, interval, sleep},
};

use crate::{load, report::say};

/// The time between two calls. They don't wait for each other: callers that did would hide a node that stands still.
const PACE: Duration = Duration::from_millis(2);
/// As long as a segment, so that each round without a snapshot has one shipping in it.
const QUIET: Duration = Duration::from_secs(5);
const FULL_LOAD: Duration = Duration::from_secs(11);
const LOOK: Duration = Duration::from_millis(100);

/// What backups cost and reach.
#[derive(Debug, Serialize)]
pub(crate) struct Figures {
    /// The greatest age of the archive's end, under full load and in all rounds.
    rpo_ms: i64,
    /// Of each round: without a snapshot, and during one.
    p95_us: Vec<(u64, u64)>,
    /// The median of the rounds' ratios.
    p95_ratio: f64,
    /// What `aesp restore` says.
    restored: Value,
}

/// Follows the end of the archive.
struct Watch {
    administrator: Client,
    end_ms: i64,
    rpo_ms: i64,
}

impl Watch {
    async fn until(&mut self, done: impl Fn(&v1::BackupStatus) -> bool) -> anyhow::Result<v1::BackupStatus> {
        let begun = Instant::now();
        loop {
            let status = status(&self.administrator).await?;
            // Against the end that was known before: it held until some moment since the last look.
            self.rpo_ms = self.rpo_ms.max(SystemClock.now().0 - self.end_ms);
            self.end_ms = self.end_ms.max(status.restorable_to_ms);
            if done(&status) {
                return Ok(status);
            }
            ensure!(begun.elapsed() < 2 * DEADLINE, "backups don't go on: {status:?}");
            sleep(LOOK).await;
        }
    }

    async fn during(&mut self, length: Duration) -> anyhow::Result<v1::BackupStatus> {
        let end = Instant::now() + length;
        self.until(|_| Instant::now() >= end).await
    }
}

async fn status(administrator: &Client) -> anyhow::Result<v1::BackupStatus> {
    Ok(administrator.backup().get_backup_status(v1::GetBackupStatusRequest {}).await?.into_inner())
}

fn text(bytes: usize) -> Value {
    json!({ "text": "x".repeat(bytes) })
}

/// Makes calls at a steady pace until `end`.
async fn p95_us<T>(session: &Session, end: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<u64> {
    let (mut end, mut ticks, mut calls) = (Box::pin(end), interval(PACE), JoinSet::new());
    loop {
        let (session, sent) = (session.clone(), Instant::now());
        calls.spawn(async move {
            session.call("echo", text(245)).await?.into_content()?;
            anyhow::Ok(u64::try_from(sent.elapsed().as_micros())?)
        });
        tokio::select! {
            _ = ticks.tick() => {}
            ended = &mut end => {
                ended?;
                break;
            }
        }
    }
    let mut took = Histogram::<u64>::new(3)?;
    while let Some(call) = calls.join_next().await {
        took.record(call??)?;
    }
    ensure!(took.len() >= 50, "too few calls for a p95: the snapshot is too small");
    Ok(took.value_at_quantile(0.95))
}

async fn round(session: &Session, watch: &mut Watch) -> anyhow::Result<(u64, u64)> {
    let without = p95_us(session, watch.during(QUIET)).await?;
    let last = status(&watch.administrator).await?.last_snapshot;
    watch.administrator.backup().start_backup(v1::StartBackupRequest {}).await?;
    watch.until(|status| status.snapshot_running || status.last_snapshot != last).await?;
    let begun = Instant::now();
    let during = p95_us(session, watch.until(|status| status.last_snapshot != last)).await?;
    say(&format!("  p95 {without} µs, and {during} µs during a snapshot of {:.1?}", begun.elapsed()));
    Ok((without, during))
}

/// Fills a store by calls, measures calls without and during snapshots in turn, kills the node and restores its store.
pub(crate) async fn measure(rounds: usize) -> anyhow::Result<Figures> {
    let archive = tempfile::tempdir()?;
    let target = format!("file://{}", archive.path().display());
    let set = vec![format!("backup.target={target}"), "backup.drill_hours=0".into()];
    let mut world = Box::pin(World::with(HostOptions { set, ..Default::default() })).await?;
    let runtime = world.runtime()?.concurrency(4_096);
    let _worker = Worker::start(runtime.tool("echo", async |_, args| Ok(args))).await?;
    let session = world.session().await?;
    // Large results, so that a snapshot takes seconds.
    for _ in 0..300 {
        session.call("echo", text(64_000)).await?.into_content()?;
    }
    let first = until("the store can be restored", async || {
        let status = status(&world.administrator).await?;
        ensure!(status.restorable_to_ms > 0, "{status:?}");
        Ok(status.restorable_to_ms)
    });
    let mut watch = Watch { end_ms: first.await?, administrator: world.host.administrator()?, rpo_ms: 0 };

    // What the filling left to ship and to seal belongs to no round.
    watch.during(QUIET).await?;
    say(&format!("a call every {PACE:?}:"));
    let mut p95_us = Vec::new();
    for _ in 0..rounds {
        p95_us.push(Box::pin(round(&session, &mut watch)).await?);
    }
    // After the rounds: with what it writes, each of their snapshots would take half a minute.
    let args = text(245);
    let full = load::run(std::slice::from_ref(&session), "echo", &args, 64, FULL_LOAD);
    let (seen, _) = tokio::try_join!(full, watch.during(FULL_LOAD))?;
    ensure!(seen.failed == 0, "{} calls failed: {:?}", seen.failed, seen.why);
    say(&format!("{} calls in {:.1?}, 64 in flight", seen.latencies.len(), seen.took));
    // Until the last of it is shipped.
    watch.during(QUIET).await?;
    let mut ratios: Vec<_> = p95_us.iter().map(|&(without, during)| during as f64 / without as f64).collect();
    ratios.sort_by(f64::total_cmp);
    let (p95_ratio, rpo_ms) = (ratios[rounds / 2], watch.rpo_ms);
    say(&format!(
        "p95 during a snapshot: {p95_ratio:.2} times (goal: below 1.10), the median of {ratios:.2?}"
    ));
    say(&format!("RPO: at most {rpo_ms} ms (goal: below 15,000)"));

    world.host.process().kill().await?;
    let mut restore = world.host.command();
    restore.env("AESP_BACKUP__TARGET", &target).args(["restore", "--at", "latest", "--into"]);
    restore.arg(world.host.folder().join("restored"));
    let restored = json_of(restore).await?;
    let [rows, bytes, events, ms, rate] =
        ["rows", "bytes", "events_verified", "took_ms", "bytes_per_second"].map(|name| &restored[name]);
    say(&format!("restore: {rows} rows, {bytes} bytes, {events} events verified in {ms} ms: {rate} bytes/s"));
    Ok(Figures { rpo_ms, p95_us, p95_ratio, restored })
}
