//! One MCP server, and the client that speaks to it.

use std::{collections::HashMap, sync::Arc, time::Duration};

use aesp_mcp::Abilities;
use aesp_sdk::CallContext;
use futures::{FutureExt as _, future::BoxFuture};
use http::{HeaderName, HeaderValue};
use rmcp::{
    ClientCacheConfig,
    model::{ErrorCode, InputResponses, ProtocolVersion, ServerCapabilities},
    service::{
        ClientLifecycleMode, Peer, QuitReason, RoleClient, ServiceError, serve_client_with_lifecycle_and_ct,
    },
    transport::{
        IntoTransport, StreamableHttpClientTransport, TokioChildProcess,
        streamable_http_client::StreamableHttpClientTransportConfig,
    },
};
use secrecy::ExposeSecret;
use serde_json::{Value, json};
use tokio::{
    sync::{Mutex, Notify, OnceCell, broadcast},
    task::{JoinError, JoinHandle},
    time::timeout,
};
use tokio_util::sync::{CancellationToken, DropGuard};
use tracing::{debug, warn};

use crate::{
    Error, Upstream, desk::Desk, inventory::Inventory, listener::Listener, pass::Outcome, stderr,
    workload::Workload,
};

/// How long a server may take to introduce itself and to list its tools.
const START_LIMIT: Duration = Duration::from_secs(30);

/// Requests to one server over HTTP at once; its Runtime's concurrency bounds them before.
const CALLS: usize = 1_024;

/// How many changed resources wait for those who are told of them.
const UPDATES: usize = 256;

/// Our end of the line to a server. Cheap to clone.
#[derive(Clone)]
pub(crate) struct End {
    pub(crate) peer: Peer<RoleClient>,
    /// The URIs of resources that the server says have changed.
    pub(crate) updated: broadcast::Sender<String>,
    /// Where calls wait for what it asks; only if it may ask, and asks while it works.
    desk: Option<Desk>,
    workload: Workload,
    /// Keeps a caller's own server for as long as something goes on there.
    _kept: Option<Arc<OnceCell<Server>>>,
}

impl End {
    pub(crate) fn keeping(self, server: Arc<OnceCell<Server>>) -> Self {
        Self { _kept: Some(server), ..self }
    }

    /// Tells whether the server speaks the newest revision.
    pub(crate) fn is_newest(&self) -> bool {
        self.peer.peer_info().is_some_and(|info| info.protocol_version >= ProtocolVersion::V_2026_07_28)
    }

    /// Returns what a caller answers to what the server asked before, and what the server wanted back.
    pub(crate) fn returned(&self, context: &CallContext) -> (Option<InputResponses>, Option<String>) {
        let answers = &context.answers;
        if self.desk.is_some() || answers.responses.is_empty() && answers.state.is_none() {
            return (None, None);
        }
        (Some(answers.responses.clone().into_iter().collect()), answers.state.clone())
    }

    /// Tells whether a call only brings the answer that the server waits for within an earlier one.
    pub(crate) fn continues(&self, context: &CallContext) -> bool {
        self.desk.is_some() && context.answers.state.is_some()
    }

    /// Waits until the server has done what is asked of it.
    pub(crate) async fn attend(&self, context: &CallContext, begun: BoxFuture<'static, Outcome>) -> Outcome {
        let working = self.workload.begin();
        match &self.desk {
            // The server is at it also while it waits for its caller's answer.
            Some(desk) => desk.attend(context, begun.inspect(move |_| drop(working)).boxed()).await,
            None => begun.await,
        }
    }
}

/// A server that runs. Dropping it stops it.
pub(crate) struct Server {
    end: End,
    changed: Arc<Notify>,
    ended: JoinHandle<Result<QuitReason, JoinError>>,
    stop: DropGuard,
    program: String,
    may_ask: Abilities,
    inventory: Mutex<Inventory>,
}

/// What happens to a server by itself.
pub(crate) enum Event {
    /// It says that it has other tools, prompts or resources now.
    Changed,
    /// Its process ended, or it closed its end of the line.
    Ended,
}

impl Server {
    /// Starts the server, and asks what it has.
    pub(crate) async fn introduced(upstream: &Upstream) -> Result<(Self, Value), Error> {
        let server = Self::start(upstream).await?;
        match server.list().await {
            Ok(list) => Ok((server, list)),
            Err(error) => {
                server.stop().await;
                Err(error)
            }
        }
    }

    /// Starts the server, or connects to it, and waits until it has introduced itself.
    pub(crate) async fn start(upstream: &Upstream) -> Result<Self, Error> {
        let program = upstream.name().to_owned();
        match upstream {
            Upstream::Command(command) => {
                let group = command.to_group(&command.secrets.read().await?);
                let spawned = command
                    .confinement
                    .spawn(|| TokioChildProcess::builder(group).stderr(std::process::Stdio::piped()).spawn());
                let refused = |source| Error::Spawn { program: program.clone(), source };
                let (child, errors) = spawned.map_err(refused)?;
                debug!(program, pid = child.id(), "mcp server started");
                if let Some(errors) = errors {
                    tokio::spawn(stderr::log(errors, program.clone()));
                }
                if let Some(pid) = child.id() {
                    command.limits.apply(pid).map_err(refused)?;
                }
                Self::greet(child, ClientLifecycleMode::Initialize, program, command.may_ask).await
            }
            Upstream::Http(endpoint) => {
                let mut headers = HashMap::new();
                for (name, value) in endpoint.headers.read().await? {
                    let refused =
                        || Error::Address { url: program.clone(), reason: format!("{name} is no header") };
                    let key = HeaderName::try_from(&name).map_err(|_| refused())?;
                    let mut value = HeaderValue::try_from(value.expose_secret()).map_err(|_| refused())?;
                    value.set_sensitive(true);
                    headers.insert(key, value);
                }
                let mut config = StreamableHttpClientTransportConfig::with_uri(endpoint.url());
                config.custom_headers = headers;
                config.max_concurrent_requests = CALLS;
                let transport = StreamableHttpClientTransport::with_client(endpoint.client()?, config);
                let either = ClientLifecycleMode::Auto {
                    preferred_versions: vec![ProtocolVersion::V_2026_07_28],
                    legacy_version: None,
                };
                Self::greet(transport, either, program, endpoint.may_ask).await
            }
        }
    }

    async fn greet<T, E, A>(
        transport: T,
        lifecycle: ClientLifecycleMode,
        program: String,
        may_ask: Abilities,
    ) -> Result<Self, Error>
    where
        T: IntoTransport<RoleClient, E, A>,
        E: std::error::Error + Send + Sync + 'static,
    {
        let changed = Arc::new(Notify::new());
        let stop = CancellationToken::new();
        let updated = broadcast::Sender::new(UPDATES);
        let desk = Desk::default();
        let listener =
            Listener { changed: Arc::clone(&changed), updated: updated.clone(), may_ask, desk: desk.clone() };
        let handshake = serve_client_with_lifecycle_and_ct(listener, transport, lifecycle, stop.clone());
        let service = timeout(START_LIMIT, handshake)
            .await
            .map_err(|_| Error::Silent { program: program.clone(), limit: START_LIMIT })?
            .map_err(|source| Error::Handshake { program: program.clone(), source: Box::new(source) })?;
        // A list from the library's cache would hide that the server has changed, or fails.
        service.peer().set_response_cache_config(ClientCacheConfig::disabled()).await;
        let mut end = End {
            peer: service.peer().clone(),
            updated,
            desk: None,
            workload: Workload::default(),
            _kept: None,
        };
        end.desk = (may_ask != Abilities::default() && !end.is_newest()).then_some(desk);
        Ok(Self {
            end,
            changed,
            ended: tokio::spawn(service.waiting()),
            stop: stop.drop_guard(),
            program,
            may_ask,
            inventory: Mutex::default(),
        })
    }

    pub(crate) fn end(&self) -> End {
        self.end.clone()
    }

    /// Returns what it has now: the result of `tools/list`, with its prompts, resources, templates and capabilities beside the tools, and with
    /// what it may ask.
    pub(crate) async fn list(&self) -> Result<Value, Error> {
        timeout(START_LIMIT, self.everything())
            .await
            .map_err(|_| Error::Silent { program: self.program.clone(), limit: START_LIMIT })?
            .map_err(|source| Error::List { program: self.program.clone(), source })
    }

    /// See [`Inventory::has`].
    pub(crate) async fn has(&self, fingerprint: &str, period: Duration) -> Option<bool> {
        self.inventory.lock().await.has(self, fingerprint, period).await
    }

    /// Tells, once, whether it has said that it has something else.
    pub(crate) fn has_changed(&self) -> bool {
        self.changed.notified().now_or_never().is_some()
    }

    /// Waits for the calls that it works on now.
    pub(crate) async fn done(&self) {
        self.end.workload.done().await;
    }

    /// As [`list`](Self::list), however long it takes.
    pub(crate) async fn everything(&self) -> Result<Value, ServiceError> {
        let peer = &self.end.peer;
        let capabilities = peer.peer_info().map(|info| info.capabilities.clone()).unwrap_or_default();
        let mut list = json!({
            "capabilities": capabilities,
            "clientCapabilities": self.may_ask.to_capabilities(),
            "tools": [],
        });
        // A server that says nothing of tools may have some all the same.
        if capabilities.tools.is_some() || capabilities == ServerCapabilities::default() {
            list["tools"] = json!(or_none(peer.list_all_tools().await)?);
        }
        if capabilities.prompts.is_some() {
            list["prompts"] = json!(or_none(peer.list_all_prompts().await)?);
        }
        if capabilities.resources.is_some() {
            list["resources"] = json!(or_none(peer.list_all_resources().await)?);
            list["resourceTemplates"] = json!(or_none(peer.list_all_resource_templates().await)?);
        }
        Ok(list)
    }

    /// Waits until it has something else or has ended; not to be asked again after the end.
    pub(crate) async fn next(&mut self) -> Event {
        let ended = tokio::select! {
            ended = &mut self.ended => ended,
            () = self.changed.notified() => return Event::Changed,
        };
        match ended {
            Ok(Ok(reason)) => debug!(program = self.program, ?reason, "mcp server ended"),
            Ok(Err(error)) | Err(error) => warn!(program = self.program, %error, "mcp client broke"),
        }
        Event::Ended
    }

    /// Stops it: closes its standard input, sends SIGTERM after 3 seconds and SIGKILL after 3 more (as the MCP
    /// specification asks of stdio clients), and waits until it is gone.
    pub(crate) async fn stop(mut self) {
        drop(self.stop);
        if !self.ended.is_finished() {
            drop((&mut self.ended).await);
        }
    }
}

/// Takes a list that the server does not know how to make for an empty one: many have resources and nothing to say of templates.
fn or_none<T>(listed: Result<Vec<T>, ServiceError>) -> Result<Vec<T>, ServiceError> {
    match listed {
        Err(ServiceError::McpError(refusal)) if refusal.code == ErrorCode::METHOD_NOT_FOUND => Ok(Vec::new()),
        listed => listed,
    }
}
