use std::{convert::Infallible, sync::Arc, time::Duration};

use aesp_call::{Caller, Drain, Source, View, Work, invites_retry, unknown_if_begun};
use aesp_cluster::{
    Ownership,
    peer::{Answer, NotSent, PeerError, Topic},
};
use aesp_node_tls::PeerInfo;
use aesp_proto::{
    Error, ErrorCode, Incarnation, Operation,
    stall::TimeLimit,
    v1::{
        ForwardedRequest, InvokeRequest, InvokeResponse, PeerAsk, forwarded_part::Part,
        forwarded_request::Credentials, peer_ask::Ask,
    },
};
use aesp_trace::{Span, SpanKind, TraceContext};
use axum::{
    body::{Body, to_bytes},
    response::Response,
};
use bytes::Bytes;
use futures::{StreamExt, stream};
use http::{HeaderMap, HeaderValue, Request, request::Parts};
use http_body::Frame;
use http_body_util::{BodyExt, BodyStream, StreamBody};
use prost::Message;
use tokio::time::{Instant, sleep};
use tonic::{Status, metadata::MetadataValue};
use tower::{Service, ServiceExt};

use super::{
    Forwarded, Metrics, REPEATED_HEADER,
    about::{About, Method, PREFIX_BYTES, about, call, method},
    answer::{Gathered, Passing, continuation, map_final_error},
    encoding::plain,
    route::{Ground, Route, may_have_run, route},
    wire,
};
use crate::{
    forward::Handles,
    guard::{bearer, release, warns_of_effect},
};

/// How long a request waits for an owner: longer than a dead node's shards need to find one.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(25);
/// How long it waits before it looks again by itself.
const PAUSE: Duration = Duration::from_millis(50);

/// Passes requests about sessions of other nodes on to their owners. Cheap to clone.
#[derive(Clone)]
pub struct Forward(pub(super) Arc<Gateway>);

pub(super) struct Gateway {
    pub(super) handles: Handles,
    pub(super) metrics: Metrics,
    message_bytes: usize,
}

impl Forward {
    /// Creates the gateway. Requests above `message_bytes` are refused.
    pub fn new(handles: Handles, metrics: Metrics, message_bytes: usize) -> Self {
        Self(Arc::new(Gateway { handles, metrics, message_bytes }))
    }

    /// Makes a call `here` if its session is this node's. Otherwise, or if the session leaves under it, the call goes `there`.
    pub(crate) async fn invoke<H, T>(
        &self,
        request: InvokeRequest,
        here: impl FnOnce(InvokeRequest) -> H,
        there: impl FnOnce(InvokeRequest) -> T,
    ) -> Result<InvokeResponse, Status>
    where
        H: Future<Output = Result<InvokeResponse, Error>>,
        T: Future<Output = Result<InvokeResponse, Status>>,
    {
        let Handles { others, ownership, entropy, .. } = &self.0.handles;
        let session = others.peers().and_then(|_| request.session_id.parse().ok());
        let about = session.map_or(About::Nothing, About::Session);
        let ground = Ground::of(ownership, about);
        if route(ownership, about, entropy) != Route::Here {
            return Box::pin(there(request)).await;
        }
        let again = session.map(|_| Box::new(request.clone()));
        match (here(request).await.map_err(Status::from), again) {
            (Err(status), Some(again))
                if ground.has_moved(ownership, about, &status) && !self.0.drain().is_cut() =>
            {
                self.0.metrics.again.with_label_values(&["moved"]).inc();
                Box::pin(there(*again)).await.map_err(|second| {
                    let keeps_first = may_have_run(&status) && invites_retry(&Error::from_status(&second));
                    let mut status = if keeps_first { status } else { second };
                    status.metadata_mut().insert(REPEATED_HEADER, MetadataValue::from_static("true"));
                    status
                })
            }
            (answer, _) => answer,
        }
    }

    /// Answers an authenticated request here, or has its owner answer it.
    pub(crate) async fn pass<S>(&self, request: Request<Body>, mut inner: S) -> Result<Response, Infallible>
    where
        S: Service<Request<Body>, Response = Response, Error = Infallible> + Clone + Send + Sync + 'static,
        S::Future: Send,
    {
        // INVARIANT: forwarded once at most. A node that is no longer the owner reports that to the gateway.
        let alone = self.0.handles.others.peers().is_none();
        let _tracked = request.extensions().get::<Caller>().map(|_| self.0.drain().track(Work::Request));
        let kind = method(request.uri().path());
        let method = match kind {
            Some(method) if !alone && request.extensions().get::<Forwarded>().is_none() => method,
            _ => return inner.call(request).await,
        };
        let (parts, body) = request.into_parts();
        let most = self.0.message_bytes;
        let body = to_bytes(body, most + PREFIX_BYTES).await.ok();
        let Some(body) = body.and_then(|body| plain(&parts.headers, body, most).ok()) else {
            let error = Error::invalid("the message is truncated or exceeds this node's size limit");
            return Ok(Status::from(error).into_http());
        };
        let about = about(method, &body);
        match parts.extensions.get::<Caller>().cloned() {
            Some(caller) if about != About::Nothing => {
                let gateway = Arc::clone(&self.0);
                let arrived = Instant::now();
                let passage = Passage { gateway, inner, parts, body, method, about, caller, arrived };
                Ok(passage.run(false).await)
            }
            _ => inner.call(Request::from_parts(parts, body.into())).await,
        }
    }
}

/// One request on its way.
struct Passage<S> {
    gateway: Arc<Gateway>,
    inner: S,
    parts: Parts,
    body: Bytes,
    method: Method,
    about: About,
    caller: Caller,
    arrived: Instant,
}

/// Why a request is tried again, and where it may be answered.
struct Again {
    reason: &'static str,
    hint: Option<Incarnation>,
}

impl Again {
    fn because(reason: &'static str) -> Self {
        Self { reason, hint: None }
    }

    /// Returns whether an owner had the request.
    fn may_have_begun(&self) -> bool {
        matches!(self.reason, "lost" | "moved" | "rights")
    }
}

impl<S> Passage<S>
where
    S: Service<Request<Body>, Response = Response, Error = Infallible> + Clone + Send + Sync + 'static,
    S::Future: Send,
{
    /// `may_have_begun` says whether an owner has had the request before.
    async fn run(self, mut may_have_begun: bool) -> Response {
        let _tracked = self.gateway.drain().track(Work::Request);
        let mut changes = self.ownership().subscribe();
        let mut limit: Option<TimeLimit> = None;
        let mut hint = None;
        loop {
            changes.mark_unchanged();
            let hinted = hint.take();
            let ground = Ground::of(self.ownership(), self.about);
            let target = hinted.map_or_else(|| self.route(), Route::There);
            let tried = match target {
                Route::Here => self.here(ground).await,
                Route::There(owner) => tokio::select! {
                    biased;
                    cut = self.gateway.drain().cut() => Ok(self.refusal(self.unfinished(cut))),
                    tried = self.there(owner) => tried,
                },
                Route::Nowhere => Err(Again::because("no_owner")),
            };
            let again = match tried {
                Ok(mut response) => {
                    if self.method.is_call {
                        response = self.release_call(response, may_have_begun).await;
                    }
                    if limit.is_some() {
                        response.headers_mut().insert(REPEATED_HEADER, HeaderValue::from_static("true"));
                    }
                    let is_own_stream = target == Route::Here && self.method.streams;
                    return if is_own_stream { self.follow_move(ground, response) } else { response };
                }
                Err(_) if self.gateway.drain().is_cut() => {
                    return self.refusal(self.unfinished(Drain::cut_error()));
                }
                Err(again) => again,
            };
            may_have_begun |= again.may_have_begun();
            self.gateway.metrics.again.with_label_values(&[again.reason]).inc();
            if limit.get_or_insert_with(|| TimeLimit::start(FORWARD_TIMEOUT)).is_over() {
                self.count("unreachable");
                let has_lease = self.gateway.handles.cluster.lease().is_held();
                let mut error = if has_lease { unreachable() } else { without_store() };
                if may_have_begun {
                    error = unknown_if_begun(self.unfinished(error));
                }
                if self.method.is_call {
                    self.gateway.handles.calls.metrics().refused(error.code());
                }
                return self.refusal(error);
            }
            // Nodes that point at each other are asked again after a pause only.
            hint = again.hint.filter(|hint| hinted.is_none() && target != Route::There(*hint));
            if hint.is_none() {
                tokio::select! {
                    _ = changes.changed() => {}
                    () = sleep(PAUSE) => {}
                }
            }
        }
    }

    /// Returns a call's answer if it may go out. An error in its place says whether the tool may have run.
    async fn release_call(&self, response: Response, may_have_begun: bool) -> Response {
        let error = Status::from_header_map(response.headers()).map(|status| Error::from_status(&status));
        match error {
            Some(error) if may_have_begun && invites_retry(&error) => {
                return self.refusal(self.unfinished(error));
            }
            Some(error) if invites_retry(&error) || warns_of_effect(&error) => return response,
            _ => {}
        }
        let Handles { cluster, views, calls, .. } = &self.gateway.handles;
        let tenant = self.caller.tenant();
        if let Err(error) = release(&cluster.lease(), views, tenant).await {
            return self.refusal(self.unfinished(error));
        }
        if may_have_begun
            && self.method.streams
            && let Some(request) = call(&self.body)
        {
            let calls = calls.clone();
            return map_final_error(response, move |error| calls.unfinished(tenant, request.clone(), error));
        }
        response
    }

    /// Returns the answer for a request that an owner may have begun, and that then failed.
    fn unfinished(&self, error: Error) -> Error {
        match call(&self.body) {
            Some(request) if self.method.is_call => {
                self.gateway.handles.calls.unfinished(self.caller.tenant(), request, error)
            }
            _ => error,
        }
    }

    /// Answers it here, unless it loses its place meanwhile.
    async fn here(&self, ground: Ground) -> Result<Response, Again> {
        let request = Request::from_parts(self.parts.clone(), Body::from(self.body.clone()));
        let Ok(response) = self.inner.clone().oneshot(request).await;
        if self.has_moved(ground, response.headers()) {
            return Err(Again::because("moved"));
        }
        Ok(response)
    }

    fn has_moved(&self, ground: Ground, headers: &HeaderMap) -> bool {
        ground.has_moved_by(self.ownership(), self.about, headers) && !self.gateway.drain().is_cut()
    }

    /// Repeats a stream that ends before its first part because its session moved. Its head doesn't wait for that part.
    fn follow_move(self, ground: Ground, response: Response) -> Response {
        if response.headers().contains_key(wire::STATUS_HEADER) {
            return response;
        }
        let (head, mut body) = response.into_parts();
        let frames = async move {
            let first = body.frame().await;
            let trailers = first.as_ref().and_then(|first| first.as_ref().ok()).and_then(Frame::trailers_ref);
            if trailers.is_some_and(|trailers| self.has_moved(ground, trailers)) {
                self.gateway.metrics.again.with_label_values(&["moved"]).inc();
                return continuation(Box::pin(self.run(true)).await);
            }
            match first {
                Some(first) => stream::iter([first]).chain(BodyStream::new(body)).boxed(),
                // A body that has ended is not asked again.
                None => stream::empty().boxed(),
            }
        };
        Response::from_parts(head, Body::new(StreamBody::new(stream::once(frames).flatten())))
    }

    /// Has another node answer it.
    async fn there(&self, owner: Incarnation) -> Result<Response, Again> {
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
        };
        Ok(PeerAsk { ask: Some(Ask::Request(request)) }.encode_to_vec().into())
    }

    fn route(&self) -> Route {
        route(self.ownership(), self.about, &self.gateway.handles.entropy)
    }

    fn ownership(&self) -> &Ownership {
        &self.gateway.handles.ownership
    }

    fn current_view(&self) -> Option<Arc<View>> {
        self.gateway.handles.views.peek(self.caller.tenant())
    }

    fn action(&self) -> String {
        self.parts.extensions.get::<Operation>().map(|operation| operation.action.clone()).unwrap_or_default()
    }

    fn refusal(&self, error: Error) -> Response {
        let error = error.correlated(&self.caller.source().correlation_id);
        Status::from(error).into_http()
    }

    fn count(&self, outcome: &str) {
        self.gateway.metrics.forwarded.with_label_values(&[outcome]).inc();
    }
}

impl Gateway {
    fn drain(&self) -> &Drain {
        self.handles.calls.drain()
    }

    /// Returns whether the caller's permissions may have changed.
    pub(super) fn changed(&self, caller: &Caller, before: Option<&Arc<View>>) -> bool {
        let now = self.handles.views.peek(caller.tenant());
        match (before, now) {
            (Some(before), Some(now)) => !before.same_revisions(&now),
            _ => true,
        }
    }

    /// Records that an answer did not reach the caller, and returns what the caller hears instead.
    pub(super) async fn withhold(&self, caller: &Caller, action: &str, error: Error) -> Error {
        self.handles.access.refuse(caller, action, "forwarded answer", error).await
    }
}

/// Without the store no node owns a session, although all of them run.
fn without_store() -> Error {
    Error::new(ErrorCode::ServiceUnavailable, "this node can't reach the store at the moment")
        .retry_after(Duration::from_millis(500))
        .remedy("retry; if it lasts, have an operator check the store")
}

fn unreachable() -> Error {
    Error::new(ErrorCode::ServiceUnavailable, "the session's owner node can't be reached at the moment")
        .retry_after(Duration::from_millis(500))
        .remedy("retry; the session is taken over within seconds")
}
