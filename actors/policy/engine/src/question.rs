use std::net::IpAddr;

use aesp_proto::{PrincipalId, SessionId, TenantId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{
    Authentication, Context, Data, Found, History, PolicyArguments, Remote, Request, Resource, Spending,
};

/// A [`Request`] that owns what it is about: read from a record, or from a table of tests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// Who asks.
    pub principal: PrincipalId,
    /// `USER`, `SERVICE_ACCOUNT` or `SYSTEM_ACCOUNT`.
    pub principal_kind: String,
    /// The tenant of the principal.
    pub tenant: TenantId,
    /// For whom a Runtime asks.
    pub on_behalf_of: Option<PrincipalId>,
    /// The action id.
    pub action: String,
    /// What it is done to.
    pub resource: OwnedResource,
    /// When.
    pub now: Timestamp,
    /// Where the request came from.
    pub source_ip: Option<IpAddr>,
    /// The session that it came in.
    pub session: Option<SessionId>,
    /// The toolset that it came through.
    pub toolset: Option<String>,
    /// How deep calls are nested.
    pub depth: u32,
    /// The arguments that policies may read.
    pub arguments: Option<PolicyArguments>,
    /// What the session did before.
    pub history: Option<History>,
    /// What is in the arguments.
    pub found: Found,
    /// What threat detection flagged the call for.
    pub threat_flags: Vec<&'static str>,
    /// The principal's risk score, 0 to 100.
    pub risk_score: u8,
    /// How the principal proved who it is, when an identity provider said so.
    pub authentication: Option<OwnedAuthentication>,
}

/// An [`Authentication`] that owns what it says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnedAuthentication {
    /// When.
    pub at: Timestamp,
    /// The class of the authentication.
    pub acr: Option<String>,
    /// The methods.
    pub amr: Vec<String>,
}

/// A [`Resource`] that owns its names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OwnedResource {
    /// A tenant.
    Tenant(TenantId),
    /// A session.
    Session {
        /// Its id.
        id: SessionId,
        /// The principal that it is bound to.
        owner: PrincipalId,
        /// The tenant that it is bound to.
        tenant: TenantId,
    },
    /// A tool.
    Tool(Tool),
    /// Data of a tenant.
    Data(TenantId, Data),
}

/// A tool as policies see it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tool {
    /// The tenant of the call.
    pub tenant: TenantId,
    /// The contract's name.
    pub name: String,
    /// The contract's version.
    pub version: String,
    /// `READ_ONLY`, `IDEMPOTENT` or `NON_IDEMPOTENT`.
    pub effects: String,
    /// `LOW`, `MEDIUM` or `HIGH`.
    pub risk: String,
    /// `PUBLIC`, `INTERNAL`, `CONFIDENTIAL` or `RESTRICTED`.
    pub classification: String,
    /// The contract's tags.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// Roles of which the principal must have every one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub required_roles: Vec<String>,
    /// Registered by a Runtime itself.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub development: bool,
}

impl Question {
    /// Returns the question as the authoriser takes it. Nothing is done under its answer, so no remote decision point is asked.
    #[must_use]
    pub fn as_request(&self) -> Request<'_> {
        Request {
            principal: self.principal,
            principal_kind: &self.principal_kind,
            tenant: self.tenant,
            on_behalf_of: self.on_behalf_of,
            action: &self.action,
            resource: self.resource.as_resource(),
            context: Context {
                now: self.now,
                source_ip: self.source_ip,
                session: self.session,
                toolset: self.toolset.as_deref(),
                arguments: self.arguments.as_ref(),
                call: None,
                history: self.history.as_ref(),
                found: Some(&self.found),
                spending: Spending::default(),
                threat_flags: &self.threat_flags,
                risk_score: self.risk_score,
                depth: self.depth,
                approved: &[],
                emergency: None,
                remote: Remote::Presumed,
                authentication: self.authentication.as_ref().map(|proof| Authentication {
                    at: proof.at,
                    acr: proof.acr.as_deref(),
                    amr: &proof.amr,
                }),
            },
        }
    }
}

impl OwnedResource {
    /// Returns the resource as the authoriser takes it.
    #[must_use]
    pub fn as_resource(&self) -> Resource<'_> {
        match self {
            Self::Tenant(tenant) => Resource::Tenant(*tenant),
            Self::Session { id, owner, tenant } => {
                Resource::Session { id: *id, owner: *owner, tenant: *tenant }
            }
            Self::Data(tenant, data) => Resource::Data { tenant: *tenant, data },
            Self::Tool(tool) => Resource::Tool {
                tenant: tool.tenant,
                name: &tool.name,
                version: &tool.version,
                effects: &tool.effects,
                risk: &tool.risk,
                classification: &tool.classification,
                tags: &tool.tags,
                required_roles: &tool.required_roles,
                development: tool.development,
            },
        }
    }
}

impl From<&Resource<'_>> for OwnedResource {
    fn from(resource: &Resource<'_>) -> Self {
        match *resource {
            Resource::Data { tenant, data } => Self::Data(tenant, data.clone()),
            Resource::Tenant(tenant) => Self::Tenant(tenant),
            Resource::Session { id, owner, tenant } => Self::Session { id, owner, tenant },
            Resource::Tool {
                tenant,
                name,
                version,
                effects,
                risk,
                classification,
                tags,
                required_roles,
                development,
            } => Self::Tool(Tool {
                tenant,
                name: name.to_owned(),
                version: version.to_owned(),
                effects: effects.to_owned(),
                risk: risk.to_owned(),
                classification: classification.to_owned(),
                tags: tags.to_vec(),
                required_roles: required_roles.to_vec(),
                development,
            }),
        }
    }
}
