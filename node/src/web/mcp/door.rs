use std::sync::Arc;

use aesp_audit::Refused;
use aesp_mcp::{
    Discovered, Headers, Id, Initialized, List, Listing, Message, Method, Refusal, Request as Asked,
    Revision, Threshold, answer, empty, refusal,
};
use aesp_proto::{
    Error, ErrorCode,
    v1::{ContractKind, ListToolsRequest, ListToolsResponse, Page, ToolSummary, mcp_session_ask::Said},
};
use axum::{
    body::{Body, Bytes, to_bytes},
    extract::{Request, State},
    http::{Extensions, HeaderMap, HeaderValue, StatusCode, header, request::Parts},
    response::{IntoResponse, Response},
};
use prometheus::Registry;
use serde::Serialize;

use super::{
    listen,
    metadata::challenge,
    metrics::Metrics,
    sessions::{Sessions, agent},
    threshold::host,
    told::Target,
};
use crate::{
    Config,
    guard::bearer,
    places::Places,
    tls::PeerInfo,
    web::{Front, login::Visitor, problem::problem},
};

pub(super) const SESSION_HEADER: &str = "mcp-session-id";
const JSON: &str = "application/json";
/// Tools on a page, unless there are fewer.
const PAGE: u32 = 100;
/// Clients that are told of changes at this node: one tenant's, and all.
const LISTENERS_A_TENANT: usize = 1_000;
const LISTENERS: usize = 10_000;

/// What the door's requests have in common.
pub(super) struct Door {
    pub(super) front: Front,
    pub(super) threshold: Threshold,
    /// Who issues tokens.
    pub(super) issuer: String,
    pub(super) sessions: Sessions,
    pub(super) listeners: Places,
    pub(super) metrics: Metrics,
    message_bytes: usize,
}

/// A request whose sender is known.
pub(super) struct Visit {
    pub(super) visitor: Visitor,
    pub(super) id: Id,
    pub(super) revision: Revision,
    /// The session that it names.
    pub(super) named: Option<String>,
    /// Whether its answer may come in parts.
    pub(super) streams: bool,
    /// The name that it came under.
    host: String,
}

/// Answers a message.
pub(super) async fn post(State(door): State<Arc<Door>>, request: Request) -> Response {
    door.take(request).await.unwrap_or_else(|refused| refused)
}

/// Ends a session.
pub(super) async fn delete(State(door): State<Arc<Door>>, request: Request) -> Response {
    let host = host(&request).unwrap_or_default().to_owned();
    let (parts, _) = request.into_parts();
    let visitor = match door.enter(&parts, &host).await {
        Ok(visitor) => visitor,
        Err(refused) => return refused,
    };
    let Some(session) = text(&parts.headers, SESSION_HEADER) else {
        return StatusCode::METHOD_NOT_ALLOWED.into_response();
    };
    match door.sessions.end(&visitor, session).await {
        Ok(()) => {
            door.front.conversations.subscribed.forget(session);
            StatusCode::NO_CONTENT.into_response()
        }
        Err(error) if error.code() == ErrorCode::SessionInvalid => StatusCode::NOT_FOUND.into_response(),
        Err(error) => problem(&error),
    }
}

pub(super) fn text<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

/// Tells whether a header names the media type.
pub(super) fn names(headers: &HeaderMap, name: header::HeaderName, media: &str) -> bool {
    let values = headers.get_all(name);
    let mut all = values.iter().filter_map(|value| value.to_str().ok()).flat_map(|value| value.split(','));
    all.any(|one| one.split(';').next().unwrap_or_default().trim().eq_ignore_ascii_case(media))
}

pub(super) fn json(status: u16, body: Vec<u8>) -> Response {
    let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    (status, [(header::CONTENT_TYPE, JSON)], body).into_response()
}

pub(super) fn refused(id: Option<&Id>, why: &Refusal) -> Response {
    json(why.status(), refusal(id, why))
}

impl Door {
    pub(super) fn new(front: Front, config: &Config, registry: &Registry) -> Result<Self, prometheus::Error> {
        let metrics = Metrics::register(registry)?;
        Ok(Self {
            front,
            threshold: Threshold::new(&config.mcp.hosts, &config.mcp.origins),
            issuer: config.issuer(),
            sessions: Sessions::new(),
            listeners: Places::new(metrics.listening.clone(), LISTENERS_A_TENANT, LISTENERS),
            metrics,
            message_bytes: config.limits.message_bytes as usize,
        })
    }

    /// Counts what came no further than the door, in the metrics and, together with its like, in the platform's log.
    pub(super) fn turn_away(&self, extensions: &Extensions, reason: &'static str) {
        self.metrics.refused.with_label_values(&[reason]).inc();
        self.front.context.recorder.observe_refused(Refused {
            source_ip: extensions.get::<PeerInfo>().and_then(|peer| peer.remote).map(|address| address.ip()),
            action: "mcp.request".into(),
            reason: reason.into(),
            tenant: None,
        });
    }

    /// Finds out who sent a request, or says how to become known.
    pub(super) async fn enter(&self, parts: &Parts, host: &str) -> Result<Visitor, Response> {
        let peer = parts.extensions.get::<PeerInfo>().cloned().unwrap_or_default();
        let visitor = self.front.visitor(&parts.headers, &peer).await;
        visitor.map_err(|error| {
            self.metrics.refused.with_label_values(&["credentials"]).inc();
            challenge(host, bearer(&parts.headers).is_some(), &error)
        })
    }

    async fn take(self: &Arc<Self>, request: Request) -> Result<Response, Response> {
        let host = host(&request).unwrap_or_default().to_owned();
        let (parts, body) = request.into_parts();
        let malformed = || self.turn_away(&parts.extensions, "message");
        // Pages can send anything else without asking first.
        if !names(&parts.headers, header::CONTENT_TYPE, JSON) {
            malformed();
            let error = Error::invalid("the body must be JSON").remedy("send content-type: application/json");
            return Err((StatusCode::UNSUPPORTED_MEDIA_TYPE, problem(&error)).into_response());
        }
        let visitor = self.enter(&parts, &host).await?;
        let body = self.read(body).await.inspect_err(|_| malformed())?;
        let headers = Headers {
            version: text(&parts.headers, "mcp-protocol-version"),
            method: text(&parts.headers, "mcp-method"),
            name: text(&parts.headers, "mcp-name"),
            session: text(&parts.headers, SESSION_HEADER),
        };
        let (id, method, params) = match Message::parse(&body) {
            Ok(Message::Request { id, method, params }) => (id, method, params),
            Ok(Message::Notification { method, params }) => {
                if let (Some(session), Some(id)) = (headers.session, Asked::cancelled(&method, params)) {
                    Box::pin(self.cancel(&visitor, session, id)).await;
                }
                return Ok(StatusCode::ACCEPTED.into_response());
            }
            Ok(Message::Response { id, result }) => {
                if let Some(session) = headers.session {
                    Box::pin(self.answered(&visitor, session, id, result)).await;
                }
                return Ok(StatusCode::ACCEPTED.into_response());
            }
            Err((id, why)) => {
                malformed();
                return Err(refused(id.as_ref(), &why));
            }
        };
        let asked = Asked::read(&headers, &method, params).map_err(|why| {
            malformed();
            refused(Some(&id), &why)
        })?;
        self.metrics.messages.with_label_values(&[&method, asked.revision.as_str()]).inc();
        let named = headers.session.filter(|_| asked.revision == Revision::Handshake).map(str::to_owned);
        let streams = names(&parts.headers, header::ACCEPT, "text/event-stream");
        let visit = Visit { visitor, id, revision: asked.revision, named, streams, host };
        self.serve(visit, asked).await
    }

    async fn read(&self, body: Body) -> Result<Bytes, Response> {
        let read = to_bytes(body, self.message_bytes).await;
        read.map_err(|_| {
            let error = Error::invalid("the message broke off, or is larger than this node takes");
            (StatusCode::PAYLOAD_TOO_LARGE, problem(&error)).into_response()
        })
    }

    async fn serve(self: &Arc<Self>, visit: Visit, asked: Asked) -> Result<Response, Response> {
        // What is seldom is boxed, or each call would carry and move the room that it takes.
        Ok(match asked.method {
            Method::Initialize { abilities, .. } => {
                let created = self.sessions.create(&visit.visitor, abilities).await;
                let session = created.map_err(|error| visit.failed(&error))?;
                self.front.conversations.followed.insert(session.clone(), ());
                let mut response = visit.reply(&Initialized::new());
                let session = HeaderValue::try_from(session).expect("an id is ASCII");
                response.headers_mut().insert(SESSION_HEADER, session);
                response
            }
            Method::Discover => visit.reply(&Discovered::new()),
            Method::Ping => {
                self.look(&visit).await?;
                visit.reply(&empty())
            }
            Method::SetLevel(level) => {
                self.look(&visit).await?;
                if let Some(session) = &visit.named {
                    let said = Said::Level(serde_json::json!(level).to_string());
                    Box::pin(self.relay(session, said, None)).await;
                }
                visit.reply(&empty())
            }
            Method::Complete(completing) => Box::pin(self.complete(&visit, &completing)).await?,
            Method::List { of, cursor } => {
                let page = Page { limit: PAGE, cursor };
                let listed = self.list(&visit.visitor, visit.named.as_deref(), kind(of), page).await;
                let listed = listed.map_err(|error| visit.failed(&error))?;
                visit.reply(&Listing::new(visit.revision, of, &listed.tools, listed.next_cursor))
            }
            Method::Subscribe { uri, wanted } => Box::pin(self.subscribe(&visit, uri, wanted)).await?,
            Method::Call(call) => self.call(visit, call, asked.meta).await,
            Method::Listen(filter) => Box::pin(listen::subscribe(Arc::clone(self), visit, filter)).await,
        })
    }

    /// Keeps the session that a request names, if it does, and refuses one that has ended.
    pub(super) async fn look(&self, visit: &Visit) -> Result<(), Response> {
        if visit.named.is_some() {
            let found = self.sessions.of(&visit.visitor, visit.named.as_deref()).await;
            found.map_err(|error| visit.failed(&error))?;
        }
        Ok(())
    }

    /// Lists what of a kind the caller may use.
    pub(super) async fn list(
        &self,
        visitor: &Visitor,
        named: Option<&str>,
        kind: ContractKind,
        page: Page,
    ) -> Result<ListToolsResponse, Error> {
        let only_reads = |_: &tonic::Status| true;
        let listed = self.within(visitor, named, only_reads, |session_id| {
            let request = ListToolsRequest { session_id, page: Some(page.clone()), kind: kind.into() };
            let mut agent = agent(visitor);
            async move { agent.list_tools(request).await.map(tonic::Response::into_inner) }
        });
        listed.await?
    }

    /// As [`list`](Self::list), the whole list.
    pub(super) async fn all(
        &self,
        visitor: &Visitor,
        named: Option<&str>,
        kind: ContractKind,
    ) -> Result<Vec<ToolSummary>, Error> {
        let mut all = Vec::new();
        let mut page = Page { limit: 1_000, cursor: String::new() };
        loop {
            let listed = self.list(visitor, named, kind, page.clone()).await?;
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

impl Visit {
    pub(super) fn reply(&self, result: &impl Serialize) -> Response {
        json(200, answer(self.revision, &self.id, result))
    }

    /// Says that there is no result.
    pub(super) fn failed(&self, error: &Error) -> Response {
        self.refused(error, Refusal::of(error))
    }

    /// As [`failed`](Self::failed), of something that was called.
    pub(super) fn failed_about(&self, target: &Target, error: &Error) -> Response {
        self.refused(error, Refusal::of(error).about(target.sought, &target.name))
    }

    fn refused(&self, error: &Error, why: Refusal) -> Response {
        match error.code() {
            _ if error.http_status() == 401 => challenge(&self.host, true, error),
            // Clients begin a new session when they hear it.
            ErrorCode::SessionInvalid if self.named.is_some() => json(404, refusal(Some(&self.id), &why)),
            _ => refused(Some(&self.id), &why),
        }
    }
}
