use aesp_metrics::Register;
use prometheus::{Histogram, IntCounter, IntCounterVec, IntGauge, Registry, exponential_buckets};

/// What Runtime connections count. No label names a tenant, session or Runtime.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) connections: IntGauge,
    pub(crate) outstanding: IntGauge,
    pub(crate) queued: IntGauge,
    pub(crate) queue_wait: Histogram,
    pub(crate) dispatches: IntCounter,
    pub(crate) refused: IntCounterVec,
    pub(crate) results: IntCounterVec,
    pub(crate) violations: IntCounter,
    pub(crate) remote: IntCounterVec,
    pub(crate) resyncs: IntCounter,
    pub(crate) peer_contracts: IntGauge,
}

impl Metrics {
    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn new(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            queue_wait: registry.histogram(
                "aesp_runtime_queue_wait_seconds",
                "How long calls that had to queue waited for a Runtime's credits.",
                &exponential_buckets(0.001, 4.0, 9)?,
            )?,
            connections: registry.gauge("aesp_runtime_connections", "Active Runtime connections.")?,
            outstanding: registry.gauge("aesp_runtime_outstanding_calls", "Calls running on Runtimes.")?,
            queued: registry
                .gauge("aesp_runtime_queued_calls", "Calls that wait for a Runtime's credits.")?,
            dispatches: registry.counter("aesp_runtime_dispatches_total", "Calls sent to Runtimes.")?,
            refused: registry.counter_vec(
                "aesp_runtime_refused_total",
                "Connections, tools and calls that were refused.",
                &["what"],
            )?,
            results: registry.counter_vec(
                "aesp_runtime_unexpected_results_total",
                "Results that were unexpected, duplicated or unusable.",
                &["kind"],
            )?,
            violations: registry
                .counter("aesp_runtime_violations_total", "Frames that violate the protocol.")?,
            remote: registry.counter_vec(
                "aesp_runtime_remote_dispatches_total",
                "Calls that were given to another node's Runtimes, or taken from another node.",
                &["how"],
            )?,
            resyncs: registry.counter(
                "aesp_runtime_resyncs_total",
                "Full fulfilment tables requested from peers after a missed announcement.",
            )?,
            peer_contracts: registry.gauge(
                "aesp_runtime_peer_contracts",
                "Contracts that Runtimes of other nodes fulfil, counted at each node.",
            )?,
        })
    }
}
