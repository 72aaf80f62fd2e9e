use aesp_audit::Refused;
use aesp_call::Source;
use aesp_federation::{Error as FederationError, Left, Taken};
use aesp_identity::SourceName;
use aesp_proto::{
    Action, Error, TenantId, actions,
    v1::{
        GetSamlFormRequest, GetSamlFormResponse, GetSamlMetadataRequest, GetSamlMetadataResponse,
        TakeSamlAnswerRequest, TakeSamlAnswerResponse, TakeSamlLogoutRequest, TakeSamlLogoutResponse,
        saml_service_server,
    },
};
use aesp_saml::Message;
use tonic::{Request, Response, Status};

use super::{authentication::Authentication, base::source};

/// The longest message that a browser may bring: an assertion with hundreds of groups, encrypted, fits.
pub const MESSAGE_BYTES: usize = 256 << 10;
const LOGIN: Action = actions::AUTHENTICATION_LOGIN;
const LOGOUT: Action = actions::AUTHENTICATION_LOGOUT;

/// What browsers carry between this Host and identity providers that speak SAML.
pub struct Saml(pub(crate) Authentication);

impl Saml {
    async fn named(&self, tenant: &str, provider: &str) -> Result<(TenantId, SourceName), Error> {
        let tenant = self.0.tenant_before_login(tenant).await?;
        Ok((tenant, provider.parse().map_err(|_| FederationError::Unknown)?))
    }

    async fn metadata(&self, asked: GetSamlMetadataRequest) -> Result<GetSamlMetadataResponse, Error> {
        let (tenant, provider) = self.named(&asked.tenant_id, &asked.provider).await?;
        Ok(GetSamlMetadataResponse { metadata: self.0.federation.saml_metadata(tenant, &provider).await? })
    }

    async fn form(&self, asked: GetSamlFormRequest) -> Result<GetSamlFormResponse, Error> {
        let (tenant, provider) = self.named(&asked.tenant_id, &asked.provider).await?;
        let form = self.0.federation.saml_form(tenant, &provider, &asked.query).await?;
        Ok(GetSamlFormResponse { address: form.address, fields: form.fields })
    }

    /// Counts what was refused. Why a provider's message was, the tenant's administrators see; whoever brought it does not.
    fn refused(&self, source: &Source, action: Action, tenant: TenantId, error: FederationError) -> Status {
        let FederationError::Refused(refusal) = &error else {
            return self.0.failed(source, action, error.into());
        };
        self.0.base.recorder.observe_refused(Refused {
            source_ip: source.ip,
            action: action.into(),
            reason: refusal.name().into(),
            tenant: Some(tenant),
        });
        Error::from(error).correlated(&source.correlation_id).into()
    }
}

impl saml_service_server::SamlService for Saml {
    async fn get_saml_metadata(
        &self,
        request: Request<GetSamlMetadataRequest>,
    ) -> Result<Response<GetSamlMetadataResponse>, Status> {
        let source = source(&request);
        let answer = self.metadata(request.into_inner()).await;
        answer.map(Response::new).map_err(|error| error.correlated(&source.correlation_id).into())
    }

    async fn get_saml_form(
        &self,
        request: Request<GetSamlFormRequest>,
    ) -> Result<Response<GetSamlFormResponse>, Status> {
        let source = source(&request);
        let answer = self.form(request.into_inner()).await;
        answer.map(Response::new).map_err(|error| error.correlated(&source.correlation_id).into())
    }

    async fn take_saml_answer(
        &self,
        request: Request<TakeSamlAnswerRequest>,
    ) -> Result<Response<TakeSamlAnswerResponse>, Status> {
        let source = source(&request);
        let asked = request.into_inner();
        let named = self.named(&asked.tenant_id, &asked.provider).await;
        let (tenant, provider) = named.map_err(|error| self.0.failed(&source, LOGIN, error))?;
        let taken = self
            .0
            .federation
            .take_response(tenant, &provider, &asked.saml_response, &asked.relay_state)
            .await;
        let taken = taken.map_err(|error| self.refused(&source, LOGIN, tenant, error))?;
        Ok(Response::new(match taken {
            Taken::Back(address) => TakeSamlAnswerResponse { address, code: String::new() },
            Taken::Code(code) => TakeSamlAnswerResponse { address: String::new(), code },
        }))
    }

    async fn take_saml_logout(
        &self,
        request: Request<TakeSamlLogoutRequest>,
    ) -> Result<Response<TakeSamlLogoutResponse>, Status> {
        let source = source(&request);
        let asked = request.into_inner();
        let named = self.named(&asked.tenant_id, &asked.provider).await;
        let (tenant, provider) = named.map_err(|error| self.0.failed(&source, LOGOUT, error))?;
        let message = if !asked.query.is_empty() {
            Message::Query(asked.query)
        } else if !asked.saml_request.is_empty() {
            Message::Form(asked.saml_request)
        } else {
            Message::Form(asked.saml_response)
        };
        let relay_state = Some(asked.relay_state.as_str()).filter(|state| !state.is_empty());
        let left = self.0.federation.take_logout(tenant, &provider, message, relay_state).await;
        let address = match left.map_err(|error| self.refused(&source, LOGOUT, tenant, error))? {
            Left::There(left, answer) => {
                let ended = self.0.end_logins_of(&source, tenant, left).await;
                ended.map_err(|error| self.0.failed(&source, LOGOUT, error))?;
                answer.unwrap_or_default()
            }
            Left::Here => String::new(),
        };
        Ok(Response::new(TakeSamlLogoutResponse { address }))
    }
}
