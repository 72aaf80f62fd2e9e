//! Measures how many events a second the writers append durably, and what a record adds to a call:
//! `cargo run --release -p aesp-audit --example append_rate [folder]`. On LMDB, and on FoundationDB too if `AESP_TEST_FDB_CLUSTER` names
//! a cluster file (and `AESP_TEST_FDB_LIBRARY` the client library, unless the system finds it).
#![expect(clippy::print_stdout, reason = "prints its measurement")]

use std::{env, path::PathBuf, sync::Arc, time::Duration};

use aesp_audit::{Details, Event, Options, Recorder};
use aesp_proto::{
    Entropy, SystemClock, TenantId,
    v1::{EventType, Outcome},
};
use aesp_storage::{FdbOptions, FileKeyProvider, Kind, LmdbOptions, Store, row_key};
use tokio::{task::JoinSet, time::Instant};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// Events of one unit at full load.
const UNIT_EVENTS: usize = 2;
const CALLERS: usize = 8_192;
const IN_FLIGHT: usize = 64;
const TIME: Duration = Duration::from_secs(5);
/// About what the leaf of a call takes.
static LEAF: [u8; 400] = [7; 400];

/// The node's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[tokio::main]
async fn main() -> Result<()> {
    let folder = tempfile::tempdir_in(env::args().nth(1).map_or_else(env::temp_dir, PathBuf::from))?;
    let key = Arc::new(FileKeyProvider::create(&folder.path().join("master.key"))?);
    let store = Store::lmdb(&folder.path().join("store"), LmdbOptions::default(), key.clone()).await?;
    measure("lmdb", &store).await?;
    let path = |name| env::var_os(name).filter(|path| !path.is_empty()).map(PathBuf::from);
    let Some(cluster_file) = path("AESP_TEST_FDB_CLUSTER") else {
        println!("SKIPPED: audit on FoundationDB; AESP_TEST_FDB_CLUSTER names no cluster file");
        return Ok(());
    };
    let library = path("AESP_TEST_FDB_LIBRARY");
    let prefix = format!("append-rate-{}", std::process::id());
    let store =
        Store::fdb(FdbOptions { cluster_file, library, prefix, ..FdbOptions::default() }, key).await?;
    let measured = measure("fdb", &store).await;
    store.run(|tx| Box::pin(async move { tx.clear_range_raw(&[0], &[u8::MAX; 501]) })).await?;
    measured
}

async fn measure(engine: &str, store: &Store) -> Result<()> {
    store.initialise().await?;
    let entropy = Entropy::from_system();
    let tenants: Vec<TenantId> = (0..1_000).map(|_| TenantId::random(&entropy)).collect();
    for &tenant in &tenants {
        store.run(move |tx| Box::pin(tx.create_tenant_keys(tenant))).await?;
    }
    let (recorder, writers) =
        Recorder::start(store.clone(), Arc::new(SystemClock), entropy.clone(), Options::default()).await?;
    let appending = |tenants: &[TenantId], events: usize| {
        let recorder = recorder.clone();
        let entropy = entropy.clone();
        let tenants = Arc::<[TenantId]>::from(tenants);
        move |number: usize| {
            let unit = (0..events).map(|_| event(&entropy, tenants[number % tenants.len()])).collect();
            let recorder = recorder.clone();
            async move { Ok(recorder.append(unit).await?) }
        }
    };

    let bare = store.clone();
    let nobody = TenantId::random(&entropy);
    let commit = repeat(IN_FLIGHT, move |number| {
        let store = bare.clone();
        let key = row_key(nobody, Kind::AUDIT_EVENT, &number.to_be_bytes());
        async move { Ok(store.run(move |tx| Box::pin(std::future::ready(tx.set_raw(&key, &LEAF)))).await?) }
    })
    .await?;
    let record = repeat(IN_FLIGHT, appending(&tenants[..1], 1)).await?;
    println!(
        "{engine}, {IN_FLIGHT} in flight: a record takes {:.2?}, a bare commit {:.2?} (medians): {:.2} times (goal: below 1.5); \
         {:.1} µs CPU a record with its commit, {:.1} a bare commit",
        record.median,
        commit.median,
        record.median.div_duration_f64(commit.median),
        record.cpu_us,
        commit.cpu_us
    );
    for count in [1, tenants.len()] {
        let units = repeat(CALLERS, appending(&tenants[..count], UNIT_EVENTS)).await?;
        println!(
            "{engine}, {count:>4} tenants: {:>8.0} events/s durable (goal on lmdb: 100,000), {:.1} µs CPU an event (goal: below 15)",
            units.rate * UNIT_EVENTS as f64,
            units.cpu_us / UNIT_EVENTS as f64
        );
    }
    writers.stop().await;
    Ok(())
}

struct Measured {
    /// A second.
    rate: f64,
    median: Duration,
    /// Of all threads, for one.
    cpu_us: f64,
}

/// Has each caller do the work again and again, each time with a number of its own.
async fn repeat<F>(callers: usize, work: impl Fn(usize) -> F + Clone + Send + 'static) -> Result<Measured>
where
    F: Future<Output = Result<()>> + Send,
{
    let start = Instant::now();
    let cpu = cpu_seconds()?;
    let mut running = JoinSet::<Result<_>>::new();
    for caller in 0..callers {
        let work = work.clone();
        running.spawn(async move {
            let mut times = Vec::new();
            while start.elapsed() < TIME {
                let began = Instant::now();
                let working = work(times.len() * callers + caller);
                working.await?;
                times.push(began.elapsed());
            }
            Ok(times)
        });
    }
    let mut times = running.join_all().await.into_iter().collect::<Result<Vec<_>>>()?.concat();
    let done = times.len() as f64;
    let rate = done / start.elapsed().as_secs_f64();
    let cpu_us = (cpu_seconds()? - cpu) * 1e6 / done;
    times.sort_unstable();
    Ok(Measured { rate, median: times[times.len() / 2], cpu_us })
}

/// Returns an event as a call leaves it.
fn event(entropy: &Entropy, tenant: TenantId) -> Event {
    let mut event = Event::new(entropy, tenant, EventType::ToolInvocation, "tool.invoke", Outcome::Success);
    event.details = Details {
        resource: "git_log@1.0.0".to_owned(),
        source_ip: "192.0.2.17".to_owned(),
        correlation_id: "0123456789abcdef".to_owned(),
        fields: [
            ("permitted_by", "role:caller"),
            ("classification", "INTERNAL"),
            ("arguments_summary", r#"{text:"*"} 256B"#),
            ("result_summary", r#"{text:"*"} 256B"#),
        ]
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .into(),
        arguments: Some(LEAF[..256].into()),
        result: Some(LEAF[..256].into()),
        ..Details::default()
    };
    event
}

/// User and system time of this process, in seconds, in ticks of 10 ms.
fn cpu_seconds() -> Result<f64> {
    let stat = std::fs::read_to_string("/proc/self/stat")?;
    let fields: Vec<&str> = stat.rsplit(')').next().unwrap_or_default().split_whitespace().collect();
    Ok((fields[11].parse::<f64>()? + fields[12].parse::<f64>()?) / 100.0)
}
