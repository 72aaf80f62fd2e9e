use aesp_metrics::Register;
use prometheus::{Error, Histogram, IntCounter, IntCounterVec, IntGauge, Registry, exponential_buckets};

/// What directories count at this node, all tenants together.
#[derive(Clone, Debug)]
pub struct Metrics {
    /// By `outcome`: granted, refused, busy, away.
    pub(crate) logins: IntCounterVec,
    pub(crate) login_seconds: Histogram,
    pub(crate) followed: IntGauge,
    pub(crate) entries: IntCounter,
    pub(crate) people: IntCounter,
}

impl Metrics {
    /// Registers the metrics.
    ///
    /// # Errors
    /// If the registry has some of these names already.
    pub fn register(registry: &Registry) -> Result<Self, Error> {
        Ok(Self {
            logins: registry.counter_vec(
                "aesp_directory_logins_total",
                "Logins by name and password at directories, by outcome.",
                &["outcome"],
            )?,
            login_seconds: registry.histogram(
                "aesp_directory_login_seconds",
                "Time that directories took for a login, excluding the Host's own time.",
                &exponential_buckets(0.001, 4.0, 8)?,
            )?,
            followed: registry
                .gauge("aesp_directories_followed", "Directories whose changes this node follows.")?,
            entries: registry.counter(
                "aesp_directory_entries_total",
                "Users and groups that directories reported as new, changed or removed.",
            )?,
            people: registry.counter(
                "aesp_directory_people_changed_total",
                "Principals updated because of a change in their directory.",
            )?,
        })
    }
}
