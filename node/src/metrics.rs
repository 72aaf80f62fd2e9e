//! The metrics of the process, its async runtime and its store. They are read when they are scraped.

use std::{fs, os::unix::fs::MetadataExt};

use aesp_metrics::Register;
use aesp_node_config::{Config, Engine};
use prometheus::{
    Counter, Opts, PullingGauge, Registry,
    core::{Collector, Desc},
    process_collector::ProcessCollector,
    proto::MetricFamily,
};
use tokio::runtime::{Handle, RuntimeMetrics};

pub(crate) fn register(registry: &Registry, config: &Config) -> prometheus::Result<()> {
    let build = registry.gauge_vec("aesp_build_info", "The running build.", &["version"])?;
    build.with_label_values(&[env!("CARGO_PKG_VERSION")]).set(1);
    registry.register(Box::new(ProcessCollector::for_self()))?;

    let runtime = Handle::current().metrics();
    let of_runtime = |name, help, read: fn(&RuntimeMetrics) -> usize| {
        let runtime = runtime.clone();
        gauge(registry, name, help, move || read(&runtime) as u64)
    };
    of_runtime("aesp_tokio_workers", "Threads that run tasks.", RuntimeMetrics::num_workers)?;
    of_runtime("aesp_tokio_tasks", "Tasks that are alive.", RuntimeMetrics::num_alive_tasks)?;
    of_runtime("aesp_tokio_queued_tasks", "Tasks in the global queue.", RuntimeMetrics::global_queue_depth)?;
    let about = Opts::new("aesp_tokio_busy_seconds_total", "Time that the threads spent on tasks.");
    registry.register(Box::new(BusyTime {
        described: Counter::with_opts(about.clone())?,
        about,
        runtime,
    }))?;

    let Some(Engine::Lmdb(folder)) = config.store.engine() else { return Ok(()) };
    let file = folder.join("data.mdb");
    let map_bytes = u64::from(config.store.map_size_gib) << 30;
    let size = move || fs::metadata(&file).map_or(0, |file| file.blocks() * 512);
    gauge(registry, "aesp_store_size_bytes", "Size of the store's file.", size.clone())?;
    gauge(registry, "aesp_store_limit_bytes", "The size that the store can reach.", move || {
        let free = rustix::fs::statvfs(&folder).map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize));
        free.map_or(map_bytes, |free| map_bytes.min(size().saturating_add(free)))
    })
}

fn gauge(
    registry: &Registry,
    name: &str,
    help: &str,
    read: impl Fn() -> u64 + Send + Sync + 'static,
) -> prometheus::Result<()> {
    registry.register(Box::new(PullingGauge::new(name, help, Box::new(move || read() as f64))?))
}

struct BusyTime {
    described: Counter,
    about: Opts,
    runtime: RuntimeMetrics,
}

impl Collector for BusyTime {
    fn desc(&self) -> Vec<&Desc> {
        self.described.desc()
    }

    fn collect(&self) -> Vec<MetricFamily> {
        let Ok(busy) = Counter::with_opts(self.about.clone()) else { return Vec::new() };
        for worker in 0..self.runtime.num_workers() {
            busy.inc_by(self.runtime.worker_total_busy_duration(worker).as_secs_f64());
        }
        busy.collect()
    }
}
