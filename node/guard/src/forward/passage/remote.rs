//! One attempt at another node: sends the request over the peer link, and rechecks permissions before the answer goes out.

use std::sync::Arc;

use aesp_call::{Source, View, Work};
use aesp_cluster::peer::{Answer, NotSent, PeerError, Topic};
use aesp_node_tls::PeerInfo;
use aesp_proto::{
    Error, ErrorCode, Incarnation, Operation,
    v1::{ForwardedRequest, PeerAsk, forwarded_part::Part, forwarded_request::Credentials, peer_ask::Ask},
};
use aesp_trace::{Span, SpanKind, TraceContext};
use axum::{body::Body, response::Response};
use bytes::Bytes;
use futures::StreamExt;
use http::Request;
use prost::Message;
use tokio::time::Instant;
use tower::Service;

use super::{Again, Passage};
use crate::{
    forward::{
        about::{About, call},
        answer::{Gathered, Passing},
        wire,
    },
    guard::bearer,
};

impl<S> Passage<S>
where
    S: Service<Request<Body>, Response = Response, Error = !> + Clone + Send + Sync + 'static,
    S::Future: Send,
{
    /// Has another node answer it.
    pub(super) async fn there(&self, owner: Incarnation) -> Result<Response, Again> {
        let Some(peers) = self.gateway.handles.others.peers() else { return Err(Again::because("not_sent")) };
        let tracked = self.gateway.drain().track(Work::Forwarded);
        let began = Instant::now();
        let checked_view = self.current_view();
        let parent = self.caller.source().trace;
        let span = self.gateway.handles.calls.tracer().span(parent, SpanKind::Client, "forward");
        let payload = match self.ask(checked_view.as_deref(), span.as_ref().map(Span::context).or(parent)) {
            Ok(payload) => payload,
            Err(error) => return Ok(self.refusal(error)),
        };
        let mut parts = match peers.request(owner, Topic::Forward, payload) {
            Ok(parts) => parts,
            Err(PeerError::NotSent(NotSent::TooLarge)) => {
                return Ok(self.refusal(Error::invalid("the message is too large to forward")));
            }
            Err(_) => return Err(Again::because("not_sent")),
        };
        let head = match self.part(&mut parts).await {
            Ok(Some(Part::Head(head))) => head,
            Ok(Some(Part::Elsewhere(redirect))) => {
                let hint = (redirect.owner > 0).then_some(Incarnation(redirect.owner));
                return Err(Again { reason: "moved", hint });
            }
            Ok(_) => return self.lost(),
            Err(broken) => return self.broken(broken),
        };
        if self.method.streams
            && let About::Session(session) = self.about
        {
            self.count("answered");
            let passing = Passing {
                gateway: Arc::clone(&self.gateway),
                caller: self.caller.clone(),
                session,
                body: self.body.clone(),
                checked_view,
                parts,
                ended: false,
                _span: span,
                _tracked: tracked,
            };
            return Ok(passing.response(head));
        }
        let mut gathered = Gathered::new(head);
        loop {
            match self.part(&mut parts).await {
                Ok(Some(part)) => gathered.add(part),
                Ok(None) if gathered.is_whole() => break,
                Ok(None) => return self.lost(),
                Err(broken) => return self.broken(broken),
            }
        }
        // INVARIANT R1: what the owner permitted may have been revoked while it was on its way.
        // An unknown outcome discloses nothing, and a refusal in its place would say that the tool didn't run.
        if self.gateway.changed(&self.caller, checked_view.as_ref()) && !gathered.is_outcome_unknown() {
            if self.method.repeatable {
                if !Box::pin(self.permits_unnamed_call(checked_view)).await {
                    return Err(Again::because("rights"));
                }
            } else if let Err(error) = self.gateway.handles.authenticator.recheck(&self.caller).await {
                self.count("withheld");
                return Ok(self.refusal(self.gateway.withhold(&self.caller, &self.action(), error).await));
            }
        }
        let added = began.elapsed().saturating_sub(gathered.served());
        self.gateway.metrics.added_seconds.observe(added.as_secs_f64());
        self.count("answered");
        Ok(gathered.response())
    }

    /// Returns whether the request is an unnamed call that the current permissions allow. The owner may have kept no outcome of it, so
    /// asking again would run the tool again.
    async fn permits_unnamed_call(&self, mut checked_view: Option<Arc<View>>) -> bool {
        if !self.method.is_call {
            return false;
        }
        let Some(request) = call(&self.body).filter(|request| request.unnamed) else { return false };
        let calls = &self.gateway.handles.calls;
        while self.gateway.changed(&self.caller, checked_view.as_ref()) {
            let now = self.current_view();
            if calls.may_pass_on(&self.caller, request.clone(), checked_view.as_deref()).await.is_err() {
                return false;
            }
            checked_view = now;
        }
        true
    }

    async fn part(&self, parts: &mut Answer) -> Result<Option<Part>, PeerError> {
        match parts.next().await {
            Some(Ok(payload)) => wire::decode(payload).map(Some).map_err(PeerError::Refused),
            Some(Err(error)) => Err(error),
            None => Ok(None),
        }
    }

    fn broken(&self, error: PeerError) -> Result<Response, Again> {
        match error {
            PeerError::NotSent(_) => Err(Again::because("not_sent")),
            PeerError::Lost => self.lost(),
            PeerError::Refused(error) => {
                self.count("refused");
                Ok(self.refusal(error))
            }
        }
    }

    /// The owner was lost while it may have worked on the request.
    fn lost(&self) -> Result<Response, Again> {
        if self.method.repeatable {
            return Err(Again::because("lost"));
        }
        self.count("lost");
        let error =
            Error::new(ErrorCode::OutcomeUnknown, "the session's owner was lost; the request may have run");
        Ok(self.refusal(error.remedy("check the session or its calls before you retry")))
    }

    /// Returns the request as it travels. The owner authenticates it again.
    fn ask(&self, checked_view: Option<&View>, trace: Option<TraceContext>) -> Result<Bytes, Error> {
        let handles = &self.gateway.handles;
        let extensions = &self.parts.extensions;
        let peer = extensions.get::<PeerInfo>().cloned().unwrap_or_default();
        let source = extensions.get::<Source>().cloned().unwrap_or_default();
        let credentials = match (bearer(&self.parts.headers), &peer.identity) {
            (Some(token), _) => Credentials::Bearer(token.to_owned()),
            (None, Some(certificate)) => {
                let gateway = self.ownership().own();
                let word = handles.tokens.vouch(&certificate.identity, gateway, handles.clock.now())?;
                Credentials::Voucher(word.to_string())
            }
            (None, None) => {
                return Err(Error::new(ErrorCode::AuthenticationFailed, "no credentials were presented"));
            }
        };
        let left =
            wire::timeout(&self.parts.headers).map(|given| given.saturating_sub(self.arrived.elapsed()));
        let request = ForwardedRequest {
            path: self.parts.uri.path().to_owned(),
            credentials: Some(credentials),
            remote_ip: source.ip.map(|ip| ip.to_string()).unwrap_or_default(),
            user_agent: source.user_agent,
            correlation_id: source.correlation_id,
            traceparent: trace.map(|trace| trace.traceparent()).unwrap_or_default(),
            body: self.body.clone(),
            // 0 would stand for no limit.
            timeout_ms: left.map_or(0, |left| u64::try_from(left.as_millis()).unwrap_or(u64::MAX).max(1)),
            tenant_id: self.caller.tenant().to_string(),
            tenant_revision: checked_view.map_or(0, |view| view.revision.0),
            platform_revision: checked_view.map_or(0, |view| view.platform_revision.0),
            toolset: self.caller.toolset().map(str::to_owned),
        };
        let ask =
            if request.toolset.is_some() { Ask::ToolsetRequest(request) } else { Ask::Request(request) };
        Ok(PeerAsk { ask: Some(ask) }.encode_to_vec().into())
    }

    fn current_view(&self) -> Option<Arc<View>> {
        self.gateway.handles.views.peek(self.caller.tenant())
    }

    fn action(&self) -> String {
        self.parts.extensions.get::<Operation>().map(|operation| operation.action.clone()).unwrap_or_default()
    }
}
