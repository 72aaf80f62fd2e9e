//! A server over HTTP: streamable HTTP, or the HTTP+SSE transport before it.
//!
//! Source: MCP 2025-11-25, "Transports", and 2026-07-28, "Streamable HTTP".

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use aesp_mcp::upstream::{EventStream, Frame, Incoming};
use aesp_proto::{Redactor, chain};
use data_encoding::BASE64;
use http::{
    HeaderMap, HeaderName, HeaderValue, Method, StatusCode,
    header::{ACCEPT, CONTENT_TYPE},
};
use reqwest::{Client, RequestBuilder, Response, Url};
use secrecy::ExposeSecret;
use tokio::time::sleep;

use super::Outgoing;
use crate::{
    Error, McpEndpoint,
    fault::{Fault, redacted},
    inbox::{Inbox, MESSAGE_BYTES},
};

const SESSION: &str = "mcp-session-id";
const EVENTS: &str = "text/event-stream";
/// How much of an error's body is read.
const ERROR_BYTES: usize = 64 << 10;
/// How long ending a session may take.
const DELETE_TIMEOUT: Duration = Duration::from_secs(3);

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Http {
    client: Client,
    url: Url,
    headers: HeaderMap,
    /// Knows the secrets in the URL and the headers.
    pub(crate) redactor: Arc<Redactor>,
    session: Arc<OnceLock<HeaderValue>>,
}

impl Http {
    /// Reads the endpoint's secrets; nothing is sent yet.
    pub(crate) async fn new(endpoint: &McpEndpoint) -> Result<Self, Error> {
        let mut headers = HeaderMap::new();
        let client = endpoint.client()?;
        let mut redactor = endpoint.redactor(&client);
        for (name, value) in endpoint.headers.read().await? {
            redactor.add(value.expose_secret());
            let refused =
                || Error::Address { url: endpoint.name().to_owned(), reason: format!("{name} is no header") };
            let key = HeaderName::try_from(&name).map_err(|_| refused())?;
            let mut value = HeaderValue::try_from(value.expose_secret()).map_err(|_| refused())?;
            value.set_sensitive(true);
            headers.insert(key, value);
        }
        Ok(Self {
            client,
            url: endpoint.url().clone(),
            headers,
            redactor: Arc::new(redactor),
            session: Arc::default(),
        })
    }

    pub(crate) fn has_session(&self) -> bool {
        self.session.get().is_some()
    }

    fn request(&self, method: Method, revision: &str) -> RequestBuilder {
        let mut request = self.client.request(method, self.url.clone()).headers(self.headers.clone());
        if let Some(session) = self.session.get() {
            request = request.header(SESSION, session);
        }
        if revision.is_empty() { request } else { request.header("mcp-protocol-version", revision) }
    }

    pub(super) async fn post(&self, message: Outgoing) -> Result<Response, Fault> {
        let mut request =
            self.request(Method::POST, &message.revision).header(CONTENT_TYPE, "application/json");
        for (name, value) in &message.headers {
            request = request.header(name, encoded(value));
        }
        let request = request.header(ACCEPT, "application/json, text/event-stream").body(message.body);
        let response = succeeded(request, message.id, &self.redactor).await?;
        // Only `initialize` is sent without a revision.
        if let Some(session) = response.headers().get(SESSION)
            && message.revision.is_empty()
        {
            self.session.get_or_init(|| session.clone());
        }
        Ok(response)
    }

    /// Opens the server's stream, or resumes a broken one.
    async fn get(&self, revision: &str, after: Option<&str>) -> Result<Response, Fault> {
        let mut request = self.request(Method::GET, revision).header(ACCEPT, EVENTS);
        if let Some(id) = after {
            request = request.header("last-event-id", id);
        }
        let response = succeeded(request, None, &self.redactor).await?;
        if is_stream(&response) {
            Ok(response)
        } else {
            Err(Fault::Broken("it sends no event stream".to_owned()))
        }
    }

    /// Posts a message, and delivers what the server sends until the request is answered.
    pub(super) async fn exchange(&self, inbox: &Inbox, message: Outgoing) -> Result<(), Fault> {
        let id = message.id;
        let revision = message.revision.clone();
        let mut response = self.post(message).await?;
        // After 202 the answer comes on the server's own stream.
        if response.status() == StatusCode::ACCEPTED {
            return Ok(());
        }
        let Some(id) = id else { return Ok(()) };
        let unanswered = || Fault::Broken("its HTTP response has no answer to the request".to_owned());
        if !is_stream(&response) {
            let mut body = Frame::new(MESSAGE_BYTES);
            while let Some(bytes) = response.chunk().await.map_err(broken)? {
                body.push(&bytes);
            }
            inbox.deliver(&body);
            return if inbox.expects(id) { Err(unanswered()) } else { Ok(()) };
        }
        let mut resume_after = None;
        loop {
            let events = relay(response, EventStream::new(MESSAGE_BYTES), inbox, Some(id)).await;
            if !inbox.expects(id) {
                return Ok(());
            }
            sleep(pause(&events, Duration::ZERO)).await;
            resume_after = events.last_id.or(resume_after);
            let resumed = self.get(&revision, Some(resume_after.as_deref().ok_or_else(unanswered)?)).await;
            response = resumed.map_err(|fault| Fault::Broken(format!("its stream broke off: {fault}")))?;
        }
    }

    /// Delivers what the server says outside of requests, for as long as it offers a stream for that.
    pub(crate) async fn listen(&self, inbox: &Inbox, revision: &str) {
        let mut resume_after = None;
        while let Ok(response) = self.get(revision, resume_after.as_deref()).await {
            let events = relay(response, EventStream::new(MESSAGE_BYTES), inbox, None).await;
            sleep(pause(&events, Duration::from_secs(1))).await;
            resume_after = events.last_id.or(resume_after);
        }
    }

    /// Ends the session, if there is one.
    pub(crate) async fn leave(&self, revision: &str) {
        if self.has_session() {
            // A server that does not hear of it lets the session expire.
            drop(self.request(Method::DELETE, revision).timeout(DELETE_TIMEOUT).send().await);
        }
    }

    /// Opens the stream of HTTP+SSE. Returns where messages are posted, and the future that delivers the answers until the stream ends.
    pub(crate) async fn open_sse(
        &self,
        inbox: Arc<Inbox>,
    ) -> Result<(Self, impl Future<Output = ()> + use<>), Fault> {
        let mut response = self.get("", None).await?;
        let mut events = EventStream::new(MESSAGE_BYTES);
        let named = loop {
            let bytes = response.chunk().await.map_err(broken)?;
            let bytes = bytes.ok_or_else(|| Fault::Broken("its SSE stream names no endpoint".to_owned()))?;
            if let Some((_, data)) = events.push(&bytes).into_iter().find(|(name, _)| name == "endpoint") {
                break self.url.join(data.text().trim());
            }
        };
        // The credentials are for this origin only.
        let url = named.ok().filter(|url| url.origin() == self.url.origin());
        let url =
            url.ok_or_else(|| Fault::Broken("its SSE stream names an endpoint on another host".to_owned()))?;
        let reading = async move { drop(relay(response, events, &inbox, None).await) };
        Ok((Self { url, ..self.clone() }, reading))
    }
}

/// Delivers a stream's messages until it ends or `awaited` is answered.
async fn relay(
    mut response: Response,
    mut events: EventStream,
    inbox: &Inbox,
    awaited: Option<u64>,
) -> EventStream {
    while awaited.is_none_or(|id| inbox.expects(id))
        && let Ok(Some(bytes)) = response.chunk().await
    {
        events.push(&bytes).iter().for_each(|(_, data)| inbox.deliver_for(data, awaited));
    }
    events
}

/// Returns the time to wait before a stream is opened again.
fn pause(events: &EventStream, usual: Duration) -> Duration {
    events
        .retry_ms
        .map_or(usual, Duration::from_millis)
        .clamp(Duration::from_millis(50), Duration::from_secs(30))
}

async fn succeeded(request: RequestBuilder, id: Option<u64>, redactor: &Redactor) -> Result<Response, Fault> {
    let mut response = request.send().await.map_err(|error| match error.is_connect() {
        true => Fault::NotRun(chain(&error.without_url())),
        false => broken(error),
    })?;
    let status = response.status();
    if status.is_success() {
        return Ok(response);
    }
    let mut body = Frame::new(ERROR_BYTES);
    let mut read = 0;
    while read < ERROR_BYTES
        && let Ok(Some(bytes)) = response.chunk().await
    {
        read += bytes.len();
        body.push(&bytes);
    }
    let refusal = body.messages().into_iter().find_map(|message| match message {
        Incoming::Response(answered, outcome) if Some(answered) == id => outcome.err(),
        _ => None,
    });
    let refusal = refusal.map(|failed| redacted(failed, redactor));
    Err(Fault::Status { status, body: redactor.redact(&body.text()), refusal })
}

fn broken(error: reqwest::Error) -> Fault {
    Fault::Broken(chain(&error.without_url()))
}

fn is_stream(response: &Response) -> bool {
    let kind = response.headers().get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok());
    kind.is_some_and(|kind| kind.to_ascii_lowercase().starts_with(EVENTS))
}

/// Returns a value as a header can hold it.
fn encoded(value: &str) -> String {
    let plain = value.trim() == value && value.bytes().all(|byte| (b' '..=b'~').contains(&byte));
    if plain && !value.starts_with("=?base64?") {
        return value.to_owned();
    }
    format!("=?base64?{}?=", BASE64.encode(value.as_bytes()))
}
