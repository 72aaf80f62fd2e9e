//! Asks a model for the vectors of texts.
//!
//! Source: OpenAI's API reference, `POST /v1/embeddings`.

use std::{path::PathBuf, time::Duration};

use aesp_outbound::{Cause, Endpoint, Failure, Http, LateSecret, ServiceHealth, Throttle, credential};
use aesp_tool_search::Vector;
use http::{HeaderMap, HeaderValue, header};
use prometheus::HistogramVec;
use serde::Deserialize;
use serde_json::json;
use tokio::time::{Instant, timeout};

use crate::Metrics;

/// The most that Text Embeddings Inference takes by default.
pub(crate) const BATCH: usize = 32;
const BATCH_TIMEOUT: Duration = Duration::from_secs(60);
const MAX_ANSWER_BYTES: usize = 16 << 20;
const PATH: &str = "embeddings";

/// An OpenAI-compatible endpoint, as the operator has configured it.
pub struct Model {
    /// The API's base URL, or the whole URL of its embeddings.
    pub url: String,
    /// The model's name.
    pub name: String,
    /// How long its vectors are to be, for a model that can shorten them.
    pub dimensions: Option<u32>,
    /// The bearer token.
    pub secret: Option<LateSecret>,
    /// The authorities of its certificate, PEM; absent for the system's.
    pub ca: Option<PathBuf>,
    /// How long a search waits for an answer.
    pub timeout: Duration,
}

/// The client of the operator's model.
pub struct Embeddings {
    model: Model,
    http: Http,
    health: ServiceHealth,
    seconds: HistogramVec,
}

#[derive(Deserialize)]
struct Answer {
    data: Vec<Embedding>,
}

#[derive(Deserialize)]
struct Embedding {
    #[serde(default)]
    index: usize,
    embedding: Vec<f32>,
}

impl Embeddings {
    /// Creates the client. Nothing is sent yet.
    ///
    /// # Errors
    /// Why the authorities can't be used.
    pub fn new(model: Model, metrics: &Metrics) -> Result<Self, String> {
        let endpoint =
            Endpoint { ca: model.ca.clone(), ..Endpoint::new("embeddings", &model.url, BATCH_TIMEOUT) };
        let http = Http::new(&endpoint)?.bounded(MAX_ANSWER_BYTES).waiting_at_most(Throttle::ON_CALL_PATH);
        let health = ServiceHealth::new("embeddings");
        Ok(Self { model, http, health, seconds: metrics.request_seconds.clone() })
    }

    /// Returns whether the model answered the last query or probe.
    #[must_use]
    pub fn health(&self) -> ServiceHealth {
        self.health.clone()
    }

    pub(crate) fn is_down(&self) -> bool {
        ServiceHealth::check([&self.health]).is_err()
    }

    pub(crate) fn timeout(&self) -> Duration {
        self.model.timeout
    }

    /// Returns a query's vector, if it comes in time.
    pub(crate) async fn query(&self, text: &str) -> Option<Vector> {
        let vectors = self.ask("query", &[text], self.model.timeout).await;
        self.health.note(&vectors);
        if let Err(failure) = &vectors {
            // Only the cause: the service's own words may quote the query.
            tracing::warn!(cause = failure.cause.name(), "failed to embed a query; ranking by words alone");
        }
        vectors.ok()?.pop()
    }

    /// Returns a vector for each of at most [`BATCH`] texts. A failure may be due to one text, so it says nothing of the model's health.
    pub(crate) async fn tools(&self, texts: &[&str]) -> Result<Vec<Vector>, Failure> {
        self.ask("tools", texts, BATCH_TIMEOUT).await
    }

    /// Checks that the model embeds a harmless text as fast as a search needs it.
    pub(crate) async fn probe(&self) -> Result<(), Failure> {
        let answer = self.ask("probe", &["probe"], self.model.timeout).await;
        match &answer {
            Ok(_) => self.health.succeeded(),
            // Servers answer 400 to a model that they don't have.
            Err(failure) if failure.cause == Cause::Content => self.health.failed(Cause::Refused),
            Err(failure) => self.health.failed(failure.cause),
        }
        answer.map(drop)
    }

    async fn ask(&self, input: &str, texts: &[&str], limit: Duration) -> Result<Vec<Vector>, Failure> {
        let begun = Instant::now();
        let answer = timeout(limit, Box::pin(self.post(texts))).await;
        let answer = answer.unwrap_or_else(|_| Err(Failure::new(Cause::Slow, "no answer in time")));
        let label = answer.as_ref().map_or_else(|failure| failure.cause.name(), |_| "ok");
        self.seconds.with_label_values(&[input, label]).observe(begun.elapsed().as_secs_f64());
        answer
    }

    async fn post(&self, texts: &[&str]) -> Result<Vec<Vector>, Failure> {
        let mut headers = HeaderMap::new();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
        if let Some(secret) = &self.model.secret {
            let token = secret.needed().await?;
            headers.insert(header::AUTHORIZATION, credential("Bearer", token.expose())?);
        }
        let mut url = aesp_outbound::operator_url(&self.model.url)
            .ok_or_else(|| Failure::new(Cause::Refused, "its address may not be used"))?;
        let path = embeddings_path(url.path());
        url.set_path(&path);
        let mut request = json!({ "model": self.model.name, "input": texts });
        if let Some(dimensions) = self.model.dimensions {
            request["dimensions"] = dimensions.into();
        }
        let body = self.http.post(url, headers, request.to_string().into()).await?.success()?;
        vectors_in(&body, texts.len())
            .ok_or_else(|| Failure::new(Cause::Garbled, "its answer lacks a vector for each input"))
    }
}

/// OpenAI's clients take a base URL, and most manuals show the whole one.
fn embeddings_path(configured: &str) -> String {
    let path = configured.trim_end_matches('/');
    if path.rsplit('/').next() == Some(PATH) { path.to_owned() } else { format!("{path}/{PATH}") }
}

fn vectors_in(body: &[u8], inputs: usize) -> Option<Vec<Vector>> {
    let mut answer: Answer = serde_json::from_slice(body).ok()?;
    answer.data.sort_by_key(|one| one.index);
    let vectors: Vec<Vector> =
        answer.data.iter().map(|one| Vector::new(&one.embedding)).collect::<Option<_>>()?;
    let are_alike = vectors.windows(2).all(|pair| pair[0].dimensions() == pair[1].dimensions());
    (vectors.len() == inputs && are_alike).then_some(vectors)
}

#[cfg(test)]
mod tests {
    use aesp_keys::{SecretRef, Secrets};
    use axum::{Router, routing::post};
    use prometheus::Registry;
    use tempfile::TempDir;
    use tokio::{net::TcpListener, sync::mpsc};

    use super::*;

    #[tokio::test]
    async fn the_secret_is_sent_as_a_bearer_token_and_only_if_there_is_one() {
        let (sender, mut received) = mpsc::unbounded_channel();
        let answer = move |headers: HeaderMap| {
            sender.send(headers.get(header::AUTHORIZATION).cloned()).unwrap();
            std::future::ready(r#"{"data":[{"embedding":[1,0]}]}"#)
        };
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/v1", listener.local_addr().unwrap());
        let router = Router::new().route("/v1/embeddings", post(answer));
        let mut server = tokio::task::JoinSet::new();
        server.spawn(async move { axum::serve(listener, router).await });

        let folder = TempDir::new().unwrap();
        let file = folder.path().join("token");
        std::fs::write(&file, "sesame").unwrap();
        let secret = LateSecret::new(Secrets::new(Vec::new()), Some(SecretRef::File(file)));
        for (secret, expected) in [(Some(secret), Some("Bearer sesame")), (None, None)] {
            let model = Model {
                url: url.clone(),
                name: "small".to_owned(),
                dimensions: None,
                secret,
                ca: None,
                timeout: BATCH_TIMEOUT,
            };
            let embeddings = Embeddings::new(model, &Metrics::new(&Registry::new()).unwrap()).unwrap();
            assert!(embeddings.query("rain").await.is_some());
            assert_eq!(received.try_recv().unwrap(), expected.map(HeaderValue::from_static));
        }
    }

    #[test]
    fn a_base_url_and_a_whole_one_lead_to_the_same_path() {
        for configured in ["/v1", "/v1/", "/v1/embeddings", "/v1/embeddings/"] {
            assert_eq!(embeddings_path(configured), "/v1/embeddings");
        }
        assert_eq!(embeddings_path("/"), "/embeddings");
    }

    #[test]
    fn an_answer_has_one_usable_vector_for_each_input_in_its_order() {
        let swapped = br#"{"data":[{"index":1,"embedding":[0,1]},{"index":0,"embedding":[0.5,0]}]}"#;
        let expected = [[1.0, 0.0], [0.0, 1.0]].map(|values| Vector::new(&values).unwrap());
        assert_eq!(vectors_in(swapped, 2).unwrap(), expected);
        for garbled in [
            r#"{"data":[{"embedding":[1]}]}"#,
            r#"{"data":[{"embedding":[1]},{"embedding":[1,2]}]}"#,
            r#"{"data":[{"embedding":[1]},{"embedding":[0]}]}"#,
            r#"{"data":[{"embedding":"AAAA"},{"embedding":"AAAA"}]}"#,
            "<html>",
        ] {
            assert_eq!(vectors_in(garbled.as_bytes(), 2), None, "{garbled}");
        }
    }
}
