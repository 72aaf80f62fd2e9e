//! The Host as an OAuth authorisation server, for clients that log in according to the MCP specification:
//! `/.well-known/oauth-authorization-server`, `/oauth/register`, `/oauth/authorize`, `/oauth/callback`, `/oauth/token` and `/oauth/revoke`.
//! Identity providers report logouts at `/identity/TENANT/PROVIDER/logout`. [`saml`] receives SAML messages through the browser.
//!
//! The authentication service identifies the user. `aesp-oauth` seals the values that are handed out during a login.

mod authorize;
mod documents;
mod page;
mod resource;
mod saml;
mod token;

use std::sync::Arc;

use aesp_identity::BEYOND_GRANT;
use aesp_mcp::Threshold;
use aesp_node_config::Config;
use aesp_node_tls::PeerInfo;
use aesp_oauth::{Error as Refusal, ErrorKind, Registration, RegistrationRequest};
use aesp_proto::{
    Error, ErrorCode,
    v1::{
        EndProviderLoginRequest,
        enterprise_authentication_service_client::EnterpriseAuthenticationServiceClient as Authentication,
    },
};
use axum::{
    Extension, Json, Router,
    body::Bytes,
    extract::{DefaultBodyLimit, Path, State},
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use prometheus::Registry;
use serde_json::json;

pub(crate) use self::authorize::leave_for_provider;
use self::documents::Documents;
use super::{Front, inside::AsClient, problem::problem, with_slashes};

/// No request of the protocol is larger.
const BODY_BYTES: usize = 64 * 1024;

/// What the endpoints have in common.
struct Server {
    front: Front,
    issuer: String,
    /// The names of what clients log in for.
    names: Threshold,
    documents: Documents,
}

/// Returns the routes of the endpoint.
pub(super) fn router(front: Front, config: &Config, registry: &Registry) -> anyhow::Result<Router> {
    let issuer = front.handles.tokens.issuer().to_owned();
    let names = Threshold::new(&config.mcp.hosts, &[]);
    let server = Arc::new(Server { front, issuer, names, documents: Documents::new(&config.mcp, registry)? });
    let routes = with_slashes([
        ("/.well-known/oauth-authorization-server", get(metadata)),
        ("/oauth/register", post(register)),
        ("/oauth/authorize", get(authorize::ask).post(authorize::log_in)),
        ("/oauth/token", post(token::give)),
        ("/oauth/revoke", post(token::revoke)),
    ]);
    Ok(routes
        .route("/.well-known/oauth-authorization-server/tenants/{tenant}", get(tenant_metadata))
        .route("/tenants/{tenant}/.well-known/openid-configuration", get(tenant_metadata))
        .route("/oauth/callback", get(authorize::come_back))
        .route("/identity/{tenant}/{provider}/logout", post(logged_out))
        .layer(DefaultBodyLimit::max(BODY_BYTES))
        .with_state(Arc::clone(&server))
        .merge(saml::router(server)))
}

impl Server {
    /// Returns the authentication service as the client itself would reach it.
    fn authentication(&self, headers: &HeaderMap, peer: &PeerInfo) -> Authentication<AsClient> {
        Authentication::new(self.front.inside.as_client(headers, peer))
    }
}

async fn metadata(State(server): State<Arc<Server>>) -> Response {
    (
        [(header::CACHE_CONTROL, "public, max-age=300")],
        Json(aesp_oauth::metadata(&server.issuer, server.documents.are_supported())),
    )
        .into_response()
}

/// Describes how a tenant's access tokens are verified, where the tenant has an issuer of its own.
async fn tenant_metadata(State(server): State<Arc<Server>>, Path(tenant): Path<String>) -> Response {
    let Ok(tenant) = tenant.parse() else { return StatusCode::NOT_FOUND.into_response() };
    let metadata =
        aesp_oauth::issuer_metadata(&server.issuer, &aesp_identity::issuer_of(&server.issuer, tenant));
    ([(header::CACHE_CONTROL, "public, max-age=300")], Json(metadata)).into_response()
}

/// Source: RFC 7591 §3.
async fn register(State(server): State<Arc<Server>>, body: Bytes) -> Response {
    let Ok(asked) = serde_json::from_slice::<RegistrationRequest>(&body) else {
        return refused(&Refusal::new(ErrorKind::InvalidRequest, "a registration is a JSON object"));
    };
    let seal = match server.front.seal().await {
        Ok(seal) => seal,
        Err(error) => return problem(&error),
    };
    match Registration::new(asked, server.front.handles.clock.now()) {
        Ok(client) => (StatusCode::CREATED, UNCACHED, Json(client.to_json(&seal))).into_response(),
        Err(refusal) => refused(&refusal),
    }
}

/// Source: OpenID Connect Back-Channel Logout §2.5, §2.8.
async fn logged_out(
    State(server): State<Arc<Server>>,
    Path((tenant_id, provider)): Path<(String, String)>,
    Extension(peer): Extension<PeerInfo>,
    headers: HeaderMap,
    body: String,
) -> Response {
    let parameters = match aesp_oauth::Parameters::read(&body) {
        Ok(parameters) => parameters,
        Err(refusal) => return refused(&refusal),
    };
    let logout_token = parameters.get("logout_token").unwrap_or_default().to_owned();
    let request = EndProviderLoginRequest { tenant_id, provider, logout_token };
    match server.authentication(&headers, &peer).end_provider_login(request).await {
        Ok(_) => (StatusCode::OK, UNCACHED).into_response(),
        Err(status) => refused(&to_refusal(&Error::from_status(&status))),
    }
}

const UNCACHED: [(header::HeaderName, &str); 1] = [(header::CACHE_CONTROL, "no-store")];

/// Answers a refusal in the words of the protocol.
fn refused(refusal: &Refusal) -> Response {
    let status = match refusal.kind {
        ErrorKind::InvalidClient => StatusCode::UNAUTHORIZED,
        ErrorKind::TemporarilyUnavailable => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::BAD_REQUEST,
    };
    (status, UNCACHED, Json(refusal.to_json())).into_response()
}

/// Answers a request whose proof of a key is not good, at any endpoint.
///
/// Source: RFC 9449 §5, §7.1.
pub(super) fn unproven(path: &str, error: &Error) -> Response {
    let refusal = json!({ "error": "invalid_dpop_proof", "error_description": error.message() });
    let status = if path.starts_with("/oauth/") { StatusCode::BAD_REQUEST } else { StatusCode::UNAUTHORIZED };
    let challenge = [(header::WWW_AUTHENTICATE, "DPoP error=\"invalid_dpop_proof\"")];
    (status, UNCACHED, challenge, Json(refusal)).into_response()
}

/// Maps a service's error to an OAuth error.
fn to_refusal(error: &Error) -> Refusal {
    let kind = match error.code() {
        ErrorCode::InvalidCredentials | ErrorCode::AuthenticationFailed => ErrorKind::InvalidGrant,
        ErrorCode::InvalidRequest if error.told(BEYOND_GRANT).is_some() => ErrorKind::InvalidTarget,
        ErrorCode::InvalidRequest => ErrorKind::InvalidRequest,
        _ if error.is_retryable() => ErrorKind::TemporarilyUnavailable,
        _ => ErrorKind::AccessDenied,
    };
    let next = error.remediation().map(|next| format!("; {next}")).unwrap_or_default();
    let text = format!("{}{next}", error.message());
    Refusal::new(
        kind,
        text.chars().filter(|c| matches!(c, ' '..='~') && !matches!(c, '"' | '\\')).collect::<String>(),
    )
}
