use aesp_metrics::Register;
use prometheus::{GaugeVec, IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Registry};

/// What is counted about witnesses and anchors. A witness is named as in the configuration: there are few.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) leaves: IntCounter,
    pub(crate) size: IntGauge,
    pub(crate) damaged: IntCounter,
    pub(crate) cosigned: IntCounterVec,
    pub(crate) failures: IntCounterVec,
    pub(crate) refused: IntCounterVec,
    pub(crate) contradicts: IntGaugeVec,
    pub(crate) lag: GaugeVec,
    pub(crate) quorum: IntGauge,
    pub(crate) anchored: IntCounter,
    pub(crate) anchor_failures: IntCounter,
    pub(crate) anchored_size: IntGauge,
}

impl Metrics {
    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            leaves: registry.counter(
                "aesp_platform_log_leaves_total",
                "Heads of logs that this node appended to the platform log.",
            )?,
            size: registry.gauge(
                "aesp_platform_log_size",
                "Leaves of the platform log, on its owner node; 0 elsewhere.",
            )?,
            damaged: registry.counter(
                "aesp_platform_log_damaged_total",
                "Steps that signed nothing because the stored platform log differed from what was signed.",
            )?,
            cosigned: registry.counter_vec(
                "aesp_witness_cosigned_total",
                "Checkpoints that the witness cosigned.",
                &["witness"],
            )?,
            failures: registry.counter_vec(
                "aesp_witness_failures_total",
                "Requests to the witness that got no usable response.",
                &["witness", "cause"],
            )?,
            refused: registry.counter_vec(
                "aesp_witness_refused_total",
                "Responses of the witness that were not trusted.",
                &["witness", "reason"],
            )?,
            contradicts: registry.gauge_vec(
                "aesp_witness_contradicts",
                "1 while the witness is sent nothing because it reports a conflicting history.",
                &["witness"],
            )?,
            lag: registry.float_gauge_vec(
                "aesp_witness_lag_seconds",
                "How long there has been a checkpoint that the witness has not cosigned, on the owner node.",
                &["witness"],
            )?,
            quorum: registry.gauge(
                "aesp_witness_quorum_missing",
                "Witnesses that are missing from the quorum, on the owner node; 0 elsewhere.",
            )?,
            anchored: registry.counter("aesp_anchors_total", "Checkpoints that this node anchored.")?,
            anchor_failures: registry
                .counter("aesp_anchor_failures_total", "Attempts to anchor that failed.")?,
            anchored_size: registry
                .gauge("aesp_anchored_size", "Leaves of the last anchored checkpoint, on the owner node.")?,
        })
    }

    /// Shows nothing of the log on a node that does not own it.
    pub(crate) fn step_down(&self) {
        self.size.set(0);
        self.quorum.set(0);
        self.anchored_size.set(0);
        self.lag.reset();
        self.contradicts.reset();
    }
}
