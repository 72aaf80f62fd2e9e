use aesp_metrics::Register;
use prometheus::{
    Error, GaugeVec, HistogramVec, IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Registry,
    exponential_buckets,
};

/// What alerts count. Receivers' names are the operator's and few; no label names a tenant or a rule.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) rules: IntGauge,
    pub(crate) firing: IntGaugeVec,
    pub(crate) fired: IntCounterVec,
    pub(crate) resolved: IntCounterVec,
    pub(crate) escalated: IntCounter,
    pub(crate) undeliverable: IntCounter,
    pub(crate) overflows: IntCounter,
    pub(crate) pending: IntGaugeVec,
    pub(crate) late_seconds: GaugeVec,
    /// By `receiver` and `outcome`.
    pub(crate) deliveries: IntCounterVec,
    /// By `receiver` and `cause`.
    pub(crate) failures: IntCounterVec,
    pub(crate) seconds: HistogramVec,
}

impl Metrics {
    /// Registers the metrics.
    ///
    /// # Errors
    /// If the registry has some of these names already.
    pub fn register(registry: &Registry) -> Result<Self, Error> {
        Ok(Self {
            rules: registry.gauge(
                "aesp_alert_rules",
                "Active alert rules, over the tenants that this node owns.",
            )?,
            firing: registry.gauge_vec(
                "aesp_alerts_firing",
                "Firing alerts of the tenants that this node owns.",
                &["severity"],
            )?,
            fired: registry.counter_vec("aesp_alerts_fired_total", "Alerts that began.", &["severity"])?,
            resolved: registry.counter_vec(
                "aesp_alerts_resolved_total",
                "Alerts that ended.",
                &["severity"],
            )?,
            escalated: registry.counter("aesp_alerts_escalated_total", "Escalation steps taken.")?,
            undeliverable: registry.counter(
                "aesp_alerts_undeliverable_total",
                "Alerts not delivered because the named receiver does not exist or is not available to the tenant.",
            )?,
            overflows: registry.counter(
                "aesp_alert_group_overflows_total",
                "Alerts about rules that exceeded their group limit.",
            )?,
            pending: registry.gauge_vec(
                "aesp_alert_pending_messages",
                "Alert notifications that are due.",
                &["receiver"],
            )?,
            late_seconds: registry.float_gauge_vec(
                "aesp_alert_late_seconds",
                "Delay of the oldest pending alert notification.",
                &["receiver"],
            )?,
            deliveries: registry.counter_vec(
                "aesp_alert_deliveries_total",
                "Alert notifications by outcome: delivered, failed (retried) or dead.",
                &["receiver", "outcome"],
            )?,
            failures: registry.counter_vec(
                "aesp_alert_delivery_failures_total",
                "Failed alert notifications, by cause.",
                &["receiver", "cause"],
            )?,
            seconds: registry.histogram_vec(
                "aesp_alert_delivery_seconds",
                "Time from sending an alert notification to the receiver's response.",
                &["receiver"],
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
