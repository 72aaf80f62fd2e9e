use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use aesp_proto::{Clock, Timestamp, v1};
use prometheus::{
    GaugeVec, IntCounter, IntCounterVec, Opts,
    core::{Collector, Desc},
    proto::MetricFamily,
};
use tokio::{sync::Notify, time::Instant};

use super::Schedule;

/// How a job does on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JobStatus {
    /// Its name.
    pub name: &'static str,
    /// When a run last succeeded.
    pub last_success: Option<Timestamp>,
    /// Failed runs and crashes since the node started.
    pub failures: u64,
    /// For how long a successful run is overdue.
    pub lag: Duration,
    /// Why the last run failed, if it did.
    pub error: Option<String>,
    /// When it did.
    pub failed_at: Option<Timestamp>,
}

impl From<JobStatus> for v1::JobStatus {
    fn from(status: JobStatus) -> Self {
        Self {
            name: status.name.to_owned(),
            last_success_at_ms: status.last_success.unwrap_or_default().0,
            failures: status.failures,
            lag_ms: u64::try_from(status.lag.as_millis()).unwrap_or(u64::MAX),
            error: status.error.unwrap_or_default(),
            failed_at_ms: status.failed_at.unwrap_or_default().0,
        }
    }
}

/// The status of all jobs. Gauges are computed when they are scraped, so a job that hangs shows its lag.
#[derive(Clone)]
pub(super) struct Board {
    entries: Arc<Mutex<Vec<Arc<Entry>>>>,
    clock: Arc<dyn Clock>,
    last_success: GaugeVec,
    lag: GaugeVec,
    failures: IntCounterVec,
}

/// One job on the board.
pub(super) struct Entry {
    pub(super) schedule: Schedule,
    pub(super) wake: Notify,
    clock: Arc<dyn Clock>,
    /// Shared by the jobs of one name.
    failures: IntCounter,
    last: Mutex<Last>,
}

struct Last {
    success: Option<Timestamp>,
    /// The last success, or else the start.
    since: Instant,
    error: Option<String>,
    failed_at: Option<Timestamp>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Entry {
    pub(super) fn succeeded(&self) {
        *lock(&self.last) =
            Last { success: Some(self.clock.now()), since: Instant::now(), error: None, failed_at: None };
    }

    pub(super) fn failed(&self, error: String) {
        self.failures.inc();
        let mut last = lock(&self.last);
        last.error = Some(error);
        last.failed_at = Some(self.clock.now());
    }

    fn status(&self) -> JobStatus {
        let last = lock(&self.last);
        JobStatus {
            name: self.schedule.name,
            last_success: last.success,
            failures: self.failures.get(),
            lag: last.since.elapsed().saturating_sub(self.schedule.period),
            error: last.error.clone(),
            failed_at: last.failed_at,
        }
    }
}

impl Board {
    pub(super) fn new(clock: Arc<dyn Clock>) -> Result<Self, prometheus::Error> {
        // Not `job`: Prometheus gives that label to the scrape target.
        let gauge = |name: &str, help: &str| GaugeVec::new(Opts::new(name, help), &["name"]);
        let failures = Opts::new("aesp_job_failures_total", "Failed runs and crashes of a background job.");
        Ok(Self {
            entries: Arc::default(),
            clock,
            last_success: gauge(
                "aesp_job_last_success_timestamp_seconds",
                "When a background job last succeeded; 0 before its first success.",
            )?,
            lag: gauge(
                "aesp_job_lag_seconds",
                "For how long a successful run of a background job is overdue.",
            )?,
            failures: IntCounterVec::new(failures, &["name"])?,
        })
    }

    pub(super) fn add(&self, schedule: Schedule) -> Arc<Entry> {
        let entry = Arc::new(Entry {
            schedule,
            wake: Notify::new(),
            clock: Arc::clone(&self.clock),
            failures: self.failures.with_label_values(&[schedule.name]),
            last: Mutex::new(Last { success: None, since: Instant::now(), error: None, failed_at: None }),
        });
        lock(&self.entries).push(Arc::clone(&entry));
        entry
    }

    pub(super) fn wake(&self, name: &str) {
        for entry in lock(&self.entries).iter().filter(|entry| entry.schedule.name == name) {
            entry.wake.notify_one();
        }
    }

    pub(super) fn status(&self) -> Vec<JobStatus> {
        let mut by_name = BTreeMap::new();
        for one in lock(&self.entries).iter().map(|entry| entry.status()) {
            let worst = by_name.entry(one.name).or_insert_with(|| one.clone());
            worst.last_success = worst.last_success.min(one.last_success);
            worst.lag = worst.lag.max(one.lag);
            worst.error = worst.error.take().or(one.error);
            worst.failed_at = worst.failed_at.or(one.failed_at);
        }
        by_name.into_values().collect()
    }
}

impl Collector for Board {
    fn desc(&self) -> Vec<&Desc> {
        [self.last_success.desc(), self.lag.desc(), self.failures.desc()].concat()
    }

    fn collect(&self) -> Vec<MetricFamily> {
        for job in self.status() {
            let seconds = job.last_success.unwrap_or_default().0 as f64 / 1_000.0;
            self.last_success.with_label_values(&[job.name]).set(seconds);
            self.lag.with_label_values(&[job.name]).set(job.lag.as_secs_f64());
        }
        [self.last_success.collect(), self.lag.collect(), self.failures.collect()].concat()
    }
}
