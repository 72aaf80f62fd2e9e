use aesp_metrics::Register;
use prometheus::{Histogram, IntCounter, Registry, exponential_buckets};

/// What the sealer counts. No label names a tenant.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) leaves: IntCounter,
    pub(crate) checkpoints: IntCounter,
    pub(crate) seconds: Histogram,
    pub(crate) damaged: IntCounter,
}

impl Metrics {
    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            leaves: registry
                .counter("aesp_log_sealed_events_total", "Events that this node sealed into trees.")?,
            checkpoints: registry
                .counter("aesp_log_checkpoints_total", "Checkpoints that this node signed.")?,
            seconds: registry.histogram(
                "aesp_log_seal_seconds",
                "Time of one step of the sealer.",
                &exponential_buckets(0.001, 2.0, 13)?,
            )?,
            damaged: registry.counter(
                "aesp_log_damaged_total",
                "Steps that signed nothing because a stored log differed from what was signed.",
            )?,
        })
    }
}
