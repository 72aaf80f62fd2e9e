use aesp_metrics::Register;
use prometheus::{Histogram, IntCounterVec, Registry};

const ADDED_SECONDS: [f64; 11] =
    [0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.05, 0.25, 1.0, 6.0];

/// What forwarding counts. No label names a node, a tenant or a session.
#[derive(Clone, Debug)]
pub struct Metrics {
    /// Requests of clients that another node answered, by `outcome`.
    pub(super) forwarded: IntCounterVec,
    /// Requests that were tried again, by `reason`.
    pub(super) again: IntCounterVec,
    /// What the way to the other node and back added.
    pub(super) added_seconds: Histogram,
    /// Requests of other nodes, by `outcome`.
    pub(super) served: IntCounterVec,
}

impl Metrics {
    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// When the registry has metrics of the same names.
    pub fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            forwarded: registry.counter_vec(
                "aesp_forwarded_requests_total",
                "Client requests forwarded to another node.",
                &["outcome"],
            )?,
            again: registry.counter_vec(
                "aesp_forward_retries_total",
                "Forwarded requests that were tried again.",
                &["reason"],
            )?,
            added_seconds: registry.histogram(
                "aesp_forward_added_seconds",
                "Round-trip time added to a request by forwarding.",
                &ADDED_SECONDS,
            )?,
            served: registry.counter_vec(
                "aesp_forward_served_total",
                "Requests served for other nodes.",
                &["outcome"],
            )?,
        })
    }
}
