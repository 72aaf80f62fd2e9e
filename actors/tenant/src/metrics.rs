use aesp_metrics::Register;
use prometheus::{Histogram, IntCounter, IntCounterVec, IntGauge, Registry};

const WAIT_SECONDS: [f64; 8] = [0.0002, 0.001, 0.005, 0.02, 0.1, 0.5, 1.0, 2.0];

/// What the gates and allocators count. No label names a tenant.
#[derive(Clone, Debug)]
pub struct Metrics {
    /// By `limit`: `calls`, `rate`, `sessions`, `runtimes`.
    pub(crate) refused: IntCounterVec,
    pub(crate) tenants: IntGauge,
    pub(crate) allocators: IntGauge,
    /// By `outcome`: `granted`, `at_limit`, `unknown`.
    pub(crate) waits: IntCounterVec,
    pub(crate) wait_seconds: Histogram,
    pub(crate) written: IntCounter,
    pub(crate) counted: IntCounter,
}

impl Metrics {
    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn new(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            refused: registry.counter_vec(
                "aesp_tenant_refusals_total",
                "Admissions refused by a tenant's quota.",
                &["limit"],
            )?,
            tenants: registry.gauge("aesp_tenant_gates", "Tenants that this node may use credits of.")?,
            allocators: registry.gauge("aesp_tenant_homes", "Tenants whose credits this node hands out.")?,
            waits: registry.counter_vec(
                "aesp_tenant_credit_waits_total",
                "Admissions that had to ask for credits.",
                &["outcome"],
            )?,
            wait_seconds: registry.histogram(
                "aesp_tenant_credit_wait_seconds",
                "Time waited for credits.",
                &WAIT_SECONDS,
            )?,
            written: registry.counter(
                "aesp_tenant_credit_writes_total",
                "Commits of the per-node ceilings on a tenant's credits.",
            )?,
            counted: registry
                .counter("aesp_tenant_session_counts_total", "Counts of a tenant's sessions.")?,
        })
    }
}
