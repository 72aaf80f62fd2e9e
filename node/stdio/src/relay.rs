//! Forwards the client's messages to the Host concurrently, and ensures that each request gets one response.

use std::{collections::HashMap, sync::Arc, time::Duration};

use aesp_mcp::{Id, Message, Refusal, Request, Routing, refusal};
use aesp_proto::Error;
use bytes::Bytes;
use futures::StreamExt;
use reqwest::{Method, RequestBuilder, StatusCode};
use serde_json::Value;
use tokio::{
    sync::mpsc,
    task::{AbortHandle, JoinSet},
    time::timeout,
};

use crate::{
    endpoint::{self, Endpoint, broken, messages},
    session::{Session, carrying},
};

/// How long running requests may take once standard input has ended.
const DRAIN: Duration = Duration::from_secs(5);

/// Relays one client's messages.
pub(crate) struct Relay {
    session: Arc<Session>,
    output: mpsc::Sender<Vec<u8>>,
    /// What ends by itself, and what only listens.
    exchanges: JoinSet<()>,
    listeners: JoinSet<()>,
    running: HashMap<Id, AbortHandle>,
    listening: bool,
}

/// One line of the client, and the answers that are due for it.
struct Exchange {
    session: Arc<Session>,
    output: mpsc::Sender<Vec<u8>>,
    line: Bytes,
    waiting: Vec<Id>,
    /// The method and headers of a request that needs no session.
    stateless: Option<(String, Routing)>,
    /// Whether sending it twice does no harm.
    repeatable: bool,
}

impl Relay {
    /// Creates the relay, which sends what the Host says to `output`.
    pub(crate) fn new(endpoint: Endpoint, output: mpsc::Sender<Vec<u8>>) -> Self {
        Self {
            session: Arc::new(Session::new(endpoint)),
            output,
            exchanges: JoinSet::new(),
            listeners: JoinSet::new(),
            running: HashMap::new(),
            listening: false,
        }
    }

    /// Relays until the input ends.
    pub(crate) async fn run(&mut self, mut input: mpsc::Receiver<Vec<u8>>) {
        while let Some(line) = input.recv().await {
            while self.exchanges.try_join_next().or_else(|| self.listeners.try_join_next()).is_some() {}
            self.running.retain(|_, task| !task.is_finished());
            if !line.trim_ascii().is_empty() {
                self.take(line.into()).await;
            }
        }
        let finished = async { while self.exchanges.join_next().await.is_some() {} };
        // What is not finished by then is cancelled.
        _ = timeout(DRAIN, finished).await;
    }

    /// Cancels what still runs, and ends the session.
    pub(crate) async fn close(mut self) {
        self.exchanges.shutdown().await;
        self.listeners.shutdown().await;
        self.session.end().await;
    }

    async fn take(&mut self, line: Bytes) {
        let mut exchange = Exchange {
            session: Arc::clone(&self.session),
            output: self.output.clone(),
            line: line.clone(),
            waiting: Vec::new(),
            stateless: None,
            repeatable: false,
        };
        match Message::batch(&line) {
            Ok(None) => {}
            Ok(Some(all)) => {
                for one in all {
                    if let Ok(Message::Request { id, method, params }) = Message::parse(one.as_bytes()) {
                        self.session.note(&method, params, &line.slice_ref(one.as_bytes())).await;
                        exchange.waiting.push(id);
                    }
                }
                self.exchanges.spawn(exchange.run());
                return;
            }
            Err(why) => return exchange.write(refusal(Some(&Id::null()), &why)).await,
        }
        match Message::parse(&line) {
            Ok(Message::Request { id, method, params }) => {
                exchange.waiting.push(id.clone());
                if method == "initialize" {
                    return self.initialize(exchange).await;
                }
                self.session.note(&method, params, &line).await;
                exchange.repeatable = method != "tools/call";
                let tasks =
                    if method == "subscriptions/listen" { &mut self.listeners } else { &mut self.exchanges };
                exchange.stateless = Routing::of(&method, params).map(|routing| (method, routing));
                self.running.insert(id, tasks.spawn(exchange.run()));
            }
            Ok(Message::Notification { method, params }) => {
                // Closing its stream cancels a request in every revision, and no answer follows.
                match Request::cancelled(&method, params).and_then(|id| self.running.remove(&id)) {
                    Some(task) => task.abort(),
                    None => self.notify(exchange),
                }
            }
            Ok(Message::Response { .. }) => self.notify(exchange),
            Err((id, why)) => exchange.write(refusal(Some(&id.unwrap_or_else(Id::null)), &why)).await,
        }
    }

    /// Sends what needs no answer. It means something only in a session.
    fn notify(&mut self, exchange: Exchange) {
        if self.session.ticket().is_some() {
            self.exchanges.spawn(exchange.run());
        }
    }

    /// Begins a session. Later lines wait: they belong in it, and no list may be read before its changes are heard.
    async fn initialize(&mut self, exchange: Exchange) {
        self.session.end().await;
        match self.session.begin(&exchange.line).await {
            Ok(answer) => exchange.write(answer).await,
            Err(error) => exchange.fail(&error).await,
        }
        if !self.listening && self.session.ticket().is_some() {
            self.listening = true;
            let opened = self.session.open().await;
            self.listeners.spawn(Arc::clone(&self.session).listen(opened, self.output.clone()));
        }
    }
}

impl Exchange {
    async fn run(mut self) {
        let outcome = Box::pin(self.deliver()).await;
        self.fail(&outcome.err().unwrap_or_else(|| broken("the answer ended early"))).await;
    }

    async fn deliver(&mut self) -> Result<(), Error> {
        let mut renewed = false;
        loop {
            let ticket = if self.stateless.is_none() { self.session.ticket() } else { None };
            let complete = |request| match &ticket {
                Some(ticket) => carrying(ticket.sign(request), &self.line),
                None => carrying(self.routed(request), &self.line),
            };
            let response = self.session.endpoint.send(Method::POST, self.repeatable, complete).await?;
            let status = response.status();
            let mut answers = messages(response);
            if status.is_success() {
                while let Some(message) = answers.next().await {
                    if !self.pass(message?).await {
                        return Err(endpoint::refusal(status, &[]).remedy("check --url: this is not MCP"));
                    }
                }
                return Ok(());
            }
            let body = answers.next().await.transpose()?.unwrap_or_default();
            // INVARIANT: a call under which the session ended may have run, and is not made again.
            if let Some(lost) = ticket
                && status == StatusCode::NOT_FOUND
                && !renewed
                && not_started(&body)
            {
                self.session.renew(&lost).await?;
                renewed = true;
                continue;
            }
            let error = endpoint::refusal(status, &body);
            if matches!(Message::parse(&body), Ok(Message::Response { id, .. }) if self.waiting.contains(&id))
            {
                self.pass(body).await;
            }
            return Err(error);
        }
    }

    /// Adds the headers that repeat a request of 2026-07-28.
    fn routed(&self, request: RequestBuilder) -> RequestBuilder {
        let Some((method, routing)) = &self.stateless else { return request };
        let request = request.header("mcp-protocol-version", &routing.version).header("mcp-method", method);
        routing.name.iter().fold(request, |request, name| request.header("mcp-name", name))
    }

    /// Writes a message of the Host, and notes which requests it answers. Returns whether it was JSON-RPC at all.
    async fn pass(&mut self, message: Vec<u8>) -> bool {
        let all = match Message::batch(&message) {
            Ok(Some(all)) => all.into_iter().map(str::as_bytes).collect(),
            _ => vec![&message[..]],
        };
        for one in all {
            match Message::parse(one) {
                Ok(Message::Response { id, .. }) => self.waiting.retain(|waiting| *waiting != id),
                Ok(_) => {}
                // The refusal of a malformed part of a batch has no id.
                Err(_) if serde_json::from_slice::<Value>(one).is_ok_and(|one| one["jsonrpc"] == "2.0") => {}
                Err(_) => return false,
            }
        }
        self.write(message).await;
        true
    }

    /// Answers the requests that still wait with an error.
    async fn fail(&self, error: &Error) {
        for id in &self.waiting {
            self.write(refusal(Some(id), &Refusal::undelivered(error))).await;
        }
    }

    async fn write(&self, message: Vec<u8>) {
        // Fails only when the client is gone, which ends the process.
        drop(self.output.send(message).await);
    }
}

/// Returns whether the Host says that it did nothing of a request.
fn not_started(body: &[u8]) -> bool {
    serde_json::from_slice::<Value>(body).is_ok_and(|answer| answer["error"]["data"]["started"] == false)
}
