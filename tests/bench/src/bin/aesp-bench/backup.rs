//! Backups of a node with the default settings, to a folder on the store's disk, while it answers calls.

use std::time::Duration;

use aesp_proto::{Clock, SystemClock};
use aesp_sdk::{Client, Session, v1};
use aesp_tests::{DEADLINE, FdbCluster, HostOptions, Worker, World};
use anyhow::ensure;
use hdrhistogram::Histogram;
use serde::Serialize;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::{
    task::JoinSet,
    time::{Instant, interval, sleep, timeout},
};

use crate::{load, report::say};

/// As long as a segment, so that each window has one shipping in it.
const WINDOW: Duration = Duration::from_secs(5);
const FULL_LOAD: Duration = Duration::from_secs(11);
const LOOK: Duration = Duration::from_millis(100);

/// What backups cost and reach.
#[derive(Debug, Serialize)]
pub(crate) struct Figures {
    /// The greatest age of the archive's end, under full load and in all rounds.
    rpo_ms: i64,
    /// Of each round's windows, one after the other: two without a snapshot, one with.
    p95_us: Vec<[u64; 3]>,
    /// The median of the third by the second.
    p95_ratio: f64,
    /// The median of the second by the first: what noise and the store's growth do alone.
    control_ratio: f64,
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

/// Makes calls at a steady pace until `end`. They don't wait for each other: callers that did would hide a node that stands still.
async fn p95_us<T>(
    session: &Session,
    pace: Duration,
    end: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<u64> {
    let mut end = Box::pin(end);
    let mut ticks = interval(pace);
    let mut calls = JoinSet::new();
    loop {
        let session = session.clone();
        let sent = Instant::now();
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
    Ok(took.value_at_quantile(0.95))
}

/// A node with a filled store that is backed up.
struct Stage {
    session: Session,
    watch: Watch,
    pace: Duration,
    _worker: Worker,
    world: World,
    cluster: Option<FdbCluster>,
    _archive: TempDir,
}

impl Stage {
    async fn start(fdb: bool) -> anyhow::Result<Self> {
        let archive = tempfile::tempdir()?;
        let mut init =
            vec![format!("backup.target=file://{}", archive.path().display()), "backup.drill_hours=0".into()];
        let cluster = if fdb { Some(FdbCluster::single().await?) } else { None };
        if let Some(cluster) = &cluster {
            init.push(format!("store.path=fdb:{}", cluster.file().display()));
            init.push(format!("backup.fdb.programs={}", cluster.programs().display()));
            init.push(format!("backup.fdb.agent={}", cluster.programs().join("backup_agent").display()));
            init.extend(FdbCluster::library().map(|path| format!("store.fdb.library={}", path.display())));
        }
        let world = Box::pin(World::with(HostOptions { init, ..Default::default() })).await?;
        let runtime = world.runtime()?.concurrency(4_096);
        let worker = Worker::start(runtime.tool("echo", async |_, args| Ok(args))).await?;
        let session = world.session().await?;
        // Large results, so that a snapshot outlasts a window.
        for _ in 0..300 {
            session.call("echo", text(64_000)).await?.into_content()?;
        }
        // What the filling left to ship belongs to no window; calls warm up meanwhile.
        let filled = SystemClock.now().0;
        let mut watch = Watch { end_ms: filled, administrator: world.host.administrator()?, rpo_ms: 0 };
        let shipped =
            watch.until(|status| status.restorable_to_ms >= filled && !status.last_snapshot.is_empty());
        // FoundationDB's server and agent share the processors with the node.
        let pace = Duration::from_millis(if fdb { 10 } else { 2 });
        p95_us(&session, pace, shipped).await?;
        watch.rpo_ms = 0;
        Ok(Self { session, watch, pace, _worker: worker, world, cluster, _archive: archive })
    }

    async fn round(&mut self) -> anyhow::Result<[u64; 3]> {
        let session = &self.session;
        let pace = self.pace;
        let watch = &mut self.watch;
        let control = p95_us(session, pace, watch.during(WINDOW)).await?;
        let without = p95_us(session, pace, watch.during(WINDOW)).await?;
        let last = status(&watch.administrator).await?.last_snapshot;
        watch.administrator.backup().start_backup(v1::StartBackupRequest {}).await?;
        p95_us(session, pace, watch.until(|status| status.snapshot_running)).await?;
        let begun = Instant::now();
        let during = if self.cluster.is_some() {
            // Its snapshots are spread over a day, so that nothing is copied in a window. This one has the whole day's copying in it.
            p95_us(session, pace, watch.until(|status| status.last_snapshot != last)).await?
        } else {
            let over = watch.until(|status| begun.elapsed() >= WINDOW || status.last_snapshot != last);
            p95_us(session, pace, over).await?
        };
        say(&format!(
            "  p95 {control} and {without} µs, then {during} µs in {:.1?} with a snapshot",
            begun.elapsed()
        ));
        Ok([control, without, during])
    }

    /// Calls as fast as the node answers, and waits until the last of it is shipped.
    async fn full_load(&mut self) -> anyhow::Result<()> {
        let args = text(245);
        let full = load::run(std::slice::from_ref(&self.session), "echo", &args, 64, FULL_LOAD);
        let (seen, _) = tokio::try_join!(full, self.watch.during(FULL_LOAD))?;
        ensure!(seen.failed == 0, "{} calls failed: {:?}", seen.failed, seen.why);
        say(&format!("{} calls in {:.1?}, 64 in flight", seen.latencies.len(), seen.took));
        let ended = SystemClock.now().0;
        self.watch.until(|status| status.restorable_to_ms >= ended).await.map(drop)
    }

    async fn restore(&mut self) -> anyhow::Result<Value> {
        self.world.host.process().kill().await?;
        let mut restore = self.world.host.command();
        restore.args(["restore", "--at", "latest"]).kill_on_drop(true);
        if self.cluster.is_some() {
            restore.args(["--prefix", "restored"]);
        } else {
            restore.arg("--into").arg(self.world.host.folder().join("restored"));
        }
        let output = timeout(3 * DEADLINE, restore.output()).await??;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(serde_json::from_slice(&output.stdout)?)
    }
}

/// Shows the ratios of a window to the one before it, and returns their median.
fn ratio(what: &str, rounds: &[[u64; 3]], window: usize) -> f64 {
    let mut ratios: Vec<f64> = rounds.iter().map(|p95| p95[window] as f64 / p95[window - 1] as f64).collect();
    ratios.sort_by(f64::total_cmp);
    let median = f64::midpoint(ratios[(ratios.len() - 1) / 2], ratios[ratios.len() / 2]);
    say(&format!("{what}: {median:.2} times, the median of {ratios:.2?}"));
    median
}

/// Measures calls without and with snapshots in turn, then the RPO under full load, kills the node and restores its store.
pub(crate) async fn measure(fdb: bool, quick: bool) -> anyhow::Result<Figures> {
    // No round begins later, so that all ends within three minutes.
    let last_round = Instant::now() + Duration::from_secs(if fdb { 90 } else { 125 });
    let mut stage = Box::pin(Stage::start(fdb)).await?;
    say(&format!("{}, a call every {:?}:", if fdb { "FoundationDB" } else { "lmdb" }, stage.pace));
    let mut p95_us = vec![Box::pin(stage.round()).await?];
    while !quick && Instant::now() < last_round {
        if !fdb {
            // All rounds have a store of the same size, and none waits for the end of a snapshot.
            let rpo_ms = stage.watch.rpo_ms;
            stage.world.host.process().kill().await?;
            drop(stage);
            stage = Box::pin(Stage::start(fdb)).await?;
            stage.watch.rpo_ms = rpo_ms;
        }
        p95_us.push(Box::pin(stage.round()).await?);
    }
    let p95_ratio = ratio("p95 with a snapshot (goal: below 1.10)", &p95_us, 2);
    let control_ratio = ratio("p95 without one, which is the noise", &p95_us, 1);
    Box::pin(stage.full_load()).await?;
    let rpo_ms = stage.watch.rpo_ms;
    say(&format!("RPO: at most {rpo_ms} ms (goal: below 15,000)"));
    let restored = stage.restore().await?;
    let [rows, bytes, events, ms, rate] =
        ["rows", "bytes", "events_verified", "took_ms", "bytes_per_second"].map(|name| &restored[name]);
    say(&format!("restore: {rows} rows, {bytes} bytes, {events} events verified in {ms} ms: {rate} bytes/s"));
    Ok(Figures { rpo_ms, p95_us, p95_ratio, control_ratio, restored })
}
