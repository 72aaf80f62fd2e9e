use std::sync::Arc;

use aesp_metrics::Register;
use prometheus::{Histogram, IntCounter, IntCounterVec, IntGauge, Registry, exponential_buckets};

use crate::Error;

/// The audit writer's metrics. A unit is one change with its events, which commits or fails as a whole.
///
/// Has no label for tenants: they are unbounded.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) events: IntCounter,
    pub(crate) commits: IntCounter,
    pub(crate) commit_units: Histogram,
    pub(crate) commit_seconds: Histogram,
    pub(crate) commit_failures: IntCounter,
    pub(crate) queue_depth: IntGauge,
    pub(crate) failed_units: IntCounter,
    /// By `reason`: `overloaded`, `parked`, `stopped`.
    pub(crate) refused_units: IntCounterVec,
    pub(crate) refused_unauthenticated: IntCounter,
    pub(crate) writers: IntCounter,
}

impl Metrics {
    /// Registers the metrics.
    ///
    /// # Errors
    /// [`Error::Metrics`] if the registry has some of these names already.
    pub fn register(registry: &Registry) -> Result<Self, Error> {
        Self::declare(registry).map_err(|error| Error::Metrics(Arc::new(error)))
    }

    fn declare(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            events: registry.counter("aesp_audit_events_total", "Events written durably.")?,
            commits: registry.counter("aesp_audit_commits_total", "Commits of the audit writer.")?,
            commit_units: registry.histogram(
                "aesp_audit_commit_units",
                "Units in one commit of the audit writer.",
                &exponential_buckets(1.0, 4.0, 7)?,
            )?,
            commit_seconds: registry.histogram(
                "aesp_audit_commit_seconds",
                "Time of one commit of the audit writer.",
                &exponential_buckets(0.000_5, 2.0, 14)?,
            )?,
            commit_failures: registry
                .counter("aesp_audit_commit_failures_total", "Commits that failed with all their units.")?,
            queue_depth: registry.gauge("aesp_audit_queue_units", "Units that wait for the audit writer.")?,
            failed_units: registry
                .counter("aesp_audit_failed_units_total", "Units that failed individually.")?,
            refused_units: registry.counter_vec(
                "aesp_audit_refused_units_total",
                "Units that the audit writer rejected.",
                &["reason"],
            )?,
            refused_unauthenticated: registry.counter(
                "aesp_audit_refused_strangers_total",
                "Refusals before authentication, which are written aggregated.",
            )?,
            writers: registry
                .counter("aesp_audit_writers_total", "Audit chains that this process restarted.")?,
        })
    }
}

impl Default for Metrics {
    /// Returns metrics that nobody collects.
    fn default() -> Self {
        Self::register(&Registry::new()).expect("names and buckets are constants")
    }
}
