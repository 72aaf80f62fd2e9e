use aesp_metrics::Register;
use prometheus::{Histogram, IntCounter, IntGauge, Registry};

const SECONDS: [f64; 11] = [0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0];

/// What the index counts. No label names a tenant.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) indexed_events: IntCounter,
    pub(crate) repaired_segments: IntCounter,
    pub(crate) search_seconds: Histogram,
    pub(crate) statistics_seconds: Histogram,
    /// Streams of events that are open at this node; counted by who serves them.
    pub followers: IntGauge,
}

impl Metrics {
    /// Creates metrics that nobody collects.
    ///
    /// # Errors
    /// Never: their names are valid.
    pub fn unregistered() -> Result<Self, prometheus::Error> {
        Self::new(&Registry::new())
    }

    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn new(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            indexed_events: registry.counter("aesp_search_indexed_events_total", "Events indexed.")?,
            repaired_segments: registry.counter(
                "aesp_search_repaired_segments_total",
                "Segments of an audit index that were damaged and rebuilt.",
            )?,
            search_seconds: registry.histogram(
                "aesp_search_page_seconds",
                "Time for one page of events.",
                &SECONDS,
            )?,
            statistics_seconds: registry.histogram(
                "aesp_search_statistics_seconds",
                "Time for one count of events.",
                &SECONDS,
            )?,
            followers: registry.gauge("aesp_search_followers", "Streams of audit events that are open.")?,
        })
    }
}
