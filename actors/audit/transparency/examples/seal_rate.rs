//! Measures how fast a backlog is sealed on LMDB, one tenant and many, and how long events wait while a log grows steadily:
//! `cargo run --release -p aesp-transparency --example seal_rate [events]`.
#![expect(clippy::disallowed_methods, reason = "tasks end with the run")]
#![expect(clippy::print_stdout, reason = "it is a command-line program")]
#![expect(clippy::unwrap_used, reason = "a measurement stops at the first surprise")]

use std::{sync::Arc, time::Duration};

use aesp_audit::{Event, Recorder};
use aesp_cluster::{Fence, Ownership};
use aesp_follow::{Advance, Follower};
use aesp_merkle::Checkpoint;
use aesp_proto::{
    Clock, Entropy, Incarnation, SystemClock, TenantId,
    v1::{EventType, Outcome},
};
use aesp_storage::{FileKeyProvider, LmdbOptions, Store};
use aesp_transparency::{Log, Metrics, Options, Sealer};
use tokio::{
    sync::mpsc,
    task::JoinSet,
    time::{Instant, interval, sleep},
};

/// 20,000 events a second, for ten seconds.
const TICK: Duration = Duration::from_millis(10);
const TICK_EVENTS: u64 = 200;
const TICKS: u64 = 1_000;

/// The node's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[tokio::main]
async fn main() {
    let events: usize = std::env::args().nth(1).map_or(200_000, |count| count.parse().unwrap());
    for tenants in [1, 100] {
        let folder = tempfile::tempdir().unwrap();
        let key = Arc::new(FileKeyProvider::create(&folder.path().join("master.key")).unwrap());
        let options = LmdbOptions { map_size_bytes: 8 << 30, ..LmdbOptions::default() };
        let store = Store::lmdb(&folder.path().join("store"), options, key).await.unwrap();
        store.initialise().await.unwrap();
        let entropy = Entropy::from_system();
        let all: Vec<TenantId> = (0..tenants).map(|_| TenantId::random(&entropy)).collect();
        for tenant in all.clone() {
            store.run(move |tx| Box::pin(async move { tx.create_tenant_keys(tenant).await })).await.unwrap();
        }
        let clock: Arc<dyn Clock> = Arc::new(SystemClock);
        let options = aesp_audit::Options::default();
        let recorder = Recorder::start(store.clone(), Arc::clone(&clock), entropy.clone(), options);
        let (recorder, _writers) = recorder.await.unwrap();
        for number in 0..events / 500 {
            let tenant = all[number % all.len()];
            recorder.append((0..500).map(|_| event(&entropy, tenant)).collect()).await.unwrap();
        }
        let claimed = store.run(|tx| Box::pin(async move { tx.claim_shards(1).await })).await.unwrap();
        let ownership = Ownership::all(Incarnation(1), &claimed);
        let metrics = Metrics::register(&prometheus::Registry::new()).unwrap();
        let sealer =
            Sealer::new(store.clone(), recorder.clone(), clock, entropy.clone(), metrics, Options::default())
                .await
                .unwrap();
        let sealer = Arc::new(sealer);
        let start = Instant::now();
        let mut sealing = JoinSet::new();
        for &tenant in &all {
            let sealer = Arc::clone(&sealer);
            let fence = ownership.fence(tenant.as_bytes()).unwrap();
            sealing
                .spawn(async move { while sealer.advance(tenant, fence).await.unwrap() == Advance::More {} });
        }
        sealing.join_all().await;
        let taken = start.elapsed();
        println!(
            "{tenants:>3} tenants: {events} events sealed in {taken:.2?}: {:.0} events/s",
            events as f64 / taken.as_secs_f64()
        );
        if let [tenant] = all[..] {
            let fence = ownership.fence(tenant.as_bytes()).unwrap();
            keep_up(&sealer, &Log::new(store, tenant), recorder, entropy, tenant, fence).await;
        }
    }
}

/// Measures the time from when an event is due to be written to the checkpoint that covers it.
async fn keep_up(
    sealer: &Sealer,
    log: &Log,
    recorder: Recorder,
    entropy: Entropy,
    tenant: TenantId,
    fence: Fence,
) {
    let size = async || Checkpoint::glance(&log.checkpoint().await.unwrap()).unwrap().size;
    let mut written = size().await;
    let mut sealed = 0;
    let (wrote, mut ticks) = mpsc::channel(TICKS as usize);
    let writing = tokio::spawn(async move {
        let mut pace = interval(TICK);
        for _ in 0..TICKS {
            let due = pace.tick().await;
            recorder.append((0..TICK_EVENTS).map(|_| event(&entropy, tenant)).collect()).await.unwrap();
            wrote.send(due).await.unwrap();
        }
    });
    let mut lags = Vec::new();
    while let Some(due) = ticks.recv().await {
        written += TICK_EVENTS;
        while sealed < written {
            if let Advance::Later(pause) = sealer.advance(tenant, fence).await.unwrap() {
                sleep(pause).await;
            }
            sealed = size().await;
        }
        lags.push(due.elapsed());
    }
    writing.await.unwrap();
    lags.sort_unstable();
    let median = lags[lags.len() / 2];
    let longest = lags[lags.len() - 1];
    println!(
        "at 20,000 events/s: sealed after {median:.2?} in the median, {longest:.2?} at most (goal: below 2 s)"
    );
}

fn event(entropy: &Entropy, tenant: TenantId) -> Event {
    let mut event = Event::new(entropy, tenant, EventType::ToolInvocation, "tool.invoke", Outcome::Success);
    // About as long as the details of a call.
    event.details.reason = "x".repeat(300);
    event
}
