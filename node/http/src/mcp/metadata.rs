use std::sync::Arc;

use aesp_proto::{Error, ErrorCode};
use axum::{
    Json,
    extract::{Request, State},
    http::{HeaderValue, header},
    response::{IntoResponse, Response},
};
use serde_json::json;

use super::{endpoint::Endpoint, threshold::host};
use crate::problem::problem;

const WELL_KNOWN: &str = "/.well-known/oauth-protected-resource";

/// Names the issuer of the tokens that the endpoint accepts. It answers alike for every toolset's name, so it doesn't show which exist.
///
/// Source: RFC 9728 §2, §3: `resource` is the address that the client used.
pub(super) async fn serve(State(endpoint): State<Arc<Endpoint>>, request: Request) -> Response {
    let metadata = json!({
        "resource": format!("https://{}{}", host(&request).unwrap_or_default(), path(&request)),
        "authorization_servers": [endpoint.issuer],
        "bearer_methods_supported": ["header"],
        "resource_name": "AESP Host",
    });
    ([(header::CACHE_CONTROL, "public, max-age=300")], Json(metadata)).into_response()
}

/// Returns the endpoint's path as the client wrote it.
fn path(request: &Request) -> &str {
    let path = request.uri().path();
    match path.strip_prefix(WELL_KNOWN).unwrap_or(path) {
        "" | "/" => "/mcp",
        path => path,
    }
}

/// Returns the address of the metadata for a request to the endpoint.
pub(super) fn address(request: &Request) -> String {
    let host = host(request).unwrap_or_default();
    format!("https://{host}{WELL_KNOWN}{}", path(request))
}

/// Refuses somebody who is not known, and says where to become known: at this [`address`].
///
/// Source: RFC 9728 §5.1, RFC 6750 §3, RFC 9470 §3.
pub(super) fn challenge(metadata: &str, shown: bool, error: &Error) -> Response {
    let mut response = problem(error);
    if response.status() != 401 {
        return response;
    }
    // A toolset's name is the client's text, and must not end the quotes.
    let metadata = metadata.replace('"', "%22").replace('\\', "%5C");
    let mut value = format!("Bearer resource_metadata=\"{metadata}\"");
    let code = match error.code() {
        ErrorCode::MfaRequired => Some("insufficient_user_authentication"),
        _ if shown => Some("invalid_token"),
        _ => None,
    };
    if let Some(code) = code {
        let is_quotable = |c: &char| matches!(c, ' '..='~') && !matches!(c, '"' | '\\');
        let text: String = error.message().chars().filter(is_quotable).collect();
        value = format!("{value}, error=\"{code}\", error_description=\"{text}\"");
    }
    if let Ok(value) = HeaderValue::try_from(value) {
        response.headers_mut().insert(header::WWW_AUTHENTICATE, value);
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    fn challenge_header(shown: bool, error: &Error) -> String {
        let request = Request::get("https://host.example:8443/mcp").body(axum::body::Body::empty()).unwrap();
        let response = challenge(&address(&request), shown, error);
        let value = response.headers().get(header::WWW_AUTHENTICATE);
        value.map(|value| value.to_str().unwrap().to_owned()).unwrap_or_default()
    }

    #[test]
    fn each_address_has_its_own_metadata() {
        let request = |path: &str| {
            Request::get(format!("https://host.example{path}")).body(axum::body::Body::empty()).unwrap()
        };
        for endpoint in ["/mcp", "/mcp/", "/mcp/sales", "/mcp/my%20team/", "/mcp/mcp/"] {
            let metadata = format!("{WELL_KNOWN}{endpoint}");
            assert_eq!(address(&request(endpoint)), format!("https://host.example{metadata}"));
            assert_eq!(path(&request(&metadata)), endpoint);
        }
        assert_eq!(path(&request(WELL_KNOWN)), "/mcp");
        let unknown = Error::new(ErrorCode::AuthenticationFailed, "no credentials were presented");
        let response = challenge(r#"/a"b\"#, false, &unknown);
        assert_eq!(response.headers()[header::WWW_AUTHENTICATE], "Bearer resource_metadata=\"/a%22b%5C\"");
    }

    #[test]
    fn the_challenge_says_where_to_log_in() {
        let place =
            "resource_metadata=\"https://host.example:8443/.well-known/oauth-protected-resource/mcp\"";
        let unknown = Error::new(ErrorCode::AuthenticationFailed, "no credentials were presented");
        assert_eq!(challenge_header(false, &unknown), format!("Bearer {place}"));
        let expired = Error::new(ErrorCode::InvalidCredentials, "the \"token\" has expired");
        let expected = "error=\"invalid_token\", error_description=\"the token has expired\"";
        assert_eq!(challenge_header(true, &expired), format!("Bearer {place}, {expected}"));
        let more = Error::new(ErrorCode::MfaRequired, "prove it again");
        assert!(challenge_header(true, &more).contains("error=\"insufficient_user_authentication\""));
        assert_eq!(challenge_header(true, &Error::new(ErrorCode::ServiceUnavailable, "later")), "");
    }
}
