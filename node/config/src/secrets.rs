use aesp_keys::SecretRef;
use aesp_sinks::HeaderSource;

use super::Config;

impl Config {
    /// Returns every reference to a secret, each with its configuration key.
    #[must_use]
    pub fn secret_references(&self) -> Vec<(String, SecretRef)> {
        let mut references = Vec::new();
        let mut add = |key: &str, reference: &Option<SecretRef>| {
            references.extend(reference.clone().map(|reference| (key.to_owned(), reference)));
        };
        for (at, receiver) in self.alerts.receivers.iter().enumerate() {
            add(&format!("alerts.receivers.{at}.secret"), &receiver.secret);
        }
        for (at, sink) in self.audit.sinks.iter().enumerate() {
            add(&format!("audit.sinks.{at}.secret"), &sink.secret);
            add(&format!("audit.sinks.{at}.token"), &sink.token);
            for (name, source) in &sink.headers {
                if let HeaderSource::Secret(reference) = source {
                    add(&format!("audit.sinks.{at}.headers.{name}"), &Some(reference.clone()));
                }
            }
        }
        for (at, point) in self.decision_points.iter().enumerate() {
            add(&format!("decision_points.{at}.secret"), &point.secret);
        }
        for (name, feed) in &self.threat.feeds {
            add(&format!("threat.feeds.{name}.secret"), &feed.secret);
        }
        add("embeddings.secret", &self.embeddings.secret);
        add("store.postgres.password", &self.store.postgres.password);
        add("telemetry.otlp_secret", &self.telemetry.otlp_secret);
        if let Some(anchor) = &self.audit.anchor {
            add("audit.anchor.secret", &anchor.secret);
        }
        if let Some(archive) = &self.audit.archive {
            add("audit.archive.credentials", &archive.credentials);
        }
        if let Some(backup) = &self.backup {
            add("backup.credentials", &backup.credentials);
        }
        if let Some(vault) = &self.keys.vault {
            add("keys.vault.token", &vault.token);
            add("keys.vault.secret_id", &vault.secret_id);
        }
        if let Some(azure) = &self.keys.azure {
            add("keys.azure.client_secret", &azure.client_secret);
        }
        if let Some(token) = &self.keys.pkcs11 {
            add("keys.pkcs11.pin", &token.pin);
        }
        references
    }
}
