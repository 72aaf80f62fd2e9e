//! Refuses plain HTTP to another machine, unless the operator has listed its host.

use url::Url;

use super::{Config, Error, validate::Check};

/// An outside service that the configuration names.
struct Service<'a> {
    key: String,
    address: &'a str,
    /// Whether a CA or a client certificate is set for it.
    has_tls_files: bool,
}

impl Check<'_> {
    pub(super) fn plain_http(&self, config: &Config) -> Result<(), Error> {
        let destinations = config.destinations();
        for service in services(config) {
            for url in urls(service.address) {
                if let Some(remedy) = destinations.plain_http_remedy(&url) {
                    let expected = format!("https://, because plain HTTP is not encrypted; or {remedy}");
                    return self.invalid(&service.key, service.address, expected);
                }
                let is_plain = url.scheme() == "http" && !aesp_outbound::is_loopback(&url);
                if is_plain && service.has_tls_files {
                    let expected = "https:// while a CA or a client certificate is set for it";
                    return self.invalid(&service.key, service.address, expected);
                }
            }
        }
        Ok(())
    }
}

/// INVARIANT: this has every address of the configuration that a component reads with `operator_url`.
fn services<'a>(config: &'a Config) -> Vec<Service<'a>> {
    let mut services = Vec::new();
    let mut add = |key: String, address: &'a str, has_tls_files: bool| {
        services.push(Service { key, address, has_tls_files })
    };
    for (at, receiver) in config.alerts.receivers.iter().enumerate() {
        let has_files = receiver.ca.is_some() || receiver.certificate.is_some();
        add(format!("alerts.receivers.{at}.target"), receiver.target.as_str(), has_files);
    }
    for (at, sink) in config.audit.sinks.iter().enumerate() {
        let has_files = sink.ca.is_some() || sink.certificate.is_some();
        add(format!("audit.sinks.{at}.target"), sink.target.as_str(), has_files);
    }
    for (at, witness) in config.audit.witness.iter().enumerate() {
        add(format!("audit.witness.{at}.url"), witness.url.as_str(), witness.ca.is_some());
    }
    for (at, point) in config.decision_points.iter().enumerate() {
        let has_files = point.ca.is_some() || point.certificate.is_some();
        add(format!("decision_points.{at}.target"), point.target.as_str(), has_files);
    }
    for (name, feed) in &config.threat.feeds {
        if let Some(url) = &feed.url {
            let has_files = feed.ca.is_some() || feed.certificate.is_some();
            add(format!("threat.feeds.{name}.url"), url.as_str(), has_files);
        }
    }
    if let Some(anchor) = &config.audit.anchor {
        add("audit.anchor.target".into(), anchor.target.as_str(), anchor.ca.is_some());
    }
    if let Some(archive) = &config.audit.archive {
        add("audit.archive.target".into(), archive.target.as_str(), archive.ca.is_some());
    }
    if let Some(backup) = &config.backup {
        add("backup.target".into(), backup.target.as_str(), backup.ca.is_some());
    }
    if let Some(endpoint) = &config.privacy.names_endpoint {
        add("privacy.names_endpoint".into(), endpoint.as_str(), config.privacy.names_ca.is_some());
    }
    if let Some(url) = &config.embeddings.url {
        add("embeddings.url".into(), url.as_str(), config.embeddings.ca.is_some());
    }
    if let Some(endpoint) = &config.telemetry.otlp_endpoint {
        add("telemetry.otlp_endpoint".into(), endpoint.as_str(), config.telemetry.otlp_ca.is_some());
    }
    services
}

/// Returns the URLs that an address leads to: itself, or an object store's `endpoint`.
fn urls(address: &str) -> Vec<Url> {
    let Ok(url) = Url::parse(address) else { return Vec::new() };
    if matches!(url.scheme(), "http" | "https") {
        return vec![url];
    }
    let endpoints = url.query_pairs().filter(|(name, _)| name == "endpoint");
    endpoints.filter_map(|(_, endpoint)| Url::parse(&endpoint).ok()).collect()
}
