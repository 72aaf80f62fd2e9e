//! The HTTP client for the Host's MCP endpoint.

use std::{
    path::PathBuf,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use aesp_mcp::{RELAY_USER_AGENT, upstream::EventStream};
use aesp_outbound::{Material, credential};
use aesp_proto::{Error, ErrorCode, chain};
use aesp_sdk::TokenSource;
use bytes::Bytes;
use futures::{
    StreamExt,
    stream::{self, BoxStream},
};
use http_body_util::BodyDataStream;
use reqwest::{
    Client, Method, RequestBuilder, Response, StatusCode, Url,
    header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE},
    redirect::Policy,
};
use secrecy::{ExposeSecret, SecretString};
use serde_json::Value;
use tokio::{
    sync::Mutex,
    time::{Instant, sleep},
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// How often a connection is probed, so that no request waits for ever on a node that has vanished.
const PING: Duration = Duration::from_secs(15);
/// How long a request waits for a node that restarts, and the pause between its attempts.
const RESTART: Duration = Duration::from_secs(10);
const RETRY: Duration = Duration::from_millis(200);

const MAY_HAVE_RUN: &str = "a tool may have run all the same; check its effect before you call it again";

/// The Host's MCP endpoint.
pub struct Endpoint {
    http: Client,
    url: Url,
    login: Login,
    /// Whether it has ever answered. If not, an error is one of configuration, and is reported at once.
    reached: AtomicBool,
}

/// How requests are authenticated.
pub enum Login {
    /// An API key or access token.
    Given(SecretString),
    /// What `aesp login` remembers. One request at a time asks for it, since that locks a file.
    Remembered(Mutex<Box<dyn TokenSource>>),
    /// A client certificate, or nothing.
    Connection,
}

impl Endpoint {
    /// Prepares the client; nothing is sent yet. Without a certificate authority of its own it trusts the system's.
    ///
    /// # Errors
    /// Why the files of the authority, the client certificate or its key can't be used.
    pub fn new(
        url: Url,
        [ca, certificate, certificate_key]: [Option<PathBuf>; 3],
        login: Login,
    ) -> Result<Self, String> {
        if certificate.is_some() != certificate_key.is_some() {
            return Err("a client certificate and its key go together".into());
        }
        let files = aesp_outbound::Endpoint {
            name: "host".into(),
            target: url.to_string(),
            ca,
            certificate,
            certificate_key,
            tls12: false,
            timeout: CONNECT_TIMEOUT,
        };
        let mut tls = Material::read(&files).and_then(|material| material.client())?;
        tls.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        let http = Client::builder()
            .no_proxy()
            .redirect(Policy::none())
            .connect_timeout(CONNECT_TIMEOUT)
            .http2_keep_alive_interval(PING)
            .user_agent(format!("{RELAY_USER_AGENT}{}", env!("CARGO_PKG_VERSION")))
            .tls_backend_preconfigured(tls)
            .build()
            .map_err(|error| chain(&error))?;
        Ok(Self { http, url, login, reached: AtomicBool::new(false) })
    }

    /// Sends a request with the credentials, and with what `complete` adds.
    ///
    /// While a node restarts, it is sent again if the node did not take it, or if it is `repeatable`.
    pub(crate) async fn send(
        &self,
        method: Method,
        repeatable: bool,
        complete: impl Fn(RequestBuilder) -> RequestBuilder,
    ) -> Result<Response, Error> {
        let until = Instant::now() + RESTART;
        loop {
            let request = self.http.request(method.clone(), self.url.clone());
            let request = request.header(ACCEPT, "application/json, text/event-stream");
            let error = match complete(self.authorized(request).await?).send().await {
                Ok(response) if is_starting(&response) && Instant::now() < until => {
                    sleep(RETRY).await;
                    continue;
                }
                Ok(response) => {
                    self.reached.store(true, Ordering::Relaxed);
                    return Ok(response);
                }
                Err(error) => error.without_url(),
            };
            let safe = error.is_connect() || repeatable && !error.is_builder();
            if safe && self.reached.load(Ordering::Relaxed) && Instant::now() < until {
                sleep(RETRY).await;
            } else if error.is_connect() {
                let host = aesp_proto::redact_url(self.url.as_str());
                let message = format!("the Host at {host} can't be reached: {}", chain(&error));
                let next = "check that the node runs, and --url and AESP_CA";
                return Err(Error::new(ErrorCode::TransportError, message).remedy(next));
            } else {
                return Err(broken(&chain(&error)));
            }
        }
    }

    async fn authorized(&self, request: RequestBuilder) -> Result<RequestBuilder, Error> {
        let token = match &self.login {
            Login::Given(token) => token.clone(),
            Login::Remembered(remembered) => remembered.lock().await.access_token().await?,
            Login::Connection => return Ok(request),
        };
        let value = credential("Bearer", token.expose_secret()).map_err(|_| {
            Error::new(ErrorCode::InvalidCredentials, "AESP_API_KEY contains invalid characters")
        })?;
        Ok(request.header(AUTHORIZATION, value))
    }
}

/// Returns whether the node itself, not a proxy, says that it can't serve yet. It has then done nothing.
fn is_starting(response: &Response) -> bool {
    let media = response.headers().get(CONTENT_TYPE);
    response.status() == StatusCode::SERVICE_UNAVAILABLE
        && media.is_some_and(|media| media == "application/problem+json")
}

/// Reports a connection that broke after a request may have arrived.
pub(crate) fn broken(cause: &str) -> Error {
    Error::new(ErrorCode::TransportError, format!("the connection to the Host broke: {cause}"))
        .remedy(MAY_HAVE_RUN)
}

/// Returns the messages of an answer, which is JSON, a stream of events, or empty.
pub(crate) fn messages(response: Response) -> BoxStream<'static, Result<Vec<u8>, Error>> {
    let media = response.headers().get(CONTENT_TYPE).and_then(|media| media.to_str().ok());
    let bodies = if media.is_some_and(|media| media.to_ascii_lowercase().starts_with("text/event-stream")) {
        // The Host bounds what it sends.
        let mut events = EventStream::new(usize::MAX);
        let chunks = BodyDataStream::new(reqwest::Body::from(response));
        let read = move |chunk: reqwest::Result<Bytes>| match chunk {
            Ok(chunk) => events.push(&chunk).iter().map(|(_, data)| Ok(data.text().trim().into())).collect(),
            Err(error) => vec![Err(broken(&chain(&error)))],
        };
        chunks.map(read).flat_map(stream::iter).boxed()
    } else {
        let whole = stream::once(response.bytes());
        whole.map(|body| body.map(Vec::from).map_err(|error| broken(&chain(&error.without_url())))).boxed()
    };
    bodies.filter(|body| std::future::ready(!body.as_ref().is_ok_and(Vec::is_empty))).boxed()
}

/// Returns why the Host, or something before it, refused a request with this status and body.
pub(crate) fn refusal(status: StatusCode, body: &[u8]) -> Error {
    let body: Value = serde_json::from_slice(body).unwrap_or_default();
    let (text, data) = match body.get("error") {
        Some(error) => (&error["message"], &error["data"]),
        None => (&body["detail"], &body),
    };
    let code = data["code"].as_str().and_then(ErrorCode::from_str_name).unwrap_or(ErrorCode::TransportError);
    let cause = text.as_str().map(|text| format!(": {text}")).unwrap_or_default();
    let mut error = Error::new(code, format!("the Host answered {status}{cause}"));
    if let Some(delay_ms) = data["retry_after_ms"].as_u64() {
        error = error.retry_after(Duration::from_millis(delay_ms));
    }
    match (status, data["next"].as_str()) {
        (StatusCode::UNAUTHORIZED, _) if code != ErrorCode::MfaRequired => {
            error.remedy("set AESP_API_KEY to a valid key, or log in: aesp login")
        }
        (_, Some(next)) => error.remedy(next),
        (StatusCode::NOT_FOUND, None) => {
            error.remedy("check --url: the Host's MCP endpoint is /mcp, or /mcp/NAME for a toolset")
        }
        // A proxy answers so when it loses its node, also in the middle of a call.
        _ if status.is_server_error() && code == ErrorCode::TransportError => error.remedy(MAY_HAVE_RUN),
        _ => error,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_nodes_own_refusal_invites_a_retry() {
        let own =
            br#"{"code":"SERVICE_UNAVAILABLE","detail":"no lease","next":"retry","retry_after_ms":500}"#;
        let error = refusal(StatusCode::SERVICE_UNAVAILABLE, own);
        assert_eq!(error.remediation(), Some("retry"));
        assert_eq!(error.retry_delay(), Some(Duration::from_millis(500)));
        for status in [StatusCode::BAD_GATEWAY, StatusCode::SERVICE_UNAVAILABLE, StatusCode::GATEWAY_TIMEOUT]
        {
            assert_eq!(refusal(status, b"<html>").remediation(), Some(MAY_HAVE_RUN));
        }
    }
}
