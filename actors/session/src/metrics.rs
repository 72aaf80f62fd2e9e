use aesp_metrics::Register;
use prometheus::{IntCounter, IntCounterVec, IntGauge, Registry};

/// What sessions count. No label names a tenant or session.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) live: IntGauge,
    pub(crate) created: IntCounter,
    /// By `reason`: `destroyed`, `expired`, `revoked`.
    pub(crate) ended: IntCounterVec,
    pub(crate) activations: IntCounter,
}

impl Metrics {
    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn new(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            live: registry.gauge("aesp_session_actors", "Sessions in memory.")?,
            created: registry.counter("aesp_session_created_total", "Sessions created.")?,
            ended: registry.counter_vec("aesp_session_ended_total", "Sessions ended.", &["reason"])?,
            activations: registry
                .counter("aesp_session_activations_total", "Sessions read back into memory.")?,
        })
    }
}
