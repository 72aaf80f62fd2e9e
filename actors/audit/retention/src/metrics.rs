use aesp_metrics::Register;
use prometheus::{IntCounter, IntCounterVec, IntGauge, Registry};

/// What is counted of retention. No label names a tenant.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) destroyed: IntCounterVec,
    pub(crate) swept: IntCounter,
    pub(crate) waiting: IntGauge,
    pub(crate) held: IntGauge,
    pub(crate) failures: IntCounter,
    pub(crate) archived: IntCounter,
}

impl Metrics {
    /// Creates metrics that nobody collects.
    ///
    /// # Errors
    /// Never: their names are valid.
    pub fn unregistered() -> Result<Self, prometheus::Error> {
        Self::register(&Registry::new())
    }

    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            destroyed: registry.counter_vec(
                "aesp_retention_destroyed_keys_total",
                "Audit keys that this node destroyed.",
                &["of"],
            )?,
            swept: registry.counter(
                "aesp_retention_erased_events_total",
                "Audit events that were found unreadable after their keys were destroyed.",
            )?,
            waiting: registry.gauge(
                "aesp_retention_sweeping_tenants",
                "Tenants of this node whose logs are being scanned for erased events.",
            )?,
            held: registry.gauge(
                "aesp_retention_holds_in_the_way",
                "Legal holds of this node's tenants that keep expired partitions.",
            )?,
            archived: registry.counter(
                "aesp_retention_archived_events_total",
                "Audit events that this node moved to the object store.",
            )?,
            failures: registry.counter(
                "aesp_retention_failures_total",
                "Failed retention runs for a tenant; each is retried.",
            )?,
        })
    }

    /// Counts keys of persons that were destroyed because somebody asked for it.
    pub fn erased(&self, keys: usize) {
        self.destroyed.with_label_values(&["subject"]).inc_by(keys as u64);
    }
}
