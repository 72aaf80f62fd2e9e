//! Decides whether a request is answered here or takes a passage to its session's owner.

use std::sync::Arc;

use aesp_call::{Caller, Drain, View, Work, invites_retry};
use aesp_proto::{
    Error,
    v1::{InvokeRequest, InvokeResponse},
};
use axum::{
    body::{Body, to_bytes},
    response::Response,
};
use http::Request;
use tokio::time::Instant;
use tonic::{Status, metadata::MetadataValue};
use tower::Service;

use super::{
    Forwarded, Handles, Metrics, REPEATED_HEADER,
    about::{About, PREFIX_BYTES, about, method},
    encoding::plain,
    passage::Passage,
    route::{Ground, Route, may_have_run, route},
};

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
    pub(crate) async fn pass<S>(&self, request: Request<Body>, mut inner: S) -> Result<Response, !>
    where
        S: Service<Request<Body>, Response = Response, Error = !> + Clone + Send + Sync + 'static,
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

impl Gateway {
    pub(super) fn drain(&self) -> &Drain {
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
