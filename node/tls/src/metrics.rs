use aesp_metrics::Register;
use prometheus::{IntCounterVec, IntGauge, IntGaugeVec, Registry};

/// What the TLS layer counts.
#[derive(Clone)]
pub struct Metrics {
    /// Handshakes by listener and outcome (`accepted`, or the reason of the refusal).
    pub(super) handshakes: IntCounterVec,
    /// Open connections by listener.
    pub(super) connections: IntGaugeVec,
    /// Connections that were closed because of their certificate, by reason.
    pub(super) closed: IntCounterVec,
    /// Reloads of certificates and revocation lists by outcome.
    pub(super) reloads: IntCounterVec,
    /// When the node's certificate ends, in seconds since the epoch.
    pub(super) certificate_end: IntGauge,
}

impl Metrics {
    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// When the registry has metrics of the same names.
    pub fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            handshakes: registry.counter_vec(
                "aesp_tls_handshakes_total",
                "TLS handshakes by listener and outcome.",
                &["listener", "outcome"],
            )?,
            connections: registry.gauge_vec(
                "aesp_tls_connections",
                "Open TLS connections by listener.",
                &["listener"],
            )?,
            closed: registry.counter_vec(
                "aesp_tls_connections_closed_total",
                "Connections closed for their certificate.",
                &["reason"],
            )?,
            reloads: registry.counter_vec(
                "aesp_tls_reloads_total",
                "Reloads of certificates and revocation lists.",
                &["outcome"],
            )?,
            certificate_end: registry.gauge(
                "aesp_tls_certificate_not_after_seconds",
                "Expiry of the node's certificate, Unix time.",
            )?,
        })
    }
}
