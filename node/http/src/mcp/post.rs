//! Parses a POST into the JSON-RPC requests that it contains.

use std::sync::Arc;

use aesp_call::Work;
use aesp_mcp::{Accept, Headers, Id, Message, Method, Refusal, Request as Asked, Revision, is_json, refusal};
use aesp_node_guard::guard::bearer;
use aesp_proto::{Error, ErrorCode};
use axum::{
    body::{Body, Bytes, to_bytes},
    extract::{Request, State},
    http::{StatusCode, header, request::Parts},
    response::{IntoResponse, Response},
};

use super::{
    endpoint::{Endpoint, McpRequest, SESSION_HEADER, accept, json, refused, text},
    events::as_events,
    metadata::{self, challenge},
    outage,
    sessions::Terms,
};
use crate::{login::HttpCaller, problem::problem};

/// What the messages of one POST have in common.
pub(super) struct Post {
    pub(super) parts: Parts,
    /// Where the endpoint's OAuth metadata is.
    pub(super) metadata: String,
    pub(super) accept: Accept,
    /// Whether there are several.
    pub(super) batched: bool,
}

/// Answers a message or a batch.
pub(super) async fn post(State(endpoint): State<Arc<Endpoint>>, request: Request) -> Response {
    endpoint.take(request).await.unwrap_or_else(|refused| refused)
}

impl Post {
    pub(super) fn headers(&self) -> Headers<'_> {
        let all = &self.parts.headers;
        Headers {
            version: text(all, "mcp-protocol-version"),
            method: text(all, "mcp-method"),
            name: text(all, "mcp-name"),
            session: text(all, SESSION_HEADER),
        }
    }

    /// Refuses a whole batch, because its session can't be used.
    pub(super) fn failed(&self, error: &Error) -> Response {
        if error.code() == ErrorCode::SessionInvalid {
            return json(404, refusal(Some(&Id::null()), &Refusal::of(error).not_started()));
        }
        challenge(&self.metadata, true, error)
    }
}

impl Endpoint {
    async fn take(self: &Arc<Self>, request: Request) -> Result<Response, Response> {
        let metadata = metadata::address(&request);
        let (parts, body) = request.into_parts();
        // Pages can send anything else without asking first.
        if !text(&parts.headers, header::CONTENT_TYPE.as_str()).is_some_and(is_json) {
            self.count_rejection(&parts.extensions, "message");
            let error = Error::invalid("the body must be JSON").remedy("send content-type: application/json");
            return Err((StatusCode::UNSUPPORTED_MEDIA_TYPE, problem(&error)).into_response());
        }
        let client = match self.authenticate(&parts).await {
            Ok(client) => client,
            Err(error) if self.is_outage(&error) => {
                return Err(Box::pin(outage::refuse_unread(&parts.headers, body, &error)).await);
            }
            Err(error) => return Err(challenge(&metadata, bearer(&parts.headers).is_some(), &error)),
        };
        let body =
            self.read(body).await.inspect_err(|_| self.count_rejection(&parts.extensions, "message"))?;
        let _tracked = self.front.handles.calls.drain().track(Work::Request);
        let accept = accept(&parts.headers);
        let post = Post { parts, metadata, accept, batched: false };
        let response = match Message::batch(&body).map_err(|why| self.malformed(&post, None, &why))? {
            Some(all) => {
                let all = all.into_iter().map(|one| body.slice_ref(one.as_bytes())).collect();
                Box::pin(self.batch(post, client, &body, all)).await
            }
            None => self.message(&post, client, &body).await,
        };
        if accept.events && !accept.json && response.status() == StatusCode::OK {
            return Ok(as_events(response).await);
        }
        Ok(response)
    }

    async fn read(&self, body: Body) -> Result<Bytes, Response> {
        let most = self.message_bytes;
        to_bytes(body, most).await.map_err(|_| {
            let error = Error::invalid(format!("the message broke off, or is larger than {most} bytes"))
                .remedy("send less, or have an administrator raise limits.message_bytes");
            (StatusCode::PAYLOAD_TOO_LARGE, problem(&error)).into_response()
        })
    }

    /// Answers one message.
    pub(super) async fn message(self: &Arc<Self>, post: &Post, client: HttpCaller, body: &[u8]) -> Response {
        let headers = post.headers();
        let (id, method, params) = match Message::parse(body) {
            Ok(Message::Request { id, method, params }) => (id, method, params),
            Ok(Message::Notification { method, params }) => {
                if let Some(session) = headers.session
                    && let Some(id) = Asked::cancelled(&method, params)
                {
                    Box::pin(self.cancel(&client, session, id)).await;
                }
                return StatusCode::ACCEPTED.into_response();
            }
            Ok(Message::Response { id, result }) => {
                if let Some(session) = headers.session {
                    Box::pin(self.answered(&client, session, id, result)).await;
                }
                return StatusCode::ACCEPTED.into_response();
            }
            Err((id, why)) => return self.malformed(post, id, &why),
        };
        let asked = match Asked::read(&headers, &method, params) {
            Ok(asked) => asked,
            Err(why) => return self.malformed(post, Some(id), &why),
        };
        let begins = matches!(asked.method, Method::Initialize { .. });
        if begins && post.batched {
            return self.malformed(
                post,
                Some(id),
                &Refusal::invalid_request("initialize is not sent in a batch"),
            );
        }
        let mut mcp_request = McpRequest {
            client,
            id,
            revision: asked.revision,
            capabilities: asked.meta.capabilities(),
            named: if asked.revision.has_sessions() && !begins {
                headers.session.map(str::to_owned)
            } else {
                None
            },
            searches: false,
            streams: post.accept.events,
            metadata: (!post.batched).then(|| post.metadata.clone()),
        };
        if let Some(session) = &mcp_request.named {
            match self.sessions.terms(&mcp_request.client, session).await {
                Ok(Terms { revision, capabilities }) => {
                    // A session that was not begun by `initialize`, or by an earlier release, has none.
                    let usual = headers.version.map_or(Revision::Handshake, |_| asked.revision);
                    mcp_request.revision = revision.unwrap_or(usual);
                    mcp_request.capabilities = capabilities;
                }
                Err(error) => return mcp_request.failed(&error),
            }
        }
        if let Err(refused) = self.check_toolset(&mut mcp_request).await {
            return refused;
        }
        self.metrics.messages.with_label_values(&[&method, mcp_request.revision.as_str()]).inc();
        self.serve(mcp_request, asked).await.unwrap_or_else(|refused| refused)
    }

    /// Counts and refuses what is no message of the protocol.
    pub(super) fn malformed(&self, post: &Post, id: Option<Id>, why: &Refusal) -> Response {
        self.count_rejection(&post.parts.extensions, "message");
        // JSON-RPC writes null for an id that could not be read; since 2025-11-25 MCP leaves it out.
        let older = post.headers().revision().is_ok_and(|revision| revision < Revision::Handshake);
        refused(id.or_else(|| older.then(Id::null)).as_ref(), why)
    }
}
