//! Tries a request at its session's owner, here or on another node, until one answers or the time is over.

mod remote;

use std::{sync::Arc, time::Duration};

use aesp_call::{Caller, Drain, Work, invites_retry, unknown_if_begun};
use aesp_cluster::Ownership;
use aesp_proto::{Error, ErrorCode, Incarnation, stall::TimeLimit};
use axum::{body::Body, response::Response};
use bytes::Bytes;
use futures::{StreamExt, stream};
use http::{HeaderMap, HeaderValue, Request, request::Parts};
use http_body::Frame;
use http_body_util::{BodyExt, BodyStream, StreamBody};
use tokio::time::{Instant, sleep};
use tonic::Status;
use tower::{Service, ServiceExt};

use super::{
    Handles, REPEATED_HEADER,
    about::{About, Method, call},
    answer::{continuation, map_final_error},
    gateway::Gateway,
    route::{Ground, Route, route},
    wire,
};
use crate::guard::{release, warns_of_effect};

/// How long a request waits for an owner: longer than a dead node's shards need to find one.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(25);
/// How long it waits before it looks again by itself.
const PAUSE: Duration = Duration::from_millis(50);

/// One request on its way.
pub(super) struct Passage<S> {
    pub(super) gateway: Arc<Gateway>,
    pub(super) inner: S,
    pub(super) parts: Parts,
    pub(super) body: Bytes,
    pub(super) method: Method,
    pub(super) about: About,
    pub(super) caller: Caller,
    pub(super) arrived: Instant,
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
    S: Service<Request<Body>, Response = Response, Error = !> + Clone + Send + Sync + 'static,
    S::Future: Send,
{
    /// `may_have_begun` says whether an owner has had the request before.
    pub(super) async fn run(self, mut may_have_begun: bool) -> Response {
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
            let caller = self.caller.clone();
            return map_final_error(response, move |error| calls.unfinished(&caller, request.clone(), error));
        }
        response
    }

    /// Returns the answer for a request that an owner may have begun, and that then failed.
    fn unfinished(&self, error: Error) -> Error {
        match call(&self.body) {
            Some(request) if self.method.is_call => {
                self.gateway.handles.calls.unfinished(&self.caller, request, error)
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

    fn route(&self) -> Route {
        route(self.ownership(), self.about, &self.gateway.handles.entropy)
    }

    fn ownership(&self) -> &Ownership {
        &self.gateway.handles.ownership
    }

    fn refusal(&self, error: Error) -> Response {
        let error = error.correlated(&self.caller.source().correlation_id);
        Status::from(error).into_http()
    }

    fn count(&self, outcome: &str) {
        self.gateway.metrics.forwarded.with_label_values(&[outcome]).inc();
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
