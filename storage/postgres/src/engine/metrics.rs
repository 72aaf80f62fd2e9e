use aesp_metrics::Register;
use prometheus::{Histogram, HistogramVec, IntCounter, IntCounterVec, IntGauge, Registry, core::Collector};

const SECONDS: [f64; 10] = [0.0003, 0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0];
const TRANSACTIONS: [f64; 5] = [1.0, 4.0, 16.0, 64.0, 256.0];

/// What is counted of the engine. It counts from the start, because a store may be opened before there is a registry.
pub(super) struct Metrics {
    pub(super) statement_seconds: HistogramVec,
    pub(super) batch_transactions: Histogram,
    pub(super) conflicts: IntCounter,
    pub(super) unknown_commits: IntCounter,
    pub(super) failures: IntCounterVec,
    pub(super) connections_opened: IntCounter,
    pub(super) lost_commits: IntGauge,
    pub(super) size_bytes: IntGauge,
    pub(super) live_rows: IntGauge,
    pub(super) dead_rows: IntGauge,
}

impl Metrics {
    pub(super) fn new() -> Self {
        Self::in_registry(&Registry::new()).expect("the names are valid and differ")
    }

    fn in_registry(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            statement_seconds: registry.histogram_vec(
                "aesp_postgres_statement_seconds",
                "How long PostgreSQL took to answer, by statement.",
                &["statement"],
                &SECONDS,
            )?,
            batch_transactions: registry.histogram(
                "aesp_postgres_batch_transactions",
                "Transactions that were sent in one commit statement.",
                &TRANSACTIONS,
            )?,
            conflicts: registry.counter(
                "aesp_postgres_conflicts_total",
                "Transactions whose reads had changed at the commit.",
            )?,
            unknown_commits: registry.counter(
                "aesp_postgres_unknown_commits_total",
                "Commits whose outcome had to be looked up.",
            )?,
            failures: registry.counter_vec(
                "aesp_postgres_failures_total",
                "Failed connections and statements, by reason.",
                &["reason"],
            )?,
            connections_opened: registry
                .counter("aesp_postgres_connections_opened_total", "Connections opened to PostgreSQL.")?,
            lost_commits: registry.gauge(
                "aesp_postgres_lost_commits",
                "1 if the node refuses the database for lost commits.",
            )?,
            size_bytes: registry
                .gauge("aesp_postgres_size_bytes", "Size of the store's tables and indexes.")?,
            live_rows: registry.gauge("aesp_postgres_live_rows", "Rows in the store's tables, estimated.")?,
            dead_rows: registry.gauge("aesp_postgres_dead_rows", "Rows that wait for vacuum, estimated.")?,
        })
    }

    pub(super) fn add_to(&self, registry: &Registry) -> Result<(), prometheus::Error> {
        let all: [Box<dyn Collector>; 10] = [
            Box::new(self.statement_seconds.clone()),
            Box::new(self.batch_transactions.clone()),
            Box::new(self.conflicts.clone()),
            Box::new(self.unknown_commits.clone()),
            Box::new(self.failures.clone()),
            Box::new(self.connections_opened.clone()),
            Box::new(self.lost_commits.clone()),
            Box::new(self.size_bytes.clone()),
            Box::new(self.live_rows.clone()),
            Box::new(self.dead_rows.clone()),
        ];
        all.into_iter().try_for_each(|metric| registry.register(metric))
    }
}
