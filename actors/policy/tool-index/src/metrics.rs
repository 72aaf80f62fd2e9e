use aesp_metrics::Register;
use prometheus::{DEFAULT_BUCKETS, HistogramVec, IntCounterVec, IntGauge, Registry};

/// Counts searches and requests for embeddings.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) searches: IntCounterVec,
    pub(crate) request_seconds: HistogramVec,
    pub(crate) pending: IntGauge,
}

impl Metrics {
    /// Registers the metrics.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn new(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            searches: registry.counter_vec(
                "aesp_tool_searches_total",
                "Agents' searches for tools, by how they were ranked.",
                &["ranking"],
            )?,
            request_seconds: registry.histogram_vec(
                "aesp_embedding_seconds",
                "Requests to the embeddings endpoint.",
                &["input", "answer"],
                DEFAULT_BUCKETS,
            )?,
            pending: registry.gauge("aesp_embeddings_pending", "Tools that wait for their embedding.")?,
        })
    }
}
