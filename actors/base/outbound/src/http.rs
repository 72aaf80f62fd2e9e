//! An HTTP client with timeouts and response size limits, which reloads its certificates when they change.

use std::{
    sync::{Mutex, PoisonError},
    time::Duration,
};

use aesp_http::{Throttle, retry_after};
use aesp_proto::Redactor;
use bytes::Bytes;
use reqwest::{
    Client, RequestBuilder, Url,
    header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue},
};
use tokio::time::Instant;
use zeroize::Zeroizing;

use crate::{Answer, Cause, Endpoint, Failure, Material, answer::cookies, operator_url};

/// The most bytes of an answer that are read, unless [less is wanted](Http::bounded).
const ANSWER_BYTES: usize = 4 << 20;
/// How often it is looked whether the files of certificates changed.
const LOOK: Duration = Duration::from_secs(30);

/// A client of an outside service. While an address's `Retry-After` lasts, requests to it fail with [`Cause::Busy`] and are not sent.
pub struct Http {
    endpoint: Endpoint,
    answer_bytes: usize,
    held: Mutex<Held>,
    throttle: Throttle,
}

struct Held {
    looked: Instant,
    fingerprint: [u8; 32],
    client: Client,
}

impl Http {
    /// Reads the files of the configuration.
    ///
    /// # Errors
    /// What can't be used, and why.
    pub fn new(endpoint: &Endpoint) -> Result<Self, String> {
        let material = Material::read(endpoint)?;
        let client = client(endpoint, &material)?;
        let held = Held { looked: Instant::now(), fingerprint: material.fingerprint(), client };
        Ok(Self {
            endpoint: endpoint.clone(),
            answer_bytes: ANSWER_BYTES,
            held: Mutex::new(held),
            throttle: Throttle::default(),
        })
    }

    /// Reads no answer of more than so many bytes.
    #[must_use]
    pub fn bounded(self, answer_bytes: usize) -> Self {
        Self { answer_bytes, ..self }
    }

    /// Holds requests back for no longer than this after a `Retry-After`, instead of ten minutes.
    #[must_use]
    pub fn waiting_at_most(self, longest: Duration) -> Self {
        Self { throttle: Throttle::new(longest), ..self }
    }

    /// Returns what is left of the last `Retry-After`.
    #[must_use]
    pub fn retry_after(&self) -> Option<Duration> {
        self.throttle.last_remaining()
    }

    /// Returns the address of a service that the operator configured, with its path replaced by one below it.
    ///
    /// # Errors
    /// If it is no address that may be used.
    pub fn below(&self, path: &str) -> Result<Url, String> {
        let mut url = operator_url(&self.endpoint.target).ok_or("target is not a permitted address")?;
        let base = url.path().trim_end_matches('/').to_owned();
        url.set_path(&format!("{base}/{path}"));
        Ok(url)
    }

    /// Returns the client; a new one if a certificate was replaced. What can't be read any more stays as it was.
    fn client(&self) -> Client {
        let mut held = self.held.lock().unwrap_or_else(PoisonError::into_inner);
        if held.looked.elapsed() >= LOOK {
            held.looked = Instant::now();
            let read = Material::read(&self.endpoint).and_then(|material| {
                let fingerprint = material.fingerprint();
                if fingerprint == held.fingerprint {
                    return Ok(None);
                }
                Ok(Some((fingerprint, client(&self.endpoint, &material)?)))
            });
            match read {
                Ok(Some((fingerprint, client))) => {
                    tracing::info!(
                        endpoint = self.endpoint.name,
                        "reloaded a certificate for outbound connections"
                    );
                    held.fingerprint = fingerprint;
                    held.client = client;
                }
                Ok(None) => {}
                Err(error) => {
                    tracing::warn!(
                        endpoint = self.endpoint.name,
                        error,
                        "failed to reload certificates; keeping the current ones"
                    );
                }
            }
        }
        held.client.clone()
    }

    /// Posts a body and reads the answer, in the time that there is.
    ///
    /// # Errors
    /// That there was no whole answer. A status that is no success is an answer.
    pub async fn post(&self, url: Url, headers: HeaderMap, body: Bytes) -> Result<Answer, Failure> {
        self.answer(self.client().post(url).headers(headers).body(body)).await
    }

    /// Gets what lies at an address, in the time that there is.
    ///
    /// # Errors
    /// As [`post`](Self::post).
    pub async fn get(&self, url: Url, headers: HeaderMap) -> Result<Answer, Failure> {
        self.answer(self.client().get(url).headers(headers)).await
    }

    /// Sends any request and returns the whole answer with its headers, in the time that there is: for protocols that speak by headers.
    ///
    /// # Errors
    /// As [`post`](Self::post).
    pub async fn send(&self, request: http::Request<Bytes>) -> Result<http::Response<Bytes>, Failure> {
        let request = reqwest::Request::try_from(request).map_err(|error| failed(&self.endpoint, error))?;
        let mut answer = self.execute(&self.client(), request).await?;
        let mut whole = http::Response::new(self.body(&mut answer).await?.into());
        *whole.status_mut() = answer.status();
        *whole.headers_mut() = answer.headers().clone();
        Ok(whole)
    }

    async fn answer(&self, request: RequestBuilder) -> Result<Answer, Failure> {
        let (client, request) = request.build_split();
        let request = request.map_err(|error| failed(&self.endpoint, error))?;
        let authorization = request.headers().get(AUTHORIZATION).cloned();
        let sensitive =
            Vec::from_iter(request.headers().values().filter(|value| value.is_sensitive()).cloned());
        let mut answer = self.execute(&client, request).await?;
        let status = answer.status();
        let retry_after = retry_after(answer.headers());
        let content_type = answer.headers().get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let content_type = content_type.unwrap_or_default().to_owned();
        let cookies = cookies(answer.headers());
        let body = self.body(&mut answer).await?;
        let redactor = if status.is_success() {
            Redactor::default()
        } else {
            let mut redactor = redactor(answer.url(), authorization.as_ref());
            for secret in &sensitive {
                redactor.add(&String::from_utf8_lossy(secret.as_bytes()));
            }
            redactor
        };
        Ok(Answer { status, retry_after, content_type, cookies, body, redactor })
    }

    async fn execute(
        &self,
        client: &Client,
        request: reqwest::Request,
    ) -> Result<reqwest::Response, Failure> {
        let address = format!("{}{}", request.url().origin().ascii_serialization(), request.url().path());
        if let Some(wait) = self.throttle.remaining(&address) {
            return Err(Failure::new(Cause::Busy, "it has asked to wait (Retry-After)").after(Some(wait)));
        }
        let answer = client.execute(request).await.map_err(|error| failed(&self.endpoint, error))?;
        self.throttle.note(&address, answer.status(), answer.headers());
        Ok(answer)
    }

    async fn body(&self, answer: &mut reqwest::Response) -> Result<Vec<u8>, Failure> {
        let mut body = Vec::new();
        while let Some(part) = answer.chunk().await.map_err(|error| failed(&self.endpoint, error))? {
            if body.len() + part.len() > self.answer_bytes {
                return Err(Failure::new(
                    Cause::Garbled,
                    format!("its answer has more than {} bytes", self.answer_bytes),
                ));
            }
            body.extend_from_slice(&part);
        }
        Ok(body)
    }
}

fn client(endpoint: &Endpoint, material: &Material) -> Result<Client, String> {
    let built = aesp_http::client(endpoint, material)?.build();
    built.map_err(|error| format!("no HTTPS client can be made: {error}"))
}

fn failed(endpoint: &Endpoint, error: reqwest::Error) -> Failure {
    if error.is_timeout() {
        return Failure::new(
            Cause::Slow,
            format!("no whole answer within {} ms", endpoint.timeout.as_millis()),
        );
    }
    Failure::new(Cause::Unreachable, aesp_http::describe(error))
}

/// Returns a redactor for the secrets in a request's URL and `authorization` header.
#[must_use]
pub fn redactor(url: &Url, authorization: Option<&HeaderValue>) -> Redactor {
    let mut redactor = Redactor::for_url(url.as_str());
    if let Some(Ok(value)) = authorization.map(HeaderValue::to_str) {
        redactor.add(value);
    }
    redactor
}

/// Returns what stands in an `authorization` header.
///
/// # Errors
/// [`Cause::Refused`] if the secret has characters that no header can have.
pub fn credential(scheme: &str, secret: &str) -> Result<HeaderValue, Failure> {
    let text = Zeroizing::new(format!("{scheme} {secret}"));
    let mut value = HeaderValue::from_str(&text)
        .map_err(|_| Failure::new(Cause::Refused, "its secret has characters that no header can have"))?;
    value.set_sensitive(true);
    Ok(value)
}
