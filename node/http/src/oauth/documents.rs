//! Fetches client ID metadata documents, only from hosts that the operator allows.

use std::time::Duration;

use aesp_metrics::Register;
use aesp_node_config::Mcp;
use aesp_oauth::{Error as Refusal, ErrorKind, Registration, Url, document_address};
use aesp_outbound::{Endpoint, Http};
use axum::http::{HeaderMap, Request, StatusCode, header};
use bytes::Bytes;
use prometheus::{IntCounterVec, Registry};
use quick_cache::sync::Cache;
use tokio::{sync::Semaphore, time::Instant};

const DOCUMENT_BYTES: usize = 16 << 10;
const TIMEOUT: Duration = Duration::from_secs(5);
/// Anybody can cause a fetch, so only so many run at once.
const CONCURRENT: usize = 16;
const CACHED: usize = 1_000;
/// How long a document is kept if its server does not say, and at most.
const USUAL_AGE: Duration = Duration::from_secs(300);
const MAX_AGE: Duration = Duration::from_secs(3_600);

pub(super) struct Documents {
    /// The allowed hosts, as origins.
    origins: Vec<Url>,
    /// Nothing if there are none.
    http: Option<Http>,
    fetching: Semaphore,
    cache: Cache<String, (Registration, Instant)>,
    outcomes: IntCounterVec,
}

impl Documents {
    pub(super) fn new(config: &Mcp, registry: &Registry) -> anyhow::Result<Self> {
        let origins: Vec<_> =
            config.client_metadata_hosts.iter().filter_map(|host| Mcp::origin(host)).collect();
        let client = |origin: &Url| {
            let endpoint = Endpoint {
                ca: config.client_metadata_ca.clone(),
                ..Endpoint::new("client metadata", origin.as_str(), TIMEOUT)
            };
            let http = Http::new(&endpoint).map_err(|why| anyhow::anyhow!("mcp.client_metadata_ca: {why}"));
            http.map(|http| http.bounded(DOCUMENT_BYTES))
        };
        let http = origins.first().map(client).transpose()?;
        let outcomes = registry.counter_vec(
            "aesp_oauth_client_documents_total",
            "Lookups of client ID metadata documents, by outcome.",
            &["outcome"],
        )?;
        Ok(Self { origins, http, fetching: Semaphore::new(CONCURRENT), cache: Cache::new(CACHED), outcomes })
    }

    pub(super) fn are_supported(&self) -> bool {
        self.http.is_some()
    }

    /// Returns the client whose id is the address of its document.
    pub(super) async fn find(&self, client_id: &str) -> Result<Registration, Refusal> {
        let count = |outcome: &str| self.outcomes.with_label_values(&[outcome]).inc();
        let address = document_address(client_id).inspect_err(|_| count("refused"))?;
        let allowed = self.origins.iter().any(|origin| origin.origin() == address.origin());
        let http = if allowed { self.http.as_ref() } else { None };
        let Some(http) = http else {
            count("refused");
            let host = address.authority();
            let why = format!(
                "clients of {host} are not allowed; an administrator can add it to mcp.client_metadata_hosts"
            );
            return Err(Refusal::new(ErrorKind::InvalidClient, why));
        };
        if let Some((client, _)) = self.cache.get(client_id).filter(|(_, until)| Instant::now() < *until) {
            count("cached");
            return Ok(client);
        }
        let (client, age) = self.fetch(http, client_id, &address).await.inspect_err(|_| count("failed"))?;
        count("fetched");
        self.cache.insert(client_id.to_owned(), (client.clone(), Instant::now() + age));
        Ok(client)
    }

    async fn fetch(
        &self,
        http: &Http,
        client_id: &str,
        address: &Url,
    ) -> Result<(Registration, Duration), Refusal> {
        let failed = |why: &str| {
            Refusal::new(
                ErrorKind::InvalidClient,
                format!("the client's metadata document can't be fetched: {why}"),
            )
        };
        let _slot =
            self.fetching.try_acquire().map_err(|_| failed("too many are being fetched; try again"))?;
        let request = Request::get(address.as_str()).header(header::ACCEPT, "application/json");
        let request = request.body(Bytes::new()).map_err(|error| failed(&error.to_string()))?;
        let answer = http.send(request).await.map_err(|failure| failed(&failure.why))?;
        if answer.status() != StatusCode::OK {
            return Err(failed(&format!("HTTP status {}", answer.status().as_u16())));
        }
        Ok((Registration::from_document(client_id, answer.body())?, age(answer.headers())))
    }
}

/// Returns how long an answer may be kept.
///
/// Source: RFC 9111 §5.2.2.
fn age(headers: &HeaderMap) -> Duration {
    let values = headers.get_all(header::CACHE_CONTROL).iter().filter_map(|value| value.to_str().ok());
    let limits = values.flat_map(|value| value.split(',')).filter_map(|directive| {
        match directive.trim().to_ascii_lowercase().as_str() {
            "no-store" | "no-cache" => Some(0),
            other => Some(other.strip_prefix("max-age=")?.parse().unwrap_or(0)),
        }
    });
    limits.min().map_or(USUAL_AGE, Duration::from_secs).min(MAX_AGE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_document_is_kept_as_long_as_its_server_says_within_bounds() {
        for (control, seconds) in [
            ("public", 300),
            ("public, Max-Age=60", 60),
            ("max-age=60, no-store", 0),
            ("max-age=86400", 3_600),
        ] {
            let headers = HeaderMap::from_iter([(header::CACHE_CONTROL, control.parse().unwrap())]);
            assert_eq!(age(&headers).as_secs(), seconds, "{control}");
        }
    }
}
