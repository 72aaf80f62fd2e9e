use std::sync::Arc;

use aesp_identity::{Audience, RefreshClient};
use aesp_node_guard::guard::credentials;
use aesp_node_tls::PeerInfo;
use aesp_oauth::{Code, Error as Refusal, ErrorKind, Parameters, Redemption};
use aesp_proto::{
    Error,
    v1::{AuthenticateServiceAccountRequest, ExchangeTokenRequest, LogoutRequest, TokenResponse},
};
use axum::{
    Extension, Json,
    extract::State,
    http::{HeaderMap, HeaderValue, header},
    response::{IntoResponse, Response},
};
use data_encoding::BASE64;
use serde_json::{Value, json};
use tonic::{Request, Status};

use super::{Server, UNCACHED, refused, resource, to_refusal};
use crate::refresh;

const EXCHANGE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";
const ACCESS_TOKEN: &str = "urn:ietf:params:oauth:token-type:access_token";

/// Gives tokens for a code, a refresh token, an API key or the token of another.
///
/// Source: RFC 6749 §4.1.3, §4.4, §6; RFC 8693 §2; RFC 8707 §2.2.
pub(super) async fn give(
    State(server): State<Arc<Server>>,
    Extension(peer): Extension<PeerInfo>,
    headers: HeaderMap,
    body: String,
) -> Response {
    let given = async {
        let parameters = Parameters::read(&body)?;
        let audience = resource::audience(parameters.resources())?;
        match parameters.need("grant_type")? {
            "authorization_code" => server.by_code(&headers, &peer, &parameters, audience).await,
            "refresh_token" => {
                let token = parameters.need("refresh_token")?.to_owned();
                let client = refreshing_client(&headers, &parameters);
                server.by_refresh(&headers, &peer, token, client, audience).await
            }
            // Of a program for itself: its API key is its secret. It can ask again, so that there is nothing to refresh.
            "client_credentials" => {
                let tokens = server.by_key(&headers, &peer, &parameters, audience).await?;
                Ok(answer(TokenResponse { refresh_token: String::new(), ..tokens }, &peer))
            }
            EXCHANGE => server.for_another(&headers, &peer, &parameters, audience).await,
            _ => Err(Refusal::new(ErrorKind::UnsupportedGrantType, "there is no such grant_type here")),
        }
    };
    match given.await {
        Ok(tokens) => (UNCACHED, Json(tokens)).into_response(),
        Err(refusal) => refused(&refusal),
    }
}

/// Source: RFC 7009 §2.
pub(super) async fn revoke(
    State(server): State<Arc<Server>>,
    Extension(peer): Extension<PeerInfo>,
    headers: HeaderMap,
    body: String,
) -> Response {
    let revoked = async {
        let parameters = Parameters::read(&body)?;
        let refresh_token = parameters.need("token")?.to_owned();
        if refresh_token.contains('.') {
            let why = "access tokens end by themselves within minutes; revoke the refresh token, and they end with it";
            return Err(Refusal::new(ErrorKind::UnsupportedTokenType, why));
        }
        let ended = server.authentication(&headers, &peer).logout(LogoutRequest { refresh_token }).await;
        match ended.map_err(said) {
            // A token that is not good any more is what the client wanted.
            Err(refusal) if refusal.kind != ErrorKind::InvalidGrant => Err(refusal),
            _ => Ok(()),
        }
    };
    match revoked.await {
        Ok(()) => UNCACHED.into_response(),
        Err(refusal) => refused(&refusal),
    }
}

fn said(status: Status) -> Refusal {
    to_refusal(&Error::from_status(&status))
}

/// Tells the authentication service what the access token is for.
fn wanting<T>(audience: Audience, mut request: Request<T>) -> Request<T> {
    request.extensions_mut().insert(audience);
    request
}

fn answer(tokens: TokenResponse, peer: &PeerInfo) -> Value {
    let mut answer = json!({
        "access_token": tokens.access_token,
        "token_type": if peer.shown.key().is_some() { "DPoP" } else { "Bearer" },
        "expires_in": tokens.expires_in_seconds,
    });
    if !tokens.refresh_token.is_empty() {
        answer["refresh_token"] = tokens.refresh_token.into();
    }
    answer
}

impl Server {
    async fn by_code(
        &self,
        headers: &HeaderMap,
        peer: &PeerInfo,
        shown: &Parameters,
        audience: Audience,
    ) -> Result<Value, Refusal> {
        let seal = self.front.seal().await.map_err(|error| to_refusal(&error))?;
        let shown = Redemption {
            code: shown.need("code")?,
            client_id: shown.need("client_id")?,
            redirect_uri: shown.need("redirect_uri")?,
            verifier: shown.need("code_verifier")?,
        };
        let code = Code::redeem(shown, &seal, self.front.handles.clock.now())?;
        let toolset = audience.within(code.toolset.as_deref()).map_err(|error| to_refusal(&error))?;
        let audience = toolset.map_or(Audience::Host, Audience::Toolset);
        let client = RefreshClient::Code(shown.client_id.to_owned());
        self.by_refresh(headers, peer, code.refresh_token, client, audience).await
    }

    async fn by_refresh(
        &self,
        headers: &HeaderMap,
        peer: &PeerInfo,
        refresh_token: String,
        client: RefreshClient,
        audience: Audience,
    ) -> Result<Value, Refusal> {
        let request = wanting(audience, refresh::request(refresh_token, client));
        let tokens = self.authentication(headers, peer).refresh_token(request).await.map_err(said)?;
        Ok(answer(tokens.into_inner(), peer))
    }

    async fn by_key(
        &self,
        headers: &HeaderMap,
        peer: &PeerInfo,
        shown: &Parameters,
        audience: Audience,
    ) -> Result<TokenResponse, Refusal> {
        let unknown =
            || Refusal::new(ErrorKind::InvalidClient, "the client's secret is an API key of this Host");
        let api_key = shown
            .get("client_secret")
            .map(str::to_owned)
            .or_else(|| Some(basic(headers)?.secret))
            .ok_or_else(unknown)?;
        let request = wanting(audience, Request::new(AuthenticateServiceAccountRequest { api_key }));
        let tokens = self.authentication(headers, peer).authenticate_service_account(request).await;
        tokens.map(tonic::Response::into_inner).map_err(|status| match said(status) {
            refusal if refusal.kind == ErrorKind::InvalidGrant => unknown(),
            refusal => refusal,
        })
    }

    /// Gives an agent a token by which it acts for whoever the subject token is of.
    async fn for_another(
        &self,
        headers: &HeaderMap,
        peer: &PeerInfo,
        shown: &Parameters,
        audience: Audience,
    ) -> Result<Value, Refusal> {
        let actor = match shown.get("actor_token") {
            Some(token) => token.to_owned(),
            None => self.by_key(headers, peer, shown, Audience::Host).await?.access_token,
        };
        let bearer = HeaderValue::try_from(format!("Bearer {actor}"));
        let bearer =
            bearer.map_err(|_| Refusal::new(ErrorKind::InvalidRequest, "actor_token is malformed"))?;
        let mut headers = headers.clone();
        headers.insert(header::AUTHORIZATION, bearer);
        let subject_token = shown.need("subject_token")?.to_owned();
        let request = ExchangeTokenRequest { subject_token, provider: String::new() };
        let request = wanting(audience, Request::new(request));
        let tokens = self.authentication(&headers, peer).exchange_token(request).await.map_err(said)?;
        let mut answer = answer(tokens.into_inner(), peer);
        answer["issued_token_type"] = ACCESS_TOKEN.into();
        Ok(answer)
    }
}

/// Returns the client that a request names, in its form or its header.
fn refreshing_client(headers: &HeaderMap, parameters: &Parameters) -> RefreshClient {
    let id = parameters.get("client_id").map(str::to_owned).or_else(|| basic(headers)?.client_id);
    id.map_or(RefreshClient::Api, RefreshClient::OAuth)
}

/// A client's credentials in the `Authorization` header.
struct Basic {
    client_id: Option<String>,
    secret: String,
}

/// Source: RFC 6749 §2.3.1.
fn basic(headers: &HeaderMap) -> Option<Basic> {
    let pair = credentials(headers, "Basic")?;
    let pair = String::from_utf8(BASE64.decode(pair.as_bytes()).ok()?).ok()?;
    // An API key has no colon, nor any character that a form escapes. An id may be a URL.
    let (escaped_id, secret) = pair.rsplit_once(':')?;
    let form = Parameters::read(&format!("client_id={escaped_id}")).ok()?;
    Some(Basic { client_id: form.get("client_id").map(str::to_owned), secret: secret.to_owned() })
}
