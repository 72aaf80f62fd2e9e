//! The layer in front of every service: checks the node's lease, authenticates the request, and forwards it if another node owns its
//! session.
//!
//! Each RPC declares its operation in its descriptor (`options.proto`). An RPC that declares none is not served, and fails the tests.

use std::{
    sync::Arc,
    task::{Context as TaskContext, Poll},
};

use aesp_call::{
    Authenticator, Caller, Calls, MAY_HAVE_RUN, Means, Source, Views, bound_to_toolset, invites_retry,
};
use aesp_cluster::Lease;
use aesp_identity::Tokens;
use aesp_node_tls::PeerInfo;
use aesp_proto::{
    Access, Clock, Entropy, Error, ErrorCode, Id, Incarnation, Operation, Operations, TenantId, actions,
    kind,
    v1::{InvokeRequest, InvokeResponse},
};
use aesp_trace::TraceContext;
use axum::{body::Body, response::Response};
use futures::future::BoxFuture;
use http::{HeaderMap, Request, header};
use tonic::{Code, Status};
use tower::{Layer, Service};

use crate::{
    forward::{Forward, Forwarded, Handles, is_call},
    possession::Possessions,
    toolset,
};

/// The header with a request's correlation id.
pub const CORRELATION_HEADER: &str = "x-correlation-id";
/// The header of W3C Trace Context.
pub const TRACE_HEADER: &str = "traceparent";

/// Marks a request for which an endpoint has decided already whether it is traced.
#[derive(Clone, Copy, Debug)]
pub struct SamplingDecided;

/// Stands before every RPC: finds the operation that its descriptor declares, authenticates, and hands both to the
/// service in the request's extensions. An RPC without an operation is not served.
#[derive(Clone)]
pub struct Guard {
    operations: Arc<Operations>,
    authenticator: Authenticator,
    tokens: Arc<Tokens>,
    clock: Arc<dyn Clock>,
    entropy: Entropy,
    lease: Lease,
    views: Views,
    forward: Forward,
    possessions: Possessions,
    calls: Calls,
}

impl Guard {
    /// Creates the layer.
    pub fn new(handles: &Handles, forward: Forward, possessions: Possessions) -> Self {
        Self {
            operations: Arc::new(Operations::load()),
            authenticator: handles.authenticator.clone(),
            tokens: Arc::clone(&handles.tokens),
            clock: Arc::clone(&handles.clock),
            entropy: handles.entropy.clone(),
            lease: handles.cluster.lease(),
            views: handles.views.clone(),
            forward,
            possessions,
            calls: handles.calls.clone(),
        }
    }

    /// Returns the node's lease.
    #[must_use]
    pub fn lease(&self) -> &Lease {
        &self.lease
    }

    /// Waits while this node holds no cluster lease: it knows neither who owns a shard nor which permissions are in force.
    async fn await_lease(&self, source: &Source) -> Result<(), Error> {
        self.lease.admit().await.map_err(|error| error.correlated(&source.correlation_id))
    }

    /// Returns when an answer that is ready may go out to a caller of the tenant: at once, or after a lapse of the lease.
    ///
    /// INVARIANT R1: a revocation may return during that wait, so the answer goes out only if the permissions are still the same.
    pub async fn release(&self, tenant: TenantId) -> Result<(), Error> {
        release(&self.lease, &self.views, tenant).await
    }

    async fn admit(&self, request: &mut Request<Body>) -> Result<(), Error> {
        let path = request.uri().path();
        // Health and reflection reveal only public information.
        if path.starts_with("/grpc.health.") || path.starts_with("/grpc.reflection.") {
            return Ok(());
        }
        let operation: Operation = self
            .operations
            .get(path)
            .cloned()
            .ok_or_else(|| Error::new(ErrorCode::NotFound, "there is no such RPC"))?;
        self.take_possession(request)?;
        let peer = request.extensions().get::<PeerInfo>().cloned().unwrap_or_default();
        let mut source = self.source(request.headers(), &peer);
        let extensions = request.extensions();
        let is_decided =
            extensions.get::<Forwarded>().is_some() || extensions.get::<SamplingDecided>().is_some();
        if source.trace.is_none() && !is_decided && is_call(request.uri().path()) {
            source.trace = self.calls.tracer().sample();
        }
        if source.toolset.is_some()
            && let Err(error) = toolset::check_action(&operation.action)
        {
            return Err(self.authenticator.refused(error, &source, operation.action));
        }
        match operation.access {
            Access::Public => {}
            Access::Peer => {
                let error = Error::new(ErrorCode::CertificateInvalid, "peers have a listener of their own")
                    .remedy("connect to the peer address of the node, with the certificate of a node");
                return Err(self.authenticator.refused(error, &source, actions::PEER_LINK));
            }
            Access::Runtime => {
                self.await_lease(&source).await?;
                if peer.identity.is_none() {
                    let error =
                        Error::new(ErrorCode::CertificateInvalid, "a Runtime needs a client certificate")
                            .remedy("have an administrator issue and register one: aesp runtime register");
                    return Err(self.authenticator.refused(error, &source, actions::RUNTIME_CONNECT));
                }
            }
            Access::Authorized => {
                self.await_lease(&source).await?;
                let forwarded = request.extensions().get::<Forwarded>();
                let vouched = forwarded.and_then(|by| Some((by.gateway, by.voucher.clone()?)));
                let caller = match (bearer(request.headers()), vouched) {
                    (None, Some((gateway, word))) => self.by_voucher(gateway, &word, &source).await?,
                    (token, _) => self.by_credentials(token, &peer, &source).await?,
                };
                request.extensions_mut().insert(caller);
            }
        }
        request.extensions_mut().insert(source);
        request.extensions_mut().insert(operation);
        Ok(())
    }

    /// Notes which key a request shows, see `Possessions::take`.
    pub fn take_possession<B>(&self, request: &mut Request<B>) -> Result<(), Error> {
        let Err(error) = self.possessions.take(request) else { return Ok(()) };
        let peer = request.extensions().get::<PeerInfo>().cloned().unwrap_or_default();
        let source = self.source(request.headers(), &peer);
        Err(self.authenticator.refused(error, &source, "dpop"))
    }

    /// Authenticates a request of another protocol, as one for an operation that must be authorized. What it reads goes out only after
    /// [`Guard::release`].
    pub async fn authenticate(&self, headers: &HeaderMap, peer: &PeerInfo) -> Result<Caller, Error> {
        let source = self.source(headers, peer);
        self.await_lease(&source).await?;
        self.by_credentials(bearer(headers), peer, &source).await
    }

    /// Makes a call for a client that [`Guard::authenticate`] has let in. If its session is this node's, nothing is serialised; otherwise
    /// `forward` sends it as the client's own gRPC request.
    pub async fn invoke<F>(
        &self,
        caller: Caller,
        request: InvokeRequest,
        forward: impl FnOnce(InvokeRequest) -> F,
    ) -> Result<InvokeResponse, Status>
    where
        F: Future<Output = Result<InvokeResponse, Status>>,
    {
        let here = |request: InvokeRequest| async move {
            // Its body may have taken long to arrive.
            if let Err(error) = self.authenticator.recheck(&caller).await {
                self.calls.metrics().refused(error.code());
                return Err(self.authenticator.refused(error, caller.source(), "token"));
            }
            let tenant = caller.tenant();
            let answer = self.calls.invoke(caller.clone(), request.clone()).await;
            if answer.as_ref().is_err_and(warns_of_effect) {
                return answer;
            }
            match self.release(tenant).await {
                Ok(()) => answer,
                Err(error) if answer.as_ref().is_err_and(invites_retry) => Err(error),
                // Any other answer may be that of a tool that has run.
                Err(error) => Err(self.calls.unfinished(&caller, request, error)),
            }
        };
        self.forward.invoke(request, here, forward).await
    }

    async fn by_credentials(
        &self,
        token: Option<&str>,
        peer: &PeerInfo,
        source: &Source,
    ) -> Result<Caller, Error> {
        match (token, &peer.identity) {
            (Some(token), _) => {
                let caller = self.authenticator.by_token(token, source.clone()).await?;
                // A header can name the token's toolset at any endpoint.
                if !peer.at_toolset
                    && matches!(caller.means(), Means::Token(claims) if claims.toolset.is_some())
                {
                    return Err(self.authenticator.refused(bound_to_toolset(), source, "token"));
                }
                Ok(caller)
            }
            (None, Some(identity)) => {
                self.authenticator.by_certificate(&identity.identity, source.clone()).await
            }
            (None, None) => {
                let error = Error::new(ErrorCode::AuthenticationFailed, "no credentials were presented")
                    .remedy(
                        "send `authorization: Bearer <access token>`, or connect with a bound certificate",
                    );
                Err(self.authenticator.refused(error, source, "none"))
            }
        }
    }

    /// Authenticates the holder of a certificate that another node saw, by that node's word.
    async fn by_voucher(&self, gateway: Incarnation, word: &str, source: &Source) -> Result<Caller, Error> {
        let mut vouched = self.tokens.vouched(word, gateway, self.clock.now());
        if vouched.is_err() {
            Box::pin(self.authenticator.learn_key_of(word)).await?;
            vouched = self.tokens.vouched(word, gateway, self.clock.now());
        }
        let vouched = vouched.map_err(Error::from);
        let certificate = vouched.map_err(|error| self.authenticator.refused(error, source, "voucher"))?;
        self.authenticator.by_certificate(&certificate, source.clone()).await
    }

    /// Has an admitted request answered.
    ///
    /// INVARIANT R1: a node that lost its place while it worked hands nothing out. Parts of streams are checked one by one.
    async fn answer<S>(&self, request: Request<Body>, inner: S) -> Result<Response, !>
    where
        S: Service<Request<Body>, Response = Response, Error = !> + Clone + Send + Sync + 'static,
        S::Future: Send,
    {
        // Only an operation that must be authorized has a caller.
        let tenant = request.extensions().get::<Caller>().map(Caller::tenant);
        let response = self.forward.pass(request, inner).await?;
        let status = Status::from_header_map(response.headers());
        if let Some(tenant) = tenant
            && !status.is_some_and(|status| warns_of_effect(&Error::from_status(&status)))
            && let Err(error) = self.release(tenant).await
        {
            return Ok(Status::from(error).into_http());
        }
        Ok(response)
    }

    fn source(&self, headers: &HeaderMap, peer: &PeerInfo) -> Source {
        let text = |name: &str, most: usize| -> Option<String> {
            let value = headers.get(name)?.to_str().ok()?;
            (!value.is_empty()).then(|| value.chars().take(most).collect())
        };
        Source {
            ip: peer.remote.map(|address| address.ip()),
            user_agent: text(header::USER_AGENT.as_str(), 256).unwrap_or_default(),
            correlation_id: text(CORRELATION_HEADER, 64)
                .unwrap_or_else(|| Id::<kind::Request>::random(&self.entropy).to_string()),
            shown: peer.shown,
            trace: headers.get(TRACE_HEADER).and_then(|value| TraceContext::parse(value.to_str().ok()?)),
            toolset: toolset::named(headers),
            via_console: peer.via_console,
        }
    }
}

/// As [`Guard::release`].
pub(crate) async fn release(lease: &Lease, views: &Views, tenant: TenantId) -> Result<(), Error> {
    if lease.is_held() {
        return Ok(());
    }
    let before = views.peek(tenant);
    lease.admit().await?;
    match (before, views.peek(tenant)) {
        (Some(before), Some(now)) if before.same_revisions(&now) => Ok(()),
        _ => {
            let message = "permissions changed while the answer waited for this node's lease";
            Err(Error::new(ErrorCode::ServiceUnavailable, message).remedy("repeat the request"))
        }
    }
}

/// Returns whether an error says that a tool may have run. It discloses nothing, and a refusal in its place would invite a new call.
pub(crate) fn warns_of_effect(error: &Error) -> bool {
    error.code() == ErrorCode::OutcomeUnknown || error.told(MAY_HAVE_RUN).is_some()
}

/// Returns the token that a request brings, if it does.
pub fn bearer(headers: &HeaderMap) -> Option<&str> {
    credentials(headers, "Bearer")
}

/// Returns what follows the scheme in `Authorization`. The letter case of a scheme does not matter (RFC 9110 §11.1).
pub fn credentials<'a>(headers: &'a HeaderMap, scheme: &str) -> Option<&'a str> {
    let (shown, rest) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    shown.eq_ignore_ascii_case(scheme).then(|| rest.trim())
}

/// Gives an error of the framework, which met bytes that are no request, the form of the Host's own errors.
fn typed(response: Response, correlation_id: &str) -> Response {
    let Some(status) = Status::from_header_map(response.headers()) else { return response };
    let unreadable = matches!(
        status.code(),
        Code::Internal | Code::OutOfRange | Code::ResourceExhausted | Code::Unimplemented
    );
    // The Host's own errors have details.
    if !unreadable || !status.details().is_empty() {
        return response;
    }
    let error = Error::invalid(format!("the request can't be read: {}", status.message())).remedy(
        "send one gRPC message of the RPC's type, uncompressed or with gzip, within limits.message_bytes",
    );
    Status::from(error.correlated(correlation_id)).into_http()
}

impl<S> Layer<S> for Guard {
    type Service = Guarded<S>;

    fn layer(&self, inner: S) -> Guarded<S> {
        Guarded { guard: Arc::new(self.clone()), inner }
    }
}

/// A service behind the [`Guard`].
#[derive(Clone)]
pub struct Guarded<S> {
    /// The router clones its service for each request.
    guard: Arc<Guard>,
    inner: S,
}

impl<S> Service<Request<Body>> for Guarded<S>
where
    S: Service<Request<Body>, Response = Response, Error = !> + Clone + Send + Sync + 'static,
    S::Future: Send,
{
    type Response = Response;
    type Error = !;
    type Future = BoxFuture<'static, Result<Response, !>>;

    fn poll_ready(&mut self, context: &mut TaskContext<'_>) -> Poll<Result<(), !>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        let guard = Arc::clone(&self.guard);
        // The clone takes the place of the one that was polled ready.
        let replacement = self.inner.clone();
        let inner = std::mem::replace(&mut self.inner, replacement);
        Box::pin(async move {
            match guard.admit(&mut request).await {
                Ok(()) => {
                    let source = request.extensions().get::<Source>().cloned();
                    let response = guard.answer(request, inner).await?;
                    // Health and reflection speak for themselves.
                    Ok(match source {
                        Some(source) => typed(response, &source.correlation_id),
                        None => response,
                    })
                }
                Err(error) => {
                    tracing::debug!(code = error.code().as_str_name(), "request refused at the gateway");
                    if is_call(request.uri().path()) {
                        guard.calls.metrics().refused(error.code());
                    }
                    Ok(Status::from(error).into_http())
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_framework_can_not_read_is_an_invalid_request() {
        for code in [Code::Internal, Code::OutOfRange, Code::Unimplemented] {
            let response = typed(Status::new(code, "length too large").into_http(), "corr");
            let status = Status::from_header_map(response.headers()).expect("is an error");
            let error = Error::from_status(&status);
            assert_eq!(error.code(), ErrorCode::InvalidRequest);
            assert!(error.message().contains("length too large") && error.remediation().is_some());
        }
    }

    #[test]
    fn what_the_host_says_itself_stays_as_it_is() {
        let own = Error::new(ErrorCode::InternalError, "the Host could not").correlated("own");
        let response = typed(Status::from(own).into_http(), "corr");
        let status = Status::from_header_map(response.headers()).expect("is an error");
        assert_eq!(Error::from_status(&status).code(), ErrorCode::InternalError);
        let other = typed(Status::new(Code::Unavailable, "away").into_http(), "corr");
        assert_eq!(Status::from_header_map(other.headers()).expect("is an error").code(), Code::Unavailable);
        assert!(Status::from_header_map(typed(Response::new(Body::empty()), "corr").headers()).is_none());
    }

    #[test]
    fn a_token_is_taken_from_a_bearer_header_only() {
        let mut headers = HeaderMap::new();
        assert_eq!(bearer(&headers), None);
        headers.insert(header::AUTHORIZATION, "Basic abc".parse().expect("is a value"));
        assert_eq!(bearer(&headers), None);
        headers.insert(header::AUTHORIZATION, "Bearer abc ".parse().expect("is a value"));
        assert_eq!(bearer(&headers), Some("abc"));
    }
}
