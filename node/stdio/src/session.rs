//! The client's MCP session at the Host. A stdio client expects it to last as long as the process, so a lost session is replaced.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use aesp_mcp::{List, list_changed};
use aesp_proto::{Error, ErrorCode};
use bytes::Bytes;
use futures::StreamExt;
use reqwest::{Method, RequestBuilder, Response, StatusCode, header::CONTENT_TYPE};
use serde_json::Value;
use tokio::{
    sync::{Mutex, mpsc, watch},
    time::{sleep, timeout},
};

use crate::endpoint::{Endpoint, broken, messages, refusal};

const SESSION_HEADER: &str = "mcp-session-id";
/// The pause before the stream of notifications is opened again.
const REOPEN: Duration = Duration::from_secs(1);
/// How long ending the session may delay the exit. A session that is left expires.
const END_TIMEOUT: Duration = Duration::from_secs(1);

/// A session that the Host has begun.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Ticket {
    id: String,
    version: String,
    /// The client's `initialize`, to begin another with.
    greeting: Bytes,
}

pub(crate) struct Session {
    pub(crate) endpoint: Endpoint,
    current: watch::Sender<Option<Ticket>>,
    /// The requests that set the log level and subscriptions, by what they set. Nodes keep these in memory only.
    settings: Mutex<BTreeMap<String, Bytes>>,
    /// Held while a lost session is replaced, so that concurrent requests share the new one.
    renewing: Mutex<()>,
}

impl Ticket {
    /// Puts a request into the session.
    pub(crate) fn sign(&self, request: RequestBuilder) -> RequestBuilder {
        request.header(SESSION_HEADER, &self.id).header("mcp-protocol-version", &self.version)
    }
}

/// Adds a message to a request.
pub(crate) fn carrying(request: RequestBuilder, message: &Bytes) -> RequestBuilder {
    request.header(CONTENT_TYPE, "application/json").body(message.clone())
}

impl Session {
    pub(crate) fn new(endpoint: Endpoint) -> Self {
        Self {
            endpoint,
            current: watch::Sender::new(None),
            settings: Mutex::default(),
            renewing: Mutex::default(),
        }
    }

    pub(crate) fn ticket(&self) -> Option<Ticket> {
        self.current.borrow().clone()
    }

    /// Sends `initialize` and returns the answer. If that begins a session, later requests are in it.
    pub(crate) async fn begin(&self, greeting: &Bytes) -> Result<Vec<u8>, Error> {
        let response = self.endpoint.send(Method::POST, true, |request| carrying(request, greeting)).await?;
        let status = response.status();
        let id = response.headers().get(SESSION_HEADER).and_then(|id| id.to_str().ok()).map(str::to_owned);
        let answer = messages(response).next().await.transpose()?.unwrap_or_default();
        let read: Value = serde_json::from_slice(&answer).unwrap_or_default();
        if !status.is_success() || read.get("jsonrpc").is_none() {
            return Err(refusal(status, &answer));
        }
        if let Some(id) = id
            && let Some(version) = read["result"]["protocolVersion"].as_str()
        {
            let ticket = Ticket { id, version: version.to_owned(), greeting: greeting.clone() };
            self.current.send_replace(Some(ticket));
        }
        Ok(answer)
    }

    /// Replaces a session that the Host no longer has, unless another request has done so.
    pub(crate) async fn renew(&self, lost: &Ticket) -> Result<(), Error> {
        let _turn = self.renewing.lock().await;
        if self.ticket().as_ref() != Some(lost) {
            return Ok(());
        }
        let answer = self.begin(&lost.greeting).await?;
        let Some(ticket) = self.ticket().filter(|ticket| ticket != lost) else {
            let answer: Value = serde_json::from_slice(&answer).unwrap_or_default();
            let cause = answer["error"]["message"].as_str().unwrap_or_default();
            let message = format!("the session has ended, and the Host refused a new one: {cause}");
            return Err(Error::new(ErrorCode::SessionInvalid, message));
        };
        self.restore(&ticket).await
    }

    /// Notes a request whose effect must outlast the session and the node.
    pub(crate) async fn note(&self, method: &str, params: &str, request: &Bytes) {
        let uri = || serde_json::from_str::<Value>(params).unwrap_or_default()["uri"].to_string();
        match method {
            "logging/setLevel" => self.settings.lock().await.insert(method.to_owned(), request.clone()),
            "resources/subscribe" => self.settings.lock().await.insert(uri(), request.clone()),
            "resources/unsubscribe" => self.settings.lock().await.remove(&uri()),
            _ => None,
        };
    }

    async fn restore(&self, ticket: &Ticket) -> Result<(), Error> {
        // Locked throughout, or an older setting could overtake a newer one.
        for setting in self.settings.lock().await.values() {
            self.endpoint.send(Method::POST, true, |request| carrying(ticket.sign(request), setting)).await?;
        }
        Ok(())
    }

    /// Opens the stream on which the Host sends the session's notifications.
    pub(crate) async fn open(&self) -> Result<(Ticket, Response), Error> {
        let ticket = self.ticket().ok_or_else(|| broken("there is no session"))?;
        let response = self.endpoint.send(Method::GET, true, |request| ticket.sign(request)).await?;
        Ok((ticket, response))
    }

    /// Passes on the notifications of a stream that was opened, and of those that replace it.
    pub(crate) async fn listen(
        self: Arc<Self>,
        mut opened: Result<(Ticket, Response), Error>,
        output: mpsc::Sender<Vec<u8>>,
    ) {
        let mut current = self.current.subscribe();
        let mut first = true;
        loop {
            if let Ok((ticket, response)) = opened {
                let replaced = async { current.wait_for(|now| now.as_ref() != Some(&ticket)).await.is_ok() };
                match response.status() {
                    StatusCode::OK => tokio::select! {
                        () = self.forward(&ticket, response, first, &output) => {}
                        _ = replaced => {}
                    },
                    // The next request reports why, if it fails.
                    StatusCode::NOT_FOUND => drop(self.renew(&ticket).await),
                    StatusCode::TOO_MANY_REQUESTS => {}
                    // Asking again with the same credentials would only fill the audit log.
                    status if status.is_client_error() => _ = replaced.await,
                    _ => {}
                }
            }
            first = false;
            sleep(REOPEN).await;
            opened = self.open().await;
        }
    }

    async fn forward(
        &self,
        ticket: &Ticket,
        response: Response,
        first: bool,
        output: &mpsc::Sender<Vec<u8>>,
    ) {
        let mut missed = Vec::new();
        if !first {
            if self.restore(ticket).await.is_err() {
                return;
            }
            // Any list may have changed while no stream was open.
            let lists = [List::Tools, List::Prompts, List::Resources];
            missed.extend(lists.map(|of| Ok(list_changed(of, None).to_json().into_bytes())));
        }
        let mut all = futures::stream::iter(missed).chain(messages(response));
        while let Some(Ok(message)) = all.next().await {
            if output.send(message).await.is_err() {
                return;
            }
        }
    }

    /// Ends the session, which frees its place in the tenant's quota.
    pub(crate) async fn end(&self) {
        if let Some(ticket) = self.current.send_replace(None) {
            let ending = self.endpoint.send(Method::DELETE, false, |request| ticket.sign(request));
            drop(timeout(END_TIMEOUT, ending).await);
        }
    }
}
