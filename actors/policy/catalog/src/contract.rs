use std::{collections::BTreeSet, fmt, time::Duration};

use aesp_policy::Visible;
use aesp_proto::{TenantId, v1};
use data_encoding::HEXLOWER;
use semver::Version;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use crate::{Exposure, Kind, Traits};

/// The tag that pins a contract to a tool of an MCP server. Whoever reviews the draft may take it out.
pub(crate) const SOURCE_TAG: &str = "mcp-tool:";
/// The same for the tool's shape, which leaves out what does not change its meaning. It counts only beside [`SOURCE_TAG`].
pub(crate) const SHAPE_TAG: &str = "mcp-shape:";
/// Begins the tag that names a contract's MCP server.
const SERVER_TAG: &str = "server:";
/// The tag of a contract whose results are not passed on if they have instructions or secrets.
pub const WITHHOLD_TAG: &str = "results:withhold";
/// The tag of one of whose results that is only put on record.
pub const RECORD_TAG: &str = "results:record";
/// Begins the tag that names a purpose for which the tool processes personal data.
pub(crate) const PURPOSE_TAG: &str = "data-purpose:";
/// Begins the tag with the JSON pointer of the argument that identifies the data subject.
pub(crate) const SUBJECT_TAG: &str = "data-subject:";

/// Begins the tag `max-units:UNIT=N`, which caps the units that one call is charged for.
pub(crate) const UNITS_TAG: &str = "max-units:";

/// What running a tool twice would do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Effects {
    /// Nothing at all changes.
    ReadOnly,
    /// The same as once.
    Idempotent,
    /// Something else: it is never dispatched twice.
    NonIdempotent,
}

/// How much harm a tool can do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Risk {
    /// Little.
    Low,
    /// Some.
    Medium,
    /// Much: the intent is recorded before the call is dispatched.
    High,
}

/// Who may see what a tool handles.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Classification {
    /// Everybody.
    Public,
    /// The organisation.
    Internal,
    /// Those who need to know.
    Confidential,
    /// Those named.
    Restricted,
}

/// The SHA-256 over a contract's canonical JSON (RFC 8785): what was reviewed is what is called.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Digest([u8; 32]);

impl Digest {
    /// Returns the 32 bytes.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&HEXLOWER.encode(&self.0))
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// What a contract says. The order and names of its fields are part of the digest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Content {
    pub(crate) name: String,
    pub(crate) version: Version,
    pub(crate) description: String,
    pub(crate) parameters: Value,
    pub(crate) result: Value,
    pub(crate) chunk: Option<Value>,
    pub(crate) effects: Effects,
    pub(crate) risk: Risk,
    pub(crate) timeout_ms: u32,
    pub(crate) classification: Classification,
    pub(crate) required_roles: Vec<String>,
    pub(crate) tags: Vec<String>,
    pub(crate) offered_to: BTreeSet<TenantId>,
    pub(crate) policy_visible: Vec<Visible>,
    /// Absent from most, and then from the digest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) traits: Option<Traits>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cost_micros: Option<u64>,
}

/// Returns the MCP server that a contract belongs to. A version that is imported over another server's has its own server's tag first.
pub(crate) fn server_in(tags: &[String]) -> Option<&str> {
    tags.iter().find_map(|tag| tag.strip_prefix(SERVER_TAG))
}

/// A valid tool contract, content-addressed: the Host's own description of what a tool takes, gives and does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contract {
    content: Content,
    digest: Digest,
    exposure: Exposure,
    development: bool,
}

impl Contract {
    pub(crate) fn new(content: Content) -> Self {
        let canonical =
            serde_jcs::to_vec(&content).expect("strings, numbers and maps with text keys serialise");
        Self {
            digest: Digest(Sha256::digest(canonical).into()),
            exposure: Exposure::of(&content),
            content,
            development: false,
        }
    }

    /// Marks the contract as one that a Runtime registered itself, for one session.
    pub(crate) fn for_development(mut self) -> Self {
        self.development = true;
        self
    }

    pub(crate) fn content(&self) -> &Content {
        &self.content
    }

    /// Returns the name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.content.name
    }

    /// Returns the version.
    #[must_use]
    pub fn version(&self) -> &Version {
        &self.content.version
    }

    /// Returns the description, for people and models.
    #[must_use]
    pub fn description(&self) -> &str {
        &self.content.description
    }

    /// Returns the schema of the arguments.
    #[must_use]
    pub fn parameters(&self) -> &Value {
        &self.content.parameters
    }

    /// Returns the schema of the result.
    #[must_use]
    pub fn result(&self) -> &Value {
        &self.content.result
    }

    /// Returns the schema of a part of a streamed result.
    #[must_use]
    pub fn chunk(&self) -> Option<&Value> {
        self.content.chunk.as_ref()
    }

    /// Returns whether results may be streamed.
    #[must_use]
    pub fn supports_streaming(&self) -> bool {
        self.content.chunk.is_some()
    }

    /// Returns what running the tool twice would do.
    #[must_use]
    pub fn effects(&self) -> Effects {
        self.content.effects
    }

    /// Returns how much harm the tool can do.
    #[must_use]
    pub fn risk(&self) -> Risk {
        self.content.risk
    }

    /// Returns what the tool has to do with outsiders.
    #[must_use]
    pub fn exposure(&self) -> Exposure {
        self.exposure
    }

    /// Returns what it says that one call costs, in millionths of the organisation's currency.
    #[must_use]
    pub fn cost_micros(&self) -> Option<u64> {
        self.content.cost_micros
    }

    /// Returns the most of a unit that one call is charged for, if the contract says so.
    #[must_use]
    pub fn max_units(&self, unit: &str) -> Option<u64> {
        let cap =
            |tag: &String| tag.strip_prefix(UNITS_TAG)?.strip_prefix(unit)?.strip_prefix('=')?.parse().ok();
        self.tags().iter().find_map(cap)
    }

    /// Returns the units that have a cap.
    pub fn capped_units(&self) -> impl Iterator<Item = &str> {
        self.tags().iter().filter_map(|tag| tag.strip_prefix(UNITS_TAG)?.split('=').next())
    }

    /// Returns how long a call may take.
    #[must_use]
    pub fn timeout(&self) -> Duration {
        Duration::from_millis(self.content.timeout_ms.into())
    }

    /// Returns who may see what the tool handles.
    #[must_use]
    pub fn classification(&self) -> Classification {
        self.content.classification
    }

    /// Returns the roles of which a caller must have every one.
    #[must_use]
    pub fn required_roles(&self) -> &[String] {
        &self.content.required_roles
    }

    /// Returns the tags.
    #[must_use]
    pub fn tags(&self) -> &[String] {
        &self.content.tags
    }

    /// Returns the purposes for which the subject of a call must have a legal basis.
    pub fn purposes(&self) -> impl Iterator<Item = &str> {
        self.tags().iter().filter_map(|tag| tag.strip_prefix(PURPOSE_TAG))
    }

    /// Returns the JSON pointers of the arguments that identify data subjects.
    pub fn subject_pointers(&self) -> impl Iterator<Item = &str> {
        self.tags().iter().filter_map(|tag| tag.strip_prefix(SUBJECT_TAG))
    }

    /// Returns the tenants that it is offered to, beside its owner.
    #[must_use]
    pub fn offered_to(&self) -> &BTreeSet<TenantId> {
        &self.content.offered_to
    }

    /// Returns the arguments that policies may read.
    #[must_use]
    pub fn policy_visible(&self) -> &[Visible] {
        &self.content.policy_visible
    }

    /// Returns what it is besides a tool that is called by its name, if anything.
    #[must_use]
    pub fn traits(&self) -> Option<&Traits> {
        self.content.traits.as_ref()
    }

    /// Returns what agents see it as.
    #[must_use]
    pub fn kind(&self) -> Kind {
        self.traits().map(|traits| traits.kind).unwrap_or_default()
    }

    /// Returns whether another contract says the same of the same tool, whoever is offered it.
    #[must_use]
    pub fn is_same_tool(&self, other: &Self) -> bool {
        let alone = |contract: &Self| Content { offered_to: BTreeSet::new(), ..contract.content.clone() };
        alone(self) == alone(other)
    }

    /// Returns everything that it says, as the digest is made of it.
    #[must_use]
    pub fn document(&self) -> Value {
        serde_json::to_value(&self.content).expect("strings, numbers and maps with text keys serialise")
    }

    /// Returns the digest.
    #[must_use]
    pub fn digest(&self) -> Digest {
        self.digest
    }

    /// Returns whether a Runtime registered it itself, for one session.
    #[must_use]
    pub fn is_development(&self) -> bool {
        self.development
    }

    /// Returns the contract as Runtimes name it.
    #[must_use]
    pub fn reference(&self) -> v1::ContractReference {
        v1::ContractReference {
            name: self.name().to_owned(),
            version: self.version().to_string(),
            digest: self.digest.0.to_vec(),
            source: self.source().unwrap_or_default().to_owned(),
            source_shape: self.shape().unwrap_or_default().to_owned(),
        }
    }

    /// Returns the fingerprint of the MCP server's tool that the contract was made of, if it was.
    #[must_use]
    pub fn source(&self) -> Option<&str> {
        self.tags().iter().find_map(|tag| tag.strip_prefix(SOURCE_TAG))
    }

    /// Returns the fingerprint of that tool's shape, if the contract has one.
    #[must_use]
    pub fn shape(&self) -> Option<&str> {
        self.tags().iter().find_map(|tag| tag.strip_prefix(SHAPE_TAG))
    }
}

impl Effects {
    /// Returns the name that policies and clients see.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        v1::Effects::from(self).as_str_name()
    }
}

impl Risk {
    /// Returns the name that policies and clients see.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        v1::Risk::from(self).as_str_name()
    }
}

impl Classification {
    /// Returns the name that policies and clients see.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Public => "PUBLIC",
            Self::Internal => "INTERNAL",
            Self::Confidential => "CONFIDENTIAL",
            Self::Restricted => "RESTRICTED",
        }
    }
}

impl From<Effects> for v1::Effects {
    fn from(effects: Effects) -> Self {
        match effects {
            Effects::ReadOnly => Self::ReadOnly,
            Effects::Idempotent => Self::Idempotent,
            Effects::NonIdempotent => Self::NonIdempotent,
        }
    }
}

impl From<Risk> for v1::Risk {
    fn from(risk: Risk) -> Self {
        match risk {
            Risk::Low => Self::Low,
            Risk::Medium => Self::Medium,
            Risk::High => Self::High,
        }
    }
}
