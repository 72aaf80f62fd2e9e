use std::sync::Arc;

use aesp_audit::Refused;
use aesp_mcp::{
    Accept, Capabilities, Discovered, Id, Initialized, List, Listing, Method, Refusal, Request as Asked,
    Revision, Threshold, answer, empty, refusal,
};
use aesp_node_config::Config;
use aesp_node_guard::{Slots, guard::bearer};
use aesp_node_tls::PeerInfo;
use aesp_proto::{
    Error, ErrorCode, actions,
    v1::{
        ContractKind, ListToolsRequest, ListToolsResponse, Page, ToolSummary, ToolWrapper,
        mcp_session_ask::Said,
    },
};
use axum::{
    extract::{Request, State},
    http::{Extensions, HeaderMap, HeaderValue, StatusCode, header, request::Parts},
    response::{IntoResponse, Response},
};
use prometheus::Registry;
use serde::Serialize;

use super::{
    listen,
    metadata::{self, challenge},
    metrics::Metrics,
    notifications::Target,
    sessions::{Sessions, agent},
};
use crate::{Front, login::HttpCaller, problem::problem};

pub(super) const SESSION_HEADER: &str = "mcp-session-id";
const JSON: &str = "application/json";
/// The most entries that `ListTools` returns at a time.
const PAGE: u32 = 1_000;
/// Clients that listen for changes at this node: one tenant's, and all.
const LISTENERS_A_TENANT: usize = 1_000;
const LISTENERS: usize = 10_000;
/// Unfinished tasks that this node runs: one tenant's, and all.
const TASKS_A_TENANT: usize = 1_000;
const TASKS: usize = 4_000;

/// What the endpoint's requests have in common.
pub(super) struct Endpoint {
    pub(super) front: Front,
    pub(super) threshold: Threshold,
    /// Who issues tokens.
    pub(super) issuer: String,
    pub(super) sessions: Sessions,
    pub(super) listeners: Slots,
    pub(super) tasks: Slots,
    pub(super) metrics: Metrics,
    pub(super) message_bytes: usize,
}

/// A request whose sender is known.
#[derive(Clone)]
pub(super) struct McpRequest {
    pub(super) client: HttpCaller,
    pub(super) id: Id,
    pub(super) revision: Revision,
    /// What its client has declared.
    pub(super) capabilities: Capabilities,
    /// The session that it names, which lived when the request came.
    pub(super) named: Option<String>,
    /// Whether it came to a toolset in search mode.
    pub(super) searches: bool,
    /// Whether its answer may come in parts.
    pub(super) streams: bool,
    /// Where to log in. Nothing in a batch, whose parts can't have an HTTP status of their own.
    pub(super) metadata: Option<String>,
}

/// Ends a session.
pub(super) async fn delete(State(endpoint): State<Arc<Endpoint>>, request: Request) -> Response {
    let metadata = metadata::address(&request);
    let (parts, _) = request.into_parts();
    let client = match endpoint.enter(&parts, &metadata).await {
        Ok(client) => client,
        Err(refused) => return refused,
    };
    let Some(session) = text(&parts.headers, SESSION_HEADER) else {
        return StatusCode::METHOD_NOT_ALLOWED.into_response();
    };
    match endpoint.sessions.end(&client, session).await {
        Ok(()) => {
            endpoint.front.conversations.subscribed.forget(session);
            StatusCode::NO_CONTENT.into_response()
        }
        Err(error) if error.code() == ErrorCode::SessionInvalid => StatusCode::NOT_FOUND.into_response(),
        Err(error) => problem(&error),
    }
}

/// Returns the value of a header; an empty one is none.
pub(super) fn text<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok().filter(|value| !value.is_empty())
}

pub(super) fn accept(headers: &HeaderMap) -> Accept {
    Accept::read(headers.get_all(header::ACCEPT).iter().filter_map(|value| value.to_str().ok()))
}

pub(super) fn json(status: u16, body: Vec<u8>) -> Response {
    let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    (status, [(header::CONTENT_TYPE, JSON)], body).into_response()
}

pub(super) fn refused(id: Option<&Id>, why: &Refusal) -> Response {
    json(why.status(), refusal(id, why))
}

impl Endpoint {
    pub(super) fn new(front: Front, config: &Config, registry: &Registry) -> Result<Self, prometheus::Error> {
        let metrics = Metrics::register(registry)?;
        Ok(Self {
            front,
            threshold: Threshold::new(&config.mcp.hosts, &config.mcp.origins),
            issuer: config.issuer(),
            sessions: Sessions::new(),
            listeners: Slots::new(metrics.listening.clone(), LISTENERS_A_TENANT, LISTENERS),
            tasks: Slots::new(metrics.tasks.clone(), TASKS_A_TENANT, TASKS),
            metrics,
            message_bytes: config.limits.message_bytes as usize,
        })
    }

    /// Counts a request that the endpoint rejected, in the metrics and, aggregated, in the platform log.
    pub(super) fn count_rejection(&self, extensions: &Extensions, reason: &'static str) {
        self.metrics.refused.with_label_values(&[reason]).inc();
        self.front.handles.recorder.observe_refused(Refused {
            source_ip: extensions.get::<PeerInfo>().and_then(|peer| peer.remote).map(|address| address.ip()),
            action: actions::MCP_REQUEST.into(),
            reason: reason.into(),
            tenant: None,
        });
    }

    /// Finds out who sent a request, or says how to become known.
    pub(super) async fn enter(&self, parts: &Parts, metadata: &str) -> Result<HttpCaller, Response> {
        let client = self.authenticate(parts).await;
        client.map_err(|error| challenge(metadata, bearer(&parts.headers).is_some(), &error))
    }

    /// Finds out who sent a request, and counts a refusal.
    pub(super) async fn authenticate(&self, parts: &Parts) -> Result<HttpCaller, Error> {
        let peer = parts.extensions.get::<PeerInfo>().cloned().unwrap_or_default();
        let client = self.front.authenticate(&parts.headers, &peer).await;
        client.inspect_err(|_| self.metrics.refused.with_label_values(&["credentials"]).inc())
    }

    pub(super) async fn serve(
        self: &Arc<Self>,
        mcp_request: McpRequest,
        asked: Asked,
    ) -> Result<Response, Response> {
        // What is seldom is boxed, or each call would carry and move the room that it takes.
        Ok(match asked.method {
            Method::Initialize { capabilities } => {
                let created =
                    self.sessions.create(&mcp_request.client, mcp_request.revision, capabilities).await;
                let session = created.map_err(|error| mcp_request.failed(&error))?;
                self.front.conversations.followed.insert(session.clone(), ());
                let instructions = Box::pin(self.instructions(&mcp_request.client, Some(&session))).await;
                let mut response = mcp_request.reply(&Initialized::new(mcp_request.revision, &instructions));
                let session = HeaderValue::try_from(session).expect("an id is ASCII");
                response.headers_mut().insert(SESSION_HEADER, session);
                response
            }
            Method::Discover => {
                let instructions = Box::pin(self.instructions(&mcp_request.client, None)).await;
                mcp_request.reply(&Discovered::new(&instructions))
            }
            Method::Task(method) => Box::pin(self.serve_task(mcp_request, method)).await,
            Method::Ping => mcp_request.reply(&empty()),
            Method::SetLevel(level) => {
                if let Some(session) = &mcp_request.named {
                    let said = Said::Level(serde_json::json!(level).to_string());
                    Box::pin(self.relay(session, said, None)).await;
                }
                mcp_request.reply(&empty())
            }
            Method::Complete(completing) => Box::pin(self.complete(&mcp_request, &completing)).await?,
            Method::List { of: List::Tools, .. } if mcp_request.searches => {
                mcp_request.reply(&Listing::of_wrappers(mcp_request.revision))
            }
            Method::List { of, cursor } => {
                let page = Box::pin(self.page(&mcp_request, of, cursor)).await;
                mcp_request.reply(&page.map_err(|error| mcp_request.failed(&error))?)
            }
            Method::Subscribe { uri, wanted } => Box::pin(self.subscribe(&mcp_request, uri, wanted)).await?,
            Method::Call(call) if mcp_request.searches => {
                Box::pin(self.unwrap_call(mcp_request, call, asked.meta)).await
            }
            Method::Call(call) => self.call(mcp_request, call, asked.meta, ToolWrapper::Unspecified).await,
            Method::Listen(filter) => {
                Box::pin(listen::subscribe(Arc::clone(self), mcp_request, filter)).await
            }
        })
    }

    /// Gathers the service's pages into one that is as large as clients can take.
    async fn page(&self, mcp_request: &McpRequest, of: List, mut cursor: String) -> Result<Listing, Error> {
        let list = |limit, cursor| {
            self.list(&mcp_request.client, mcp_request.named.as_deref(), kind(of), Page { limit, cursor })
        };
        let mut listing =
            Listing::empty(mcp_request.revision, of).showing_apps(mcp_request.capabilities.apps);
        loop {
            let listed = list(PAGE, cursor.clone()).await?;
            let taken = listing.fill(&listed.tools);
            if taken < listed.tools.len() {
                // Cursors are the service's own, so it is asked for the one behind what was taken.
                if taken > 0 {
                    cursor = list(u32::try_from(taken).unwrap_or(PAGE), cursor).await?.next_cursor;
                }
                return Ok(listing.followed_by(cursor));
            }
            if listed.next_cursor.is_empty() {
                return Ok(listing);
            }
            cursor = listed.next_cursor;
        }
    }

    /// Lists what of a kind the caller may use.
    pub(super) async fn list(
        &self,
        client: &HttpCaller,
        named: Option<&str>,
        kind: ContractKind,
        page: Page,
    ) -> Result<ListToolsResponse, Error> {
        let only_reads = |_: &tonic::Status| true;
        let listed = self.within(client, named, only_reads, |session_id| {
            let request = ListToolsRequest { session_id, page: Some(page.clone()), kind: kind.into() };
            let mut agent = agent(client);
            async move { agent.list_tools(request).await.map(tonic::Response::into_inner) }
        });
        let mut listed = listed.await??;
        let names = self.front.handles.calls.mcp_names(&client.caller).await?;
        for entry in &mut listed.tools {
            names.qualify(entry).await?;
        }
        Ok(listed)
    }

    /// As [`list`](Self::list), the whole list.
    pub(super) async fn all(
        &self,
        client: &HttpCaller,
        named: Option<&str>,
        kind: ContractKind,
    ) -> Result<Vec<ToolSummary>, Error> {
        let mut all = Vec::new();
        let mut page = Page { limit: PAGE, cursor: String::new() };
        loop {
            let listed = self.list(client, named, kind, page.clone()).await?;
            all.extend(listed.tools);
            if listed.next_cursor.is_empty() {
                return Ok(all);
            }
            page.cursor = listed.next_cursor;
        }
    }
}

/// Returns as what the Host's services know what is in a list.
pub(super) fn kind(of: List) -> ContractKind {
    match of {
        List::Tools => ContractKind::Tool,
        List::Resources | List::Templates => ContractKind::Resource,
        List::Prompts => ContractKind::Prompt,
    }
}

impl McpRequest {
    pub(super) fn reply(&self, result: &impl Serialize) -> Response {
        json(200, answer(self.revision, &self.id, result))
    }

    /// Says that there is no result, of a request that has had no effect.
    pub(super) fn failed(&self, error: &Error) -> Response {
        let why = Refusal::of(error);
        self.refused(error, if error.code() == ErrorCode::SessionInvalid { why.not_started() } else { why })
    }

    /// As [`failed`](Self::failed), of something that was called.
    pub(super) fn failed_about(&self, target: &Target, error: &Error) -> Response {
        self.refused(error, Refusal::of(error).about(target.sought, &target.name))
    }

    fn refused(&self, error: &Error, why: Refusal) -> Response {
        match (error.code(), &self.metadata) {
            (_, Some(metadata)) if error.http_status() == 401 => challenge(metadata, true, error),
            // Clients begin a new session when they hear it.
            (ErrorCode::SessionInvalid, _) if self.named.is_some() => {
                json(404, refusal(Some(&self.id), &why))
            }
            _ => refused(Some(&self.id), &why),
        }
    }
}
