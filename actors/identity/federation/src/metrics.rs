use aesp_metrics::Register;
use prometheus::{IntCounterVec, Registry};

use crate::Error;

/// Counters of logins by identity providers. Providers are tenants' own and no labels.
#[derive(Clone, Debug)]
pub struct Metrics {
    logins: IntCounterVec,
}

impl Metrics {
    /// Registers the counters.
    ///
    /// # Errors
    /// When they are registered already.
    pub fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            logins: registry.counter_vec(
                "aesp_identity_provider_logins_total",
                "Logins by identity providers: accepted, or why not.",
                &["outcome"],
            )?,
        })
    }

    pub(crate) fn login(&self, error: Option<&Error>) {
        let outcome = match error {
            None => "accepted",
            Some(Error::Refused(refusal)) => refusal.name(),
            Some(Error::Unavailable { failure, .. }) => failure.cause.name(),
            Some(Error::Declined(_)) => "declined",
            Some(_) => "other",
        };
        self.logins.with_label_values(&[outcome]).inc();
    }
}
