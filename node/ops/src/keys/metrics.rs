use aesp_metrics::Register;
use aesp_storage::KeyHealth;
use prometheus::{Gauge, IntCounter, IntGauge, Registry};

/// What is shown of the keys of this node.
#[derive(Clone)]
pub struct Metrics {
    provider: aesp_keys::Metrics,
    up: IntGauge,
    cached: IntGauge,
    oldest: Gauge,
    rotating: IntGauge,
    resealed: IntCounter,
    rewrapped: IntCounter,
}

impl Metrics {
    /// Creates the metrics and registers them.
    pub fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            provider: aesp_keys::Metrics::register(registry)?,
            up: registry
                .gauge("aesp_keys_provider_up", "Whether the key provider answered the last request.")?,
            cached: registry.gauge("aesp_keys_cached_tenants", "Tenants whose keys are in memory.")?,
            oldest: registry.float_gauge(
                "aesp_keys_cache_oldest_seconds",
                "The age of the oldest keys in memory; they are dropped at the configured lifetime.",
            )?,
            rotating: registry.gauge(
                "aesp_keys_rotating_tenants",
                "Tenants of this node whose old rows are being sealed under a new data key.",
            )?,
            resealed: registry.counter(
                "aesp_keys_resealed_rows_total",
                "Rows that this node sealed under a new data key.",
            )?,
            rewrapped: registry.counter(
                "aesp_keys_rewrapped_tenants_total",
                "Tenants whose keys this node wrapped under a new master key.",
            )?,
        })
    }

    /// Returns the counters of the provider itself.
    pub fn provider(&self) -> aesp_keys::Metrics {
        self.provider.clone()
    }

    pub(super) fn show(&self, health: &KeyHealth) {
        self.up.set(health.trouble.is_none().into());
        self.cached.set(i64::try_from(health.cached).unwrap_or(i64::MAX));
        self.oldest.set(health.oldest.as_secs_f64());
    }

    pub(super) fn rotating(&self, tenants: usize) {
        self.rotating.set(i64::try_from(tenants).unwrap_or(i64::MAX));
    }

    pub(super) fn resealed(&self, rows: u64) {
        self.resealed.inc_by(rows);
    }

    pub(super) fn rewrapped(&self, tenants: u64) {
        self.rewrapped.inc_by(tenants);
    }
}
