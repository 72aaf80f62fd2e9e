use aesp_proto::{PrincipalId, TenantId, Timestamp, v1};
use aesp_storage::{Blind, Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{Contract, Digest, Error, Proposal, Traits, contract::Content};

/// Where a version of a contract stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Status {
    /// Stored; nothing can be called by it.
    Draft,
    /// In service.
    Active,
    /// Out of service for good.
    Retired,
}

/// Where a contract came from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// An administrator wrote it.
    Administrator,
    /// An ADM manifest.
    Adm,
    /// An MCP server's list of tools.
    Mcp,
}

/// One version of a contract as its owner's catalogue holds it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StoredContract {
    pub(crate) content: Content,
    pub(crate) digest: Digest,
    /// Where it stands.
    pub status: Status,
    /// Where it came from.
    pub origin: Origin,
    /// Who activated it, and when.
    pub activated: Option<(PrincipalId, Timestamp)>,
    /// Why it was retired.
    pub retired_because: Option<String>,
    /// That it will go, if so. It is in service until then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deprecated: Option<Deprecation>,
    /// Which part of the sessions gets it without naming a version, in percent, while it is introduced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub share: Option<u8>,
    /// Whether another server's resource had its URI when it was activated. That one keeps the URI for callers who may use both.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) yields_uri: bool,
    /// What its MCP server proposed when it was drafted, so that an upgrade can tell a reviewer's edit from a change of the server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) proposal: Option<Proposal>,
    /// Absent if an administrator retired this very version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) retirement: Option<Retirement>,
}

/// Why a change of its MCP server retired a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Retirement {
    /// An upgrade put another version in its place.
    Replaced,
    /// The server was removed, or no longer lists the tool.
    Removed,
}

/// That a version will go.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Deprecation {
    /// Since when that is known.
    pub since: Timestamp,
    /// When it is retired, if that is known.
    pub retire_at: Option<Timestamp>,
    /// What to use instead.
    pub successor: Option<semver::Version>,
    /// Why.
    pub reason: String,
}

/// Versions lie under the blind indexes of name and version.
impl Row for StoredContract {
    const KIND: Kind = Kind::CONTRACT;
    const TRACKED: bool = true;
    type Key = (Blind, Blind);
}

/// Which version of a name is meant when none is said: the one activated last.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct DefaultVersion {
    pub(crate) name: String,
    pub(crate) version: semver::Version,
}

impl Row for DefaultVersion {
    const KIND: Kind = Kind::ACTIVE_CONTRACT;
    const TRACKED: bool = true;
    type Key = Blind;
}

/// What is counted of a tenant's catalogue.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Counts {
    /// Its own versions. Absent until they are first counted, and its resources indexed by [`ByUri`].
    pub(crate) versions: Option<usize>,
    /// The tenant's revisions that changed nothing but a catalogue.
    pub(crate) revisions: u64,
}

/// Not sealed: the platform counts revisions also for a tenant whose keys are destroyed.
impl Row for Counts {
    const KIND: Kind = Kind::CONTRACT_COUNT;
    const SEALED: bool = false;
    type Key = ();
}

impl Counts {
    pub(crate) async fn read(tx: &Transaction, tenant: TenantId) -> Result<Self, Error> {
        Ok(tx.get(tenant, &()).await?.unwrap_or_default())
    }
}

/// Says that a version of a resource was put into service.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct ByUri;

/// Lies under the blind indexes of URI, name and version.
impl Row for ByUri {
    const KIND: Kind = Kind::CONTRACT_URI;
    const SEALED: bool = false;
    type Key = (Blind, Blind, Blind);
}

impl Status {
    /// Returns the status as it travels.
    #[must_use]
    pub fn to_wire(self) -> v1::ContractStatus {
        match self {
            Self::Draft => v1::ContractStatus::Draft,
            Self::Active => v1::ContractStatus::Active,
            Self::Retired => v1::ContractStatus::Retired,
        }
    }
}

impl Origin {
    fn as_str(self) -> &'static str {
        match self {
            Self::Administrator => "administrator",
            Self::Adm => "adm",
            Self::Mcp => "mcp",
        }
    }
}

impl StoredContract {
    pub(crate) fn draft(contract: &Contract, origin: Origin) -> Self {
        Self {
            content: contract.content().clone(),
            digest: contract.digest(),
            status: Status::Draft,
            origin,
            activated: None,
            retired_because: None,
            deprecated: None,
            share: None,
            yields_uri: false,
            proposal: None,
            retirement: None,
        }
    }

    /// Returns when it is retired by itself, if it is.
    pub(crate) fn retires_at(&self) -> Option<Timestamp> {
        self.deprecated.as_ref()?.retire_at
    }

    /// Returns the URI, or the template of URIs, of a resource.
    pub(crate) fn uri(&self) -> Option<&str> {
        self.content.traits.as_ref().map(|traits| traits.uri.as_str()).filter(|uri| !uri.is_empty())
    }

    /// Returns the tool's name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.content.name
    }

    /// Returns the contract itself.
    #[must_use]
    pub fn contract(&self) -> Contract {
        Contract::new(self.content.clone())
    }

    /// Returns the contract as it travels.
    #[must_use]
    pub fn to_wire(&self, owner: TenantId) -> v1::EnterpriseToolContract {
        let (approved_by, approved_at) = match self.activated {
            Some((who, when)) => (who.to_string(), when.0),
            None => (String::new(), 0),
        };
        let deprecated = if self.status == Status::Active { self.deprecated.as_ref() } else { None };
        let status =
            if deprecated.is_some() { v1::ContractStatus::Deprecated } else { self.status.to_wire() };
        v1::EnterpriseToolContract {
            approval_status: status.into(),
            retire_at_ms: deprecated.and_then(|one| one.retire_at).map_or(0, |at| at.0),
            successor: deprecated
                .and_then(|one| one.successor.as_ref())
                .map(ToString::to_string)
                .unwrap_or_default(),
            share_percent: self.share.unwrap_or_default().into(),
            approved_by,
            approved_at,
            origin: self.origin.as_str().to_owned(),
            owner_tenant_id: owner.to_string(),
            ..self.contract().to_wire()
        }
    }
}

impl Contract {
    /// Returns the contract as it travels, without what only its row knows.
    #[must_use]
    pub fn to_wire(&self) -> v1::EnterpriseToolContract {
        let visible = self.policy_visible().iter();
        v1::EnterpriseToolContract {
            name: self.name().to_owned(),
            contract_version: self.version().to_string(),
            description: self.description().to_owned(),
            parameters: self.parameters().to_string().into_bytes(),
            return_type: self.result().to_string().into_bytes(),
            chunk_schema: self.chunk().map(|chunk| chunk.to_string().into_bytes()).unwrap_or_default(),
            supports_streaming: self.supports_streaming(),
            security_classification: self.classification().as_str().to_owned(),
            required_roles: self.required_roles().to_vec(),
            compliance_tags: self.tags().to_vec(),
            risk_assessment: v1::Risk::from(self.risk()).into(),
            effects: v1::Effects::from(self.effects()).into(),
            timeout_ms: u32::try_from(self.timeout().as_millis()).unwrap_or(u32::MAX),
            offered_to: self.offered_to().iter().map(ToString::to_string).collect(),
            policy_visible: visible
                .map(|v| v1::PolicyVisible {
                    path: v.path.clone(),
                    cedar_type: v.cedar_type.as_str().to_owned(),
                    redacted: v.redacted,
                })
                .collect(),
            digest: self.digest().as_bytes().to_vec(),
            cost_micros: self.cost_micros(),
            traits: self.traits().map(Traits::to_wire),
            origin: if self.is_development() { "development".to_owned() } else { String::new() },
            ..v1::EnterpriseToolContract::default()
        }
    }
}
