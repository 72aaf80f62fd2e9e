use aesp_metrics::Register;
use aesp_proto::Timestamp;
use prometheus::{IntCounterVec, IntGaugeVec, Registry};

/// What is shown of certificates.
#[derive(Clone)]
pub struct Metrics {
    ends: IntGaugeVec,
    lists_end: IntGaugeVec,
    renewals: IntCounterVec,
    fetches: IntCounterVec,
    issued: IntCounterVec,
}

impl Metrics {
    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// When the registry has metrics of the same names.
    pub fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            ends: registry.gauge_vec(
                "aesp_pki_certificate_not_after_seconds",
                "Earliest certificate expiry, by purpose, Unix time.",
                &["purpose"],
            )?,
            lists_end: registry.gauge_vec(
                "aesp_pki_crl_next_update_seconds",
                "Earliest revocation list expiry, Unix time; after it, certificates of its issuer are refused.",
                &["kind"],
            )?,
            renewals: registry.counter_vec(
                "aesp_pki_renewals_total",
                "Attempts to renew the node's certificate.",
                &["outcome"],
            )?,
            fetches: registry.counter_vec(
                "aesp_pki_crl_fetches_total",
                "Attempts to fetch revocation lists.",
                &["outcome"],
            )?,
            issued: registry.counter_vec(
                "aesp_pki_runtime_certificates_total",
                "Runtimes that asked for a certificate.",
                &["outcome"],
            )?,
        })
    }

    /// Shows when the first certificate for a purpose ends.
    pub fn ends(&self, purpose: &str, at: Timestamp) {
        self.ends.with_label_values(&[purpose]).set(at.0 / 1_000);
    }

    /// Shows when the first revocation list ends.
    pub fn list_ends(&self, at: Timestamp) {
        self.lists_end.with_label_values(&["crl"]).set(at.0 / 1_000);
    }

    /// Counts an attempt to renew the node's certificate.
    pub fn renewed(&self, outcome: &str) {
        self.renewals.with_label_values(&[outcome]).inc();
    }

    /// Counts a Runtime that asked; `outcome` is one of few constants.
    pub fn issued(&self, outcome: &str) {
        self.issued.with_label_values(&[outcome]).inc();
    }

    pub(crate) fn fetched(&self, outcome: &str) {
        self.fetches.with_label_values(&[outcome]).inc();
    }
}
