use std::{
    hash::{DefaultHasher, Hash, Hasher},
    sync::OnceLock,
};

use aesp_proto::{ApprovalId, PrincipalId, TenantId, Timestamp, TokenId};
use aesp_storage::{Blind, Kind, Row, RowKey, Transaction, encode};
use semver::Version;
use serde::{Deserialize, Serialize};

use crate::{Canary, Error, Role, SCHEMA, builtin, role::check_name, roles::key_of, text};

/// Roles lie under the blind index of their names.
impl Row for Role {
    const KIND: Kind = Kind::ROLE;
    const TRACKED: bool = true;
    type Key = Blind;
}

/// That a principal has a role, perhaps until a time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// Who.
    pub principal: PrincipalId,
    /// Which role, by its name.
    pub role: String,
    /// Until when; without end if there is none.
    pub expires_at: Option<Timestamp>,
    /// Where it counts, in Cedar; everywhere if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub condition: Option<String>,
    /// Where it comes from, if that was noted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<Origin>,
}

/// Who gave a role to a principal, when, and at whose request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    /// When.
    pub at: Timestamp,
    /// Who gave it, or agreed last.
    pub by: PrincipalId,
    /// The request for it, if there was one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request: Option<ApprovalId>,
}

impl Assignment {
    /// Returns whether the assignment counts at `now`.
    #[must_use]
    pub fn holds(&self, now: Timestamp) -> bool {
        self.expires_at.is_none_or(|end| now < end)
    }
}

impl Row for Assignment {
    const KIND: Kind = Kind::ASSIGNMENT;
    const TRACKED: bool = true;
    type Key = (PrincipalId, Blind);
}

/// A policy text in force: one or more Cedar policies that stand and fall together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredPolicy {
    /// Names it in decisions.
    pub id: TokenId,
    /// For people.
    pub name: String,
    /// For people.
    pub description: String,
    /// Cedar source.
    pub text: String,
    /// When it was created.
    pub created_at: Timestamp,
    /// By whom.
    pub created_by: PrincipalId,
    /// Which version of the policy this is.
    #[serde(default = "first_version")]
    pub version: Version,
    /// The fingerprint of the schema that it was validated against.
    pub(crate) schema: u64,
    /// Whether a call is refused if it has an argument that the policy reads and can't see. Not so for what an earlier release put in
    /// force: an upgrade refuses no call that was permitted.
    #[serde(default)]
    pub(crate) strict: bool,
}

pub(crate) fn first_version() -> Version {
    Version::new(1, 0, 0)
}

impl Row for StoredPolicy {
    const KIND: Kind = Kind::POLICY;
    const TRACKED: bool = true;
    type Key = TokenId;
}

/// A policy of the platform that holds in every tenant. It lies under the platform.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct GuardRail(pub(crate) StoredPolicy);

impl Row for GuardRail {
    const KIND: Kind = Kind::GUARD_RAIL;
    type Key = TokenId;
}

/// A policy text that is tried beside the one in force.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StoredCanary {
    pub(crate) policy: TokenId,
    pub(crate) text: String,
    pub(crate) schema: u64,
    pub(crate) canary: Canary,
    /// As that of [`StoredPolicy`].
    #[serde(default)]
    pub(crate) strict: bool,
}

impl Row for StoredCanary {
    const KIND: Kind = Kind::POLICY_CANARY;
    const TRACKED: bool = true;
    type Key = TokenId;
}

impl StoredPolicy {
    /// Validates a policy text.
    ///
    /// # Errors
    /// [`Error::InvalidPolicy`] with everything that Cedar finds.
    pub fn new(
        id: TokenId,
        name: &str,
        text: String,
        created_by: PrincipalId,
        created_at: Timestamp,
    ) -> Result<Self, Error> {
        let faults = text::validate(&text);
        if !faults.is_empty() {
            return Err(Error::InvalidPolicy(faults));
        }
        Ok(Self::validated(id, name, text, created_by, created_at))
    }

    /// Takes a text that [`validate_policy`](crate::validate_policy) has accepted.
    #[must_use]
    pub fn validated(
        id: TokenId,
        name: &str,
        text: String,
        created_by: PrincipalId,
        created_at: Timestamp,
    ) -> Self {
        let name = name.to_owned();
        let description = String::new();
        let version = first_version();
        let schema = schema_fingerprint();
        Self { id, name, description, text, created_at, created_by, version, schema, strict: true }
    }
}

/// Returns whether a policy of an earlier release that may read arguments decides in a tenant. Cheaper than loading its snapshot.
///
/// # Errors
/// [`Error::Store`].
pub async fn has_lenient_policies(tx: &Transaction, tenant: TenantId) -> Result<bool, Error> {
    let lenient = |strict: bool, text: &str| !strict && text.contains("arguments");
    let own = tx.scan_all::<StoredPolicy>(tenant, vec![]).await?;
    let rails = tx.scan_all::<GuardRail>(TenantId::PLATFORM, vec![]).await?;
    let tried = tx.scan_all::<StoredCanary>(tenant, vec![]).await?;
    let mut in_force = own.iter().chain(rails.iter().map(|rail| &rail.0));
    Ok(in_force.any(|one| lenient(one.strict, &one.text))
        || tried.iter().any(|one| lenient(one.strict, &one.text)))
}

/// Returns the fingerprint of the schema. A policy that was validated against another is validated again when it is loaded.
pub(crate) fn schema_fingerprint() -> u64 {
    static FINGERPRINT: OnceLock<u64> = OnceLock::new();
    *FINGERPRINT.get_or_init(|| {
        let mut hasher = DefaultHasher::new();
        SCHEMA.hash(&mut hasher);
        hasher.finish()
    })
}

/// Returns the key of a role that the tenant has.
pub(crate) async fn existing_role(tx: &Transaction, tenant: TenantId, name: &str) -> Result<Blind, Error> {
    check_name(name)?;
    let key = key_of(tx, tenant, name).await?;
    if builtin::find(tenant, name).is_none() && tx.get::<Role>(tenant, &key).await?.is_none() {
        return Err(Error::NoSuchRole(name.to_owned()));
    }
    Ok(key)
}

/// Reads the assignments of one principal.
pub(crate) async fn assignments_of(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
) -> Result<Vec<Assignment>, Error> {
    Ok(tx.scan_all::<Assignment>(tenant, principal_prefix(principal)).await?)
}

fn principal_prefix(principal: PrincipalId) -> Vec<u8> {
    fn encoded(key: &impl RowKey) -> Vec<u8> {
        encode(key)
    }
    encoded(&principal)
}
