use std::{
    sync::Arc,
    task::{Context, Poll},
};

use aesp_node_guard::{
    guard::{CORRELATION_HEADER, SamplingDecided, TRACE_HEADER},
    toolset,
};
use aesp_node_tls::PeerInfo;
use aesp_trace::{Span, TraceContext};
use axum::{Router, body::Body, response::Response};
use futures::future::BoxFuture;
use http::{HeaderMap, Request, Version, header};
use tower::Service;

/// The Host's own gRPC services as an endpoint calls them for a client: over no network, but through the same guard, as if the client had
/// called itself. Cheap to clone. The generated clients take it as their transport:
///
/// ```ignore
/// let mut agent = AgentServiceClient::new(front.inside.as_client(&headers, &peer));
/// let reply = agent.invoke(request).await.map_err(|status| Error::from_status(&status))?;
/// ```
#[derive(Clone)]
pub struct Inside {
    services: Router,
}

/// The services as one client reaches them: with its credentials, its address and its certificate.
#[derive(Clone)]
pub(crate) struct AsClient {
    services: Router,
    headers: HeaderMap,
    peer: PeerInfo,
    /// Set once the endpoint has decided whether it traces the request. The span lasts as long as the request has a client.
    traced: Option<(SamplingDecided, Option<Arc<Span>>)>,
}

impl AsClient {
    /// Makes the requests that follow children of the endpoint's span, or else of the client's.
    pub(crate) fn trace(&mut self, parent: Option<TraceContext>, span: Option<Arc<Span>>) {
        let context = span.as_deref().map(Span::context).or(parent);
        if let Some(Ok(value)) = context.map(|context| context.traceparent().try_into()) {
            self.headers.insert(TRACE_HEADER, value);
        }
        self.traced = Some((SamplingDecided, span));
    }
}

impl Inside {
    /// Takes the services behind their guard.
    pub fn new(services: Router) -> Self {
        Self { services }
    }

    /// Returns the services as the client of an HTTPS request reaches them. Of its headers only those go along that say who it is.
    pub(crate) fn as_client(&self, headers: &HeaderMap, peer: &PeerInfo) -> AsClient {
        AsClient {
            services: self.services.clone(),
            headers: identifying(headers),
            peer: peer.clone(),
            traced: None,
        }
    }
}

/// Returns the headers that say who sent a request, and through which toolset.
pub(super) fn identifying(headers: &HeaderMap) -> HeaderMap {
    let correlation = header::HeaderName::from_static(CORRELATION_HEADER);
    let kept = [
        header::AUTHORIZATION,
        header::USER_AGENT,
        correlation,
        header::HeaderName::from_static(TRACE_HEADER),
        toolset::HEADER,
    ];
    kept.into_iter().filter_map(|name| Some((name.clone(), headers.get(name)?.clone()))).collect()
}

impl Service<Request<tonic::body::Body>> for AsClient {
    type Response = Response<Body>;
    type Error = !;
    type Future = BoxFuture<'static, Result<Self::Response, !>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), !>> {
        Service::<Request<Body>>::poll_ready(&mut self.services, context)
    }

    fn call(&mut self, request: Request<tonic::body::Body>) -> Self::Future {
        let mut request = request.map(Body::new);
        *request.version_mut() = Version::HTTP_2;
        // The client's own name, not that of the library between.
        request.headers_mut().remove(header::USER_AGENT);
        request.headers_mut().extend(self.headers.clone());
        request.extensions_mut().insert(self.peer.clone());
        if let Some((decided, _)) = self.traced {
            request.extensions_mut().insert(decided);
        }
        Box::pin(self.services.call(request))
    }
}
