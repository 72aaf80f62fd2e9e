use aesp_metrics::Register;
use prometheus::{Error, GaugeVec, HistogramVec, IntCounterVec, IntGaugeVec, Registry, exponential_buckets};

/// What sinks count, by `sink`: their names are the operator's and few. The gauges describe this node's part of a sink.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) lag_seconds: GaugeVec,
    pub(crate) pending: IntGaugeVec,
    pub(crate) blocked: IntGaugeVec,
    pub(crate) delivered: IntCounterVec,
    pub(crate) dead_letters: IntCounterVec,
    /// By `sink` and `cause`.
    pub(crate) failures: IntCounterVec,
    pub(crate) delivery_seconds: HistogramVec,
}

impl Metrics {
    /// Registers the metrics.
    ///
    /// # Errors
    /// If the registry has some of these names already.
    pub fn register(registry: &Registry) -> Result<Self, Error> {
        Ok(Self {
            lag_seconds: registry.float_gauge_vec(
                "aesp_audit_sink_lag_seconds",
                "How long the oldest pending event has waited for the sink.",
                &["sink"],
            )?,
            pending: registry.gauge_vec(
                "aesp_audit_sink_pending_events",
                "Buffered events that the sink has not accepted, excluding those not yet read from the log.",
                &["sink"],
            )?,
            blocked: registry.gauge_vec(
                "aesp_audit_sink_blocked",
                "1 while the sink accepts no events.",
                &["sink"],
            )?,
            delivered: registry.counter_vec(
                "aesp_audit_sink_delivered_events_total",
                "Events that the sink has confirmed.",
                &["sink"],
            )?,
            dead_letters: registry.counter_vec(
                "aesp_audit_sink_dead_letters_total",
                "Events that the sink rejected permanently.",
                &["sink"],
            )?,
            failures: registry.counter_vec(
                "aesp_audit_sink_failures_total",
                "Failed batch deliveries, by cause.",
                &["sink", "cause"],
            )?,
            delivery_seconds: registry.histogram_vec(
                "aesp_audit_sink_delivery_seconds",
                "Time from sending a batch to the sink's response.",
                &["sink"],
                &exponential_buckets(0.001, 4.0, 9)?,
            )?,
        })
    }
}

impl Default for Metrics {
    /// Returns metrics that nobody collects.
    fn default() -> Self {
        Self::register(&Registry::new()).expect("names and buckets are constants")
    }
}
