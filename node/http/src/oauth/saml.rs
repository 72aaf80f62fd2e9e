//! The SAML service provider endpoints, to which browsers deliver an identity provider's messages: `/identity/TENANT/PROVIDER/saml`, with
//! `/metadata` and `/logout` under it.

use std::sync::Arc;

use aesp_node_api::services::SAML_BYTES;
use aesp_node_tls::PeerInfo;
use aesp_proto::{
    Error,
    v1::{
        GetSamlFormRequest, GetSamlMetadataRequest, TakeSamlAnswerRequest, TakeSamlLogoutRequest,
        saml_service_client::SamlServiceClient,
    },
};
use axum::{
    Extension, Router,
    extract::{DefaultBodyLimit, Path, RawQuery, State},
    http::{HeaderMap, header},
    response::{IntoResponse, Redirect, Response},
    routing::get,
};
use tonic::Status;

use super::{Server, UNCACHED, page};

type Named = Path<(String, String)>;

/// Returns the routes.
pub(super) fn router(server: Arc<Server>) -> Router {
    Router::new()
        .route("/identity/{tenant}/{provider}/saml", axum::routing::post(log_in))
        .route("/identity/{tenant}/{provider}/saml/metadata", get(metadata))
        .route("/identity/{tenant}/{provider}/saml/form", get(form))
        .route("/identity/{tenant}/{provider}/saml/logout", get(log_out_by_query).post(log_out_by_form))
        // A form escapes some of what base64 has.
        .layer(DefaultBodyLimit::max(SAML_BYTES * 3 / 2))
        .with_state(server)
}

async fn metadata(
    State(server): State<Arc<Server>>,
    Path((tenant_id, provider)): Named,
    Extension(peer): Extension<PeerInfo>,
    headers: HeaderMap,
) -> Response {
    let mut saml = SamlServiceClient::new(server.front.inside.as_client(&headers, &peer));
    match saml.get_saml_metadata(GetSamlMetadataRequest { tenant_id, provider }).await {
        Ok(answer) => {
            ([(header::CONTENT_TYPE, "application/samlmetadata+xml")], answer.into_inner().metadata)
                .into_response()
        }
        Err(status) => refused(&status),
    }
}

async fn form(
    State(server): State<Arc<Server>>,
    Path((tenant_id, provider)): Named,
    Extension(peer): Extension<PeerInfo>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    let query = query.unwrap_or_default();
    let mut saml = SamlServiceClient::new(server.front.inside.as_client(&headers, &peer));
    let form = saml.get_saml_form(GetSamlFormRequest { tenant_id, provider: provider.clone(), query }).await;
    match form.map(tonic::Response::into_inner) {
        Ok(form) => page::send(&provider, &form.address, &form.fields),
        Err(status) => refused(&status),
    }
}

async fn log_in(
    State(server): State<Arc<Server>>,
    Path((tenant_id, provider)): Named,
    Extension(peer): Extension<PeerInfo>,
    headers: HeaderMap,
    body: String,
) -> Response {
    let Some([saml_response, relay_state]) = once(&body, ["SAMLResponse", "RelayState"]) else {
        return page::problem("the identity provider's form can't be read");
    };
    let tenant = tenant_id.clone();
    let name = provider.clone();
    let request = TakeSamlAnswerRequest { tenant_id, provider, saml_response, relay_state };
    let services = server.front.inside.as_client(&headers, &peer);
    let mut saml = SamlServiceClient::new(services).max_encoding_message_size(SAML_BYTES);
    match saml.take_saml_answer(request).await.map(tonic::Response::into_inner) {
        Ok(answer) if answer.address.is_empty() => page::arrived(&tenant, &name, &answer.code),
        Ok(answer) => (UNCACHED, Redirect::to(&answer.address)).into_response(),
        Err(status) => refused(&status),
    }
}

async fn log_out_by_query(
    State(server): State<Arc<Server>>,
    Path((tenant_id, provider)): Named,
    Extension(peer): Extension<PeerInfo>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    let query = query.unwrap_or_default();
    let Some([relay_state]) = once(&query, ["RelayState"]) else {
        return page::problem("a parameter is repeated");
    };
    let request = TakeSamlLogoutRequest { tenant_id, provider, query, relay_state, ..Default::default() };
    log_out(&server, &headers, &peer, request).await
}

async fn log_out_by_form(
    State(server): State<Arc<Server>>,
    Path((tenant_id, provider)): Named,
    Extension(peer): Extension<PeerInfo>,
    headers: HeaderMap,
    body: String,
) -> Response {
    let Some([saml_request, saml_response, relay_state]) =
        once(&body, ["SAMLRequest", "SAMLResponse", "RelayState"])
    else {
        return page::problem("the identity provider's form can't be read");
    };
    let request = TakeSamlLogoutRequest {
        tenant_id,
        provider,
        saml_request,
        saml_response,
        relay_state,
        query: String::new(),
    };
    log_out(&server, &headers, &peer, request).await
}

async fn log_out(
    server: &Server,
    headers: &HeaderMap,
    peer: &PeerInfo,
    request: TakeSamlLogoutRequest,
) -> Response {
    let mut saml = SamlServiceClient::new(server.front.inside.as_client(headers, peer));
    match saml.take_saml_logout(request).await.map(tonic::Response::into_inner) {
        Ok(answer) if answer.address.is_empty() => page::logged_out(),
        Ok(answer) => (UNCACHED, Redirect::to(&answer.address)).into_response(),
        Err(status) => refused(&status),
    }
}

fn refused(status: &Status) -> Response {
    let error = Error::from_status(status);
    let next = error.remediation().map(|next| format!("; {next}")).unwrap_or_default();
    page::problem(&format!("{}{next}", error.message()))
}

/// Returns the values of parameters; none of them comes twice, and an absent one is empty.
fn once<const N: usize>(text: &str, names: [&str; N]) -> Option<[String; N]> {
    let mut found = [const { None }; N];
    for (name, value) in form_urlencoded::parse(text.as_bytes()) {
        if let Some(place) = names.iter().position(|wanted| *wanted == name)
            && found[place].replace(value.into_owned()).is_some()
        {
            return None;
        }
    }
    Some(found.map(Option::unwrap_or_default))
}
