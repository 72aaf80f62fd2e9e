use aesp_metrics::Register;
use prometheus::{GaugeVec, IntCounterVec, IntGaugeVec, Registry};

/// What the followers of the audit logs count, by `follower`. No label names a tenant.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) lag_seconds: GaugeVec,
    pub(crate) waiting: IntGaugeVec,
    pub(crate) steps: IntCounterVec,
    pub(crate) failures: IntCounterVec,
}

impl Metrics {
    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            lag_seconds: registry.float_gauge_vec(
                "aesp_follow_lag_seconds",
                "Age of the oldest event of this node's tenants that the follower has not processed.",
                &["follower"],
            )?,
            waiting: registry.gauge_vec(
                "aesp_follow_waiting_tenants",
                "Tenants with unprocessed events.",
                &["follower"],
            )?,
            steps: registry.counter_vec(
                "aesp_follow_steps_total",
                "Steps of the follower, over all tenants.",
                &["follower"],
            )?,
            failures: registry.counter_vec(
                "aesp_follow_failures_total",
                "Failed steps; each is retried.",
                &["follower"],
            )?,
        })
    }
}
