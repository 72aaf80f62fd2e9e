//! The SCIM 2.0 (RFC 7644) endpoint under `/scim/v2`, through which identity providers provision users. The calling service account
//! determines which provider the users belong to.

use aesp_node_tls::PeerInfo;
use aesp_proto::{
    Error, ErrorCode,
    v1::{ScimParameter, ScimRequest, ScimResponse, scim_service_client::ScimServiceClient},
};
use axum::{
    Extension, Router,
    body::{Body, to_bytes},
    extract::{Query, Request, State},
    http::{HeaderValue, Method, Response, StatusCode, header},
    response::IntoResponse,
    routing::any,
};
use serde_json::json;

use super::{Front, address};

const ROOT: &str = "/scim/v2";
const TYPE: &str = "application/scim+json";
/// A group with ten thousand members has less.
const MAX_BYTES: usize = 2 << 20;

pub(super) fn router(front: Front) -> Router {
    Router::new()
        .route(ROOT, any(serve))
        .route(&format!("{ROOT}/"), any(serve))
        .route(&format!("{ROOT}/{{*path}}"), any(serve))
        .with_state(front)
}

async fn serve(
    State(front): State<Front>,
    Extension(peer): Extension<PeerInfo>,
    request: Request,
) -> Response<Body> {
    match answer(&front, &peer, request).await {
        Ok(answer) => shown(answer),
        Err(error) => refused(&error),
    }
}

async fn answer(front: &Front, peer: &PeerInfo, request: Request) -> Result<ScimResponse, Error> {
    let (parts, body) = request.into_parts();
    let client = front.authenticate(&parts.headers, peer).await?;
    let body = to_bytes(body, MAX_BYTES).await.map_err(|_| {
        Error::invalid(format!("the body has more than {MAX_BYTES} bytes, or broke off"))
            .remedy("change the members of large groups in parts, with PATCH")
    })?;
    let Query(parameters) = Query::<Vec<(String, String)>>::try_from_uri(&parts.uri)
        .map_err(|error| Error::invalid(error.to_string()))?;
    let text = |name: header::HeaderName| {
        parts.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned()
    };
    let path = parts.uri.path().strip_prefix(ROOT).unwrap_or_default().trim_matches('/').to_owned();
    let reads = parts.method == Method::GET || (parts.method == Method::POST && path.ends_with("/.search"));
    let asked = ScimRequest {
        tenant_id: String::new(),
        method: parts.method.to_string(),
        path,
        parameters: parameters.into_iter().map(|(name, value)| ScimParameter { name, value }).collect(),
        body: body.to_vec(),
        if_match: text(header::IF_MATCH),
        if_none_match: text(header::IF_NONE_MATCH),
        base: format!("{}{ROOT}", address::base(&parts.uri, &parts.headers)),
    };
    let mut services = ScimServiceClient::new(client.services);
    let answered = if reads { services.read_scim(asked).await } else { services.write_scim(asked).await };
    answered.map(tonic::Response::into_inner).map_err(|status| Error::from_status(&status))
}

fn shown(answer: ScimResponse) -> Response<Body> {
    let status = u16::try_from(answer.status).ok().and_then(|status| StatusCode::from_u16(status).ok());
    let mut response = (status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), answer.body).into_response();
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(TYPE));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    for (name, value) in [(header::ETAG, answer.etag), (header::LOCATION, answer.location)] {
        if let Some(value) =
            Some(value).filter(|value| !value.is_empty()).and_then(|value| value.parse().ok())
        {
            headers.insert(name, value);
        }
    }
    response
}

/// Says an error of the Host's own in the form that clients of the protocol read.
///
/// Source: RFC 7644 §3.12.
fn refused(error: &Error) -> Response<Body> {
    let detail = match error.remediation() {
        Some(next) => format!("{}: {next}", error.message()),
        None => error.message().to_owned(),
    };
    let body = json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:Error"],
        "status": error.http_status().to_string(),
        "detail": detail,
    });
    let answer = ScimResponse {
        status: error.http_status().into(),
        body: body.to_string().into(),
        ..Default::default()
    };
    let mut response = shown(answer);
    if matches!(error.code(), ErrorCode::AuthenticationFailed | ErrorCode::InvalidCredentials) {
        response.headers_mut().insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
    }
    if let Some(after) = error.retry_delay() {
        response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from(after.as_secs().max(1)));
    }
    response
}
