use std::sync::Arc;

use aesp_federation::{code_challenge, code_verifier};
use aesp_node_api::services::callback;
use aesp_node_tls::PeerInfo;
use aesp_oauth::{
    AuthorizationRequest, Code, Error as Refusal, ErrorKind, Parameters, Pending, Registration, Seal, Url,
    names_document,
};
use aesp_proto::{
    Error, Id, kind,
    v1::{
        AuthenticateServiceAccountRequest, AuthenticateUserRequest, BeginLoginRequest, FinishLoginRequest,
        TokenResponse, UsernamePassword, authenticate_user_request::Method,
    },
};
use axum::{
    Extension,
    extract::{RawQuery, State},
    http::{HeaderMap, StatusCode},
    response::{IntoResponse, Redirect, Response},
};

use super::{
    Authentication, Server,
    page::{self, Page},
    to_refusal,
};
use crate::{
    Front, console,
    cookies::{cookie, set},
    inside::AsClient,
};

/// Ties what is sent to a page that this browser was shown: a page of somebody else can't send it (SameSite=Strict).
const PAGE: &str = "__Host-aesp-page";
/// What a client wants, while the person is at the identity provider. It comes along when that sends the browser back (SameSite=Lax).
const LOGIN: &str = "__Host-aesp-login";

/// Shows whoever is to log in what a client wants.
pub(super) async fn ask(State(server): State<Arc<Server>>, RawQuery(query): RawQuery) -> Response {
    let query = query.unwrap_or_default();
    match server.request(&query).await {
        Ok((request, _)) => server.show(&request, &query, ""),
        Err(response) => *response,
    }
}

/// Logs somebody in with an API key or a directory's password, or sends them to their identity provider.
pub(super) async fn log_in(
    State(server): State<Arc<Server>>,
    Extension(peer): Extension<PeerInfo>,
    headers: HeaderMap,
    body: String,
) -> Response {
    let sent = match Parameters::read(&body) {
        Ok(sent) => sent,
        Err(refusal) => return page::problem(&refusal.description),
    };
    let shown = cookie(&headers, PAGE);
    if shown.is_none() || shown != sent.get("page") {
        return page::problem("the form is from another browser; begin the login again in the program");
    }
    let query = sent.get("request").unwrap_or_default();
    let (request, seal) = match server.request(query).await {
        Ok(known) => known,
        Err(response) => return *response,
    };
    let mut authentication = server.authentication(&headers, &peer);
    if let Some(login) = log_in_here(&mut authentication, &sent).await {
        return match login {
            Ok(tokens) => server.grant(&request, &seal, tokens.into_inner()),
            Err(status) => server.show(&request, query, Error::from_status(&status).message()),
        };
    }
    let named = |name| sent.get(name).unwrap_or_default();
    let tenant = named("tenant");
    let provider = named("provider");
    match leave_for_provider(&server.front, &mut authentication, tenant, provider, Some(request.clone()))
        .await
    {
        Ok((address, pending)) => (pending, Redirect::to(&address)).into_response(),
        Err(error) => server.show(&request, query, error.message()),
    }
}

/// Checks the form's API key or password, if it has one.
async fn log_in_here(
    authentication: &mut Authentication<AsClient>,
    sent: &Parameters,
) -> Option<Result<tonic::Response<TokenResponse>, tonic::Status>> {
    if let Some(api_key) = sent.get("api_key") {
        let login = AuthenticateServiceAccountRequest { api_key: api_key.trim().to_owned() };
        return Some(authentication.authenticate_service_account(login).await);
    }
    let trimmed = |name| sent.get(name).unwrap_or_default().trim().to_owned();
    let credentials =
        UsernamePassword { username: trimmed("username"), password: sent.get("password")?.to_owned() };
    let login = AuthenticateUserRequest {
        tenant_id: trimmed("tenant"),
        method: Some(Method::UsernamePassword(credentials)),
        provider: String::new(),
    };
    Some(authentication.authenticate_user(login).await)
}

/// Begins a login at a tenant's identity provider, for a client or else for the console. Returns where the browser goes, and its cookie.
pub(crate) async fn leave_for_provider(
    front: &Front,
    authentication: &mut Authentication<AsClient>,
    tenant: &str,
    provider: &str,
    request: Option<AuthorizationRequest>,
) -> Result<(String, HeaderMap), Error> {
    let tenant = tenant.trim().to_owned();
    let code_verifier = code_verifier(&front.handles.entropy);
    let begin = BeginLoginRequest {
        tenant_id: tenant.clone(),
        provider: provider.trim().to_owned(),
        redirect_uri: callback(front.handles.tokens.issuer()),
        code_challenge: code_challenge(&code_verifier),
    };
    let begun =
        authentication.begin_login(begin).await.map_err(|status| Error::from_status(&status))?.into_inner();
    let pending = Pending { request, tenant, provider: begun.provider, state: begun.state, code_verifier };
    let value = pending.seal(&front.seal().await?, front.handles.clock.now());
    let mut headers = HeaderMap::new();
    set(&mut headers, LOGIN, &value, "Lax; Max-Age=600");
    Ok((begun.authorization_url, headers))
}

/// Takes the answer of an identity provider.
pub(super) async fn come_back(
    State(server): State<Arc<Server>>,
    Extension(peer): Extension<PeerInfo>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    let taken = async {
        let answer = Parameters::read(&query.unwrap_or_default())?;
        let seal = server.front.seal().await.map_err(|error| to_refusal(&error))?;
        let state = answer.need("state")?;
        let brought = cookie(&headers, LOGIN).unwrap_or_default();
        let pending = Pending::open(brought, state, &seal, server.front.handles.clock.now())?;
        Ok::<_, Refusal>((answer, seal, pending))
    };
    let (answer, seal, pending) = match taken.await {
        Ok(taken) => taken,
        Err(refusal) => return page::problem(&refusal.description),
    };
    let text = |name: &str| answer.get(name).unwrap_or_default().to_owned();
    let refuse = |refusal: Refusal| match &pending.request {
        Some(request) => Redirect::to(&request.refuse(&server.issuer, &refusal)).into_response(),
        None => page::problem(&refusal.description),
    };
    if let Some(word) = answer.get("error") {
        return refuse(Refusal::new(ErrorKind::AccessDenied, format!("the identity provider says {word}")));
    }
    let finish = FinishLoginRequest {
        tenant_id: pending.tenant,
        provider: pending.provider,
        redirect_uri: callback(&server.issuer),
        state: pending.state,
        code: text("code"),
        issuer: text("iss"),
        device_code: String::new(),
        code_verifier: pending.code_verifier,
    };
    let finished = server.authentication(&headers, &peer).finish_login(finish).await;
    let mut response = match finished.map(|finished| finished.into_inner().tokens) {
        Ok(Some(tokens)) => match &pending.request {
            Some(request) => server.grant(request, &seal, tokens),
            None => console::arrive(&server.front, tokens)
                .await
                .unwrap_or_else(|error| refuse(to_refusal(&error))),
        },
        Ok(None) => page::problem("the identity provider has not ended the login"),
        Err(status) => refuse(to_refusal(&Error::from_status(&status))),
    };
    set(response.headers_mut(), LOGIN, "", "Lax; Max-Age=0");
    response
}

impl Server {
    /// Parses an authorization request. An error is returned to a client on the user's own machine, and otherwise shown to the user.
    async fn request(&self, query: &str) -> Result<(AuthorizationRequest, Seal), Box<Response>> {
        let seal = self.front.seal().await.map_err(|error| super::problem(&error))?;
        let parameters = Parameters::read(query).map_err(|refusal| page::problem(&refusal.description))?;
        let client = match parameters.need("client_id") {
            Ok(id) if names_document(id) => Box::pin(self.documents.find(id)).await,
            Ok(id) => Registration::find(id, &seal),
            Err(refusal) => Err(refusal),
        };
        let client = client.map_err(|refusal| page::problem(&refusal.description))?;
        match AuthorizationRequest::read(&parameters, client, self.toolset_to_authorize(&parameters)) {
            Ok(request) => Ok((request, seal)),
            // Anybody may register an address elsewhere: nobody is sent there who was not asked.
            Err((refusal, Some(request))) if is_of_this_machine(&request.redirect_uri) => {
                Err(Redirect::to(&request.refuse(&self.issuer, &refusal)).into_response().into())
            }
            Err((refusal, _)) => Err(page::problem(&refusal.description).into()),
        }
    }

    fn show(&self, request: &AuthorizationRequest, query: &str, problem: &str) -> Response {
        let token = Id::<kind::Request>::random(&self.front.handles.entropy).to_string();
        let page = Page {
            client: &request.client_name,
            redirect_uri: &request.redirect_uri,
            toolset: request.toolset.as_deref().unwrap_or_default(),
            request: query,
            token: &token,
            problem,
        };
        let mut response = crate::page::page(StatusCode::OK, &page);
        set(response.headers_mut(), PAGE, &token, "Strict");
        response
    }

    /// Sends the client its code.
    fn grant(&self, request: &AuthorizationRequest, seal: &Seal, tokens: TokenResponse) -> Response {
        let code = Code::issue(request, tokens.refresh_token, seal, self.front.handles.clock.now());
        Redirect::to(&request.answer(&self.issuer, &code)).into_response()
    }
}

fn is_of_this_machine(address: &str) -> bool {
    let host = Url::parse(address).ok().and_then(|url| url.host_str().map(str::to_owned));
    host.is_some_and(|host| matches!(host.as_str(), "localhost" | "127.0.0.1" | "[::1]"))
}
