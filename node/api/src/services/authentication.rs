use std::sync::Arc;

use aesp_audit::{Event, Refused, fields::TOOLSET};
use aesp_call::Source;
use aesp_cluster::Lease;
use aesp_directory::Directories;
use aesp_federation::Federation;
use aesp_identity::{ApiKey, Audience, Claims, Grant, RefreshClient, RefreshToken, Tokens};
use aesp_node_guard::Precedence;
use aesp_node_tls::PeerInfo;
use aesp_proto::{
    Action, Error, ErrorCode, TenantId, actions,
    v1::{
        AuthenticateServiceAccountRequest, AuthenticateUserRequest, BeginLoginRequest, BeginLoginResponse,
        EndProviderLoginRequest, EnrollOneTimeCodesRequest, EnrollOneTimeCodesResponse, EventType,
        ExchangeTokenRequest, FinishLoginRequest, FinishLoginResponse, GetNamesRequest, GetNamesResponse,
        GetPermittedActionsRequest, GetPermittedActionsResponse, GetSigningKeysRequest,
        GetSigningKeysResponse, GetUserPermissionsRequest, GetUserPermissionsResponse, GetUserRolesRequest,
        GetUserRolesResponse, LogoutRequest, LogoutResponse, Outcome, RefreshTokenRequest,
        RevokeTokenRequest, RevokeTokenResponse, RotateSigningKeyRequest, TokenResponse,
        ValidateTokenRequest, ValidateTokenResponse, WhoAmIRequest, WhoAmIResponse,
        authenticate_user_request::Method, enterprise_authentication_service_server,
    },
};
use aesp_session::Sessions;
use tonic::{Request, Response, Status};

use super::{Base, base::source, enter, logins::myself};

/// Logs in, refreshes, revokes.
pub struct Authentication {
    pub(super) base: Base,
    pub(super) tokens: Arc<Tokens>,
    pub(super) lease: Lease,
    pub(super) precedence: Arc<Precedence>,
    pub(super) federation: Federation,
    pub(super) directories: Directories,
    pub(super) sessions: Sessions,
}

impl Authentication {
    /// Issues the access token that goes with a login.
    pub(super) async fn issue(&self, grant: &Grant) -> Result<TokenResponse, Error> {
        let base = &self.base;
        let principal = &grant.principal;
        let style = self.token_style(principal).await?;
        let issued = self.tokens.issue_for(grant, &style, &base.entropy, base.clock.now())?;
        Ok(TokenResponse {
            access_token: issued.reveal().to_owned(),
            refresh_token: grant.refresh_token.reveal().to_string(),
            expires_in_seconds: u32::try_from(issued.lifetime().as_secs()).unwrap_or(u32::MAX),
            principal_id: principal.id.to_string(),
            tenant_id: principal.tenant.to_string(),
        })
    }

    pub(super) fn event(
        &self,
        source: &Source,
        tenant: TenantId,
        kind: EventType,
        action: Action,
        outcome: Outcome,
    ) -> Event {
        let mut event = Event::new(&self.base.entropy, tenant, kind, action, outcome);
        source.fill_details(&mut event.details);
        event
    }

    /// Counts a failed login, so that unauthenticated clients can't fill the log.
    pub(super) fn failed(&self, source: &Source, action: Action, error: Error) -> Status {
        self.base.recorder.observe_refused(Refused {
            source_ip: source.ip,
            action: action.into(),
            reason: error.code().as_str_name().into(),
            tenant: None,
        });
        error.correlated(&source.correlation_id).into()
    }

    async fn by_api_key(
        &self,
        source: &Source,
        text: &str,
        audience: Audience,
    ) -> Result<TokenResponse, Error> {
        let key: ApiKey = text.parse().map_err(|_| malformed())?;
        let tenant = key.tenant();
        let now = self.base.clock.now();
        let entropy = self.base.entropy.clone();
        let terms = self.tokens.refresh_terms(source.shown.key());
        let event = self.event(
            source,
            tenant,
            EventType::Authentication,
            actions::AUTHENTICATION_LOGIN,
            Outcome::Success,
        );
        let logged_in = self.base.recorder.record_for(tenant, move |tx| {
            let key = key.clone();
            let entropy = entropy.clone();
            let mut event = event.clone();
            let toolset = audience.toolset().map(str::to_owned);
            Box::pin(async move {
                let mut grant = aesp_identity::login_api_key(tx, &key, &entropy, now, terms).await?;
                grant.toolset = toolset;
                aesp_identity::bind_login(tx, &grant).await?;
                note_toolset(&mut event, grant.toolset.as_deref());
                event.principal = Some(grant.principal.id);
                event.details.resource = "api key".into();
                Ok::<_, Error>((grant, vec![event]))
            })
        });
        self.issue(&self.noting_key_cause(source, tenant, logged_in.await)?).await
    }

    async fn by_certificate(&self, source: &Source, identity: String) -> Result<TokenResponse, Error> {
        let now = self.base.clock.now();
        let entropy = self.base.entropy.clone();
        let terms = self.tokens.refresh_terms(source.shown.key());
        let event = self.event(
            source,
            TenantId::PLATFORM,
            EventType::Authentication,
            actions::AUTHENTICATION_LOGIN,
            Outcome::Success,
        );
        let logged_in = self.base.recorder.record(move |tx| {
            let identity = identity.clone();
            let entropy = entropy.clone();
            let mut event = event.clone();
            Box::pin(async move {
                let grant = aesp_identity::login_certificate(tx, &identity, &entropy, now, terms).await?;
                event.tenant = grant.principal.tenant;
                event.principal = Some(grant.principal.id);
                event.details.resource = "certificate".into();
                Ok::<_, Error>((grant, vec![event]))
            })
        });
        self.issue(&logged_in.await?).await
    }

    /// Reads an access token of the tenant's own, for those who may.
    fn read(&self, token: &str, tenant: TenantId) -> Result<Arc<Claims>, Error> {
        let claims = self.tokens.verify(token, self.base.clock.now())?;
        if claims.tenant == tenant { Ok(claims) } else { Err(aesp_call::tenant_access_denied()) }
    }
}

/// Returns what a request wants its access token for. Only the node's own OAuth endpoint can set the extension.
fn audience<T>(request: &Request<T>) -> Audience {
    request.extensions().get().cloned().unwrap_or_default()
}

/// Records the toolset that an access token is bound to.
pub(super) fn note_toolset(event: &mut Event, toolset: Option<&str>) {
    event.details.fields.extend(toolset.map(|name| (TOOLSET.to_owned(), name.to_owned())));
}

/// What every failed login hears.
pub(super) fn malformed() -> Error {
    Error::new(ErrorCode::InvalidCredentials, "the credentials are not valid").remedy(
        "check that the whole key was copied; an administrator can rotate it: aesp account rotate-key",
    )
}

impl enterprise_authentication_service_server::EnterpriseAuthenticationService for Authentication {
    async fn authenticate_user(
        &self,
        request: Request<AuthenticateUserRequest>,
    ) -> Result<Response<TokenResponse>, Status> {
        let source = source(&request);
        let peer = request.extensions().get::<PeerInfo>().cloned().unwrap_or_default();
        let AuthenticateUserRequest { tenant_id, provider, method } = request.into_inner();
        let answer = match (method, &peer.identity) {
            (Some(Method::Certificate(_)), Some(peer)) => {
                self.by_certificate(&source, peer.identity.clone()).await
            }
            (Some(Method::ApiKeyWithCode(login)), _) => self.by_code(&source, &login).await,
            (Some(Method::UsernamePassword(login)), _) => self.by_password(&source, &tenant_id, &login).await,
            (Some(Method::OauthToken(token)), _) => {
                self.by_provider_token(&source, &tenant_id, &provider, &token).await
            }
            (Some(Method::Certificate(_)), None) => {
                Err(Error::new(ErrorCode::CertificateInvalid, "the connection has no client certificate"))
            }
            (Some(_), _) => {
                Err(Error::new(ErrorCode::ConfigurationError, "no such identity provider is configured")
                    .remedy("log in with a client certificate, or as a service account"))
            }
            (None, _) => Err(Error::invalid("method is missing")),
        };
        answer.map(Response::new).map_err(|error| self.failed(&source, actions::AUTHENTICATION_LOGIN, error))
    }

    async fn authenticate_service_account(
        &self,
        request: Request<AuthenticateServiceAccountRequest>,
    ) -> Result<Response<TokenResponse>, Status> {
        let source = source(&request);
        let answer = self.by_api_key(&source, &request.get_ref().api_key, audience(&request)).await;
        answer.map(Response::new).map_err(|error| self.failed(&source, actions::AUTHENTICATION_LOGIN, error))
    }

    async fn refresh_token(
        &self,
        request: Request<RefreshTokenRequest>,
    ) -> Result<Response<TokenResponse>, Status> {
        let source = source(&request);
        // Only the node's own endpoints can set an extension.
        let client = request.extensions().get().cloned().unwrap_or(RefreshClient::Api);
        let answer =
            self.by_refresh(&source, &request.get_ref().refresh_token, client, audience(&request)).await;
        answer
            .map(Response::new)
            .map_err(|error| self.failed(&source, actions::AUTHENTICATION_REFRESH, error))
    }

    async fn begin_login(
        &self,
        request: Request<BeginLoginRequest>,
    ) -> Result<Response<BeginLoginResponse>, Status> {
        let source = source(&request);
        let answer = self.begin(request.into_inner()).await;
        answer.map(Response::new).map_err(|error| self.failed(&source, actions::AUTHENTICATION_LOGIN, error))
    }

    async fn finish_login(
        &self,
        request: Request<FinishLoginRequest>,
    ) -> Result<Response<FinishLoginResponse>, Status> {
        let source = source(&request);
        let answer = self.finish(&source, request.into_inner()).await;
        answer.map(Response::new).map_err(|error| self.failed(&source, actions::AUTHENTICATION_LOGIN, error))
    }

    async fn logout(&self, request: Request<LogoutRequest>) -> Result<Response<LogoutResponse>, Status> {
        let source = source(&request);
        let ended = self.end_login(&source, &request.get_ref().refresh_token).await;
        let answer = ended.map(|address| Response::new(LogoutResponse { address }));
        answer.map_err(|error| self.failed(&source, actions::AUTHENTICATION_LOGOUT, error))
    }

    async fn end_provider_login(
        &self,
        request: Request<EndProviderLoginRequest>,
    ) -> Result<Response<LogoutResponse>, Status> {
        let source = source(&request);
        let ended = self.end_at_provider(&source, request.into_inner()).await;
        let answer = ended.map(|()| Response::new(LogoutResponse::default()));
        answer.map_err(|error| self.failed(&source, actions::AUTHENTICATION_LOGOUT, error))
    }

    async fn who_am_i(&self, request: Request<WhoAmIRequest>) -> Result<Response<WhoAmIResponse>, Status> {
        let caller = myself(&self.base.authenticator, &self.lease, &request).await?;
        Ok(Response::new(self.describe(&caller).await?))
    }

    async fn get_names(
        &self,
        request: Request<GetNamesRequest>,
    ) -> Result<Response<GetNamesResponse>, Status> {
        let caller = myself(&self.base.authenticator, &self.lease, &request).await?;
        let names = Box::pin(self.base.names(&caller, request.into_inner())).await?;
        Ok(Response::new(GetNamesResponse { names }))
    }

    async fn get_permitted_actions(
        &self,
        request: Request<GetPermittedActionsRequest>,
    ) -> Result<Response<GetPermittedActionsResponse>, Status> {
        let caller = myself(&self.base.authenticator, &self.lease, &request).await?;
        let actions = Box::pin(self.base.permitted(&caller, request.into_inner())).await?;
        Ok(Response::new(GetPermittedActionsResponse { actions }))
    }

    async fn enroll_one_time_codes(
        &self,
        request: Request<EnrollOneTimeCodesRequest>,
    ) -> Result<Response<EnrollOneTimeCodesResponse>, Status> {
        Ok(Response::new(self.enroll(enter(request)?).await?))
    }

    async fn exchange_token(
        &self,
        request: Request<ExchangeTokenRequest>,
    ) -> Result<Response<TokenResponse>, Status> {
        let audience = audience(&request);
        Ok(Response::new(self.exchange(enter(request)?, &audience).await?))
    }

    async fn get_signing_keys(
        &self,
        _: Request<GetSigningKeysRequest>,
    ) -> Result<Response<GetSigningKeysResponse>, Status> {
        Ok(Response::new(GetSigningKeysResponse { jwks_json: self.tokens.jwks() }))
    }

    async fn validate_token(
        &self,
        request: Request<ValidateTokenRequest>,
    ) -> Result<Response<ValidateTokenResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, "").await?;
        let checked = match self.read(&entry.message.token, granted.tenant()) {
            // Whoever asks would take it for a token that is good for everything.
            Ok(claims) if claims.toolset.is_some() => Err(aesp_call::bound_to_toolset()),
            Ok(claims) => {
                let view = self.base.views.get(claims.tenant).await.map_err(Error::from)?;
                view.identity.check(&claims).map(|_| claims).map_err(Error::from)
            }
            Err(error) => Err(error),
        };
        let event = granted.event(EventType::DataAccess, Outcome::Success, "token");
        self.base.recorder.append(vec![event]).await.map_err(Error::from)?;
        self.base.access.still(&granted).await?;
        Ok(Response::new(match checked {
            Ok(claims) => ValidateTokenResponse {
                valid: true,
                principal_id: claims.principal.to_string(),
                tenant_id: claims.tenant.to_string(),
                expires_at_ms: claims.expires_at.0,
                reason: String::new(),
            },
            Err(error) => ValidateTokenResponse { reason: error.message().to_owned(), ..Default::default() },
        }))
    }

    async fn revoke_token(
        &self,
        request: Request<RevokeTokenRequest>,
    ) -> Result<Response<RevokeTokenResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, "").await?;
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let RevokeTokenRequest { token, principal_id } = entry.message;
        if token.is_empty() {
            self.base
                .change(&granted, format!("principal:{principal_id}"), move |tx| {
                    let named = principal_id.clone();
                    Box::pin(async move {
                        let principal = aesp_identity::find(tx, tenant, &named).await?;
                        aesp_identity::revoke_all(tx, tenant, principal.id).await?;
                        for person in &principal.persons {
                            let source = &person.source;
                            let id = &person.external_id;
                            aesp_identity::void_statements(tx, tenant, source, id, now).await?;
                        }
                        Ok(())
                    })
                })
                .await?;
        } else if let Ok(refresh) = token.parse::<RefreshToken>() {
            let own =
                if refresh.tenant() == tenant { Ok(()) } else { Err(aesp_call::tenant_access_denied()) };
            self.base.denied(&granted, "refresh token", own).await?;
            self.base
                .change(&granted, "refresh token".into(), move |tx| {
                    let refresh = refresh.clone();
                    Box::pin(async move {
                        aesp_identity::revoke_refresh_token(tx, &refresh, now).await?;
                        Ok(())
                    })
                })
                .await?;
        } else {
            let claims = self.base.denied(&granted, "token", self.read(&token, tenant)).await?;
            self.base
                .change(&granted, format!("token:{}", claims.token), move |tx| {
                    let claims = Arc::clone(&claims);
                    Box::pin(async move { Ok(aesp_identity::revoke_access_token(tx, &claims).await?) })
                })
                .await?;
        }
        Ok(Response::new(RevokeTokenResponse { revoked: 1 }))
    }

    async fn get_user_roles(
        &self,
        request: Request<GetUserRolesRequest>,
    ) -> Result<Response<GetUserRolesResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let (principal, view) = self.base.principal(&granted, &entry.message.principal_id).await?;
        let now = self.base.clock.now();
        let origins = view.policy.origins(principal.id, now);
        let roles = view.policy.roles_of(principal.id, now);
        Ok(Response::new(GetUserRolesResponse { roles, origins }))
    }

    async fn get_user_permissions(
        &self,
        request: Request<GetUserPermissionsRequest>,
    ) -> Result<Response<GetUserPermissionsResponse>, Status> {
        Ok(Response::new(self.base.permissions(&enter(request)?).await?))
    }

    async fn rotate_signing_key(
        &self,
        request: Request<RotateSigningKeyRequest>,
    ) -> Result<Response<GetSigningKeysResponse>, Status> {
        let entry = enter(request)?;
        let granted =
            self.base.access.permit_tenant(&entry.caller, &entry.action, TenantId::PLATFORM).await?;
        let entropy = self.base.entropy.clone();
        let now = self.base.clock.now();
        self.base
            .change(&granted, "signing key".into(), move |tx| {
                let entropy = entropy.clone();
                Box::pin(async move {
                    aesp_identity::rotate_signing_key(tx, &entropy, now).await?;
                    Ok(())
                })
            })
            .await?;
        Ok(Response::new(GetSigningKeysResponse { jwks_json: self.tokens.jwks() }))
    }
}
