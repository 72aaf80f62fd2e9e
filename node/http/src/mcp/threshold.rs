use std::sync::Arc;

use aesp_mcp::ForeignRequest;
use aesp_proto::{Error, ErrorCode};
use axum::{
    extract::{Request, State},
    http::{HeaderMap, HeaderValue, Method, StatusCode, header},
    middleware::Next,
    response::{IntoResponse, Response},
};

use super::{endpoint::Endpoint, toolset};
use crate::problem::problem;

const ALLOWED_HEADERS: &str =
    "authorization, content-type, accept, mcp-protocol-version, mcp-session-id, mcp-method, mcp-name";
const EXPOSED_HEADERS: &str = "mcp-session-id, www-authenticate, retry-after";

/// Admits a request that names one of the endpoint's hosts and, if a browser sent it, comes from an allowed origin.
pub(super) async fn knock(
    State(endpoint): State<Arc<Endpoint>>,
    mut request: Request,
    next: Next,
) -> Response {
    let origin = request.headers().get(header::ORIGIN).cloned();
    let shown = origin.as_ref().map(|origin| origin.to_str().unwrap_or_default());
    // Whoever names it twice names it the same way.
    let header = request.headers().get(header::HOST).map(|host| host.to_str().unwrap_or_default());
    let admitted = endpoint.threshold.admit(host(&request), shown);
    let admitted = admitted.and_then(|()| endpoint.threshold.admit(header.or_else(|| host(&request)), shown));
    if let Err(foreign) = admitted {
        endpoint.count_rejection(request.extensions(), reason(foreign));
        return problem(&refusal(foreign));
    }
    let mut response = if request.method() == Method::OPTIONS {
        StatusCode::NO_CONTENT.into_response()
    } else if let Err(error) = toolset::direct(&mut request) {
        endpoint.count_rejection(request.extensions(), "toolset");
        problem(&error)
    } else {
        next.run(request).await
    };
    if let Some(origin) = origin {
        share(response.headers_mut(), origin);
    }
    response
}

/// Returns where a request went, as its client saw it: HTTP/2 has it in the address.
pub(super) fn host(request: &Request) -> Option<&str> {
    let authority = request.uri().authority().map(|authority| authority.as_str());
    authority.or_else(|| request.headers().get(header::HOST)?.to_str().ok())
}

/// Lets a page that may knock read the answer.
///
/// Source: Fetch Standard, "CORS protocol".
fn share(headers: &mut HeaderMap, origin: HeaderValue) {
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    headers.append(header::VARY, HeaderValue::from_static("origin"));
    for (name, value) in [
        (header::ACCESS_CONTROL_ALLOW_HEADERS, ALLOWED_HEADERS),
        (header::ACCESS_CONTROL_ALLOW_METHODS, "GET, POST, DELETE"),
        (header::ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED_HEADERS),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
}

fn reason(foreign: ForeignRequest) -> &'static str {
    match foreign {
        ForeignRequest::Host => "host",
        ForeignRequest::Origin => "origin",
    }
}

fn refusal(foreign: ForeignRequest) -> Error {
    let (text, step) = match foreign {
        ForeignRequest::Host => (
            "the MCP endpoint does not serve this host",
            "connect by a name in mcp.hosts, or have an administrator add this one",
        ),
        ForeignRequest::Origin => (
            "pages of this origin may not use the MCP endpoint",
            "have an administrator add the origin to mcp.origins",
        ),
    };
    Error::new(ErrorCode::PermissionDenied, text).remedy(step)
}
