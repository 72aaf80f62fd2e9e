use prometheus::{
    Error, Histogram, HistogramOpts, IntCounter, IntCounterVec, IntGauge, Opts, Registry, core::Collector,
};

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
        let seconds = HistogramOpts::new(
            "aesp_directory_login_seconds",
            "Time that directories took for a login, excluding the Host's own time.",
        );
        let metrics = Self {
            logins: IntCounterVec::new(
                Opts::new(
                    "aesp_directory_logins_total",
                    "Logins by name and password at directories, by outcome.",
                ),
                &["outcome"],
            )?,
            login_seconds: Histogram::with_opts(
                seconds.buckets(prometheus::exponential_buckets(0.001, 4.0, 8)?),
            )?,
            followed: IntGauge::new(
                "aesp_directories_followed",
                "Directories whose changes this node follows.",
            )?,
            entries: IntCounter::new(
                "aesp_directory_entries_total",
                "Users and groups that directories reported as new, changed or removed.",
            )?,
            people: IntCounter::new(
                "aesp_directory_people_changed_total",
                "Principals updated because of a change in their directory.",
            )?,
        };
        let all: [Box<dyn Collector>; 5] = [
            Box::new(metrics.logins.clone()),
            Box::new(metrics.login_seconds.clone()),
            Box::new(metrics.followed.clone()),
            Box::new(metrics.entries.clone()),
            Box::new(metrics.people.clone()),
        ];
        for metric in all {
            registry.register(metric)?;
        }
        Ok(metrics)
    }
}
