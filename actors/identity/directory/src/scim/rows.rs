use std::{collections::BTreeSet, fmt, str::FromStr};

use aesp_proto::{Entropy, Timestamp};
use aesp_scim::Error as Refusal;
use aesp_storage::{Blind, Kind, Row};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::record::uuid;

/// Names a user or group for ever.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct ScimId(pub(crate) [u8; 16]);

impl ScimId {
    pub(super) fn random(entropy: &Entropy) -> Self {
        Self(entropy.bytes())
    }
}

impl fmt::Display for ScimId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&uuid(&self.0))
    }
}

impl FromStr for ScimId {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<Self, Refusal> {
        let digits: String = text.chars().filter(|c| *c != '-').collect();
        let bytes = data_encoding::HEXLOWER_PERMISSIVE.decode(digits.as_bytes()).ok();
        let id = bytes.and_then(|bytes| bytes.try_into().ok()).map(Self);
        id.filter(|id| id.to_string().eq_ignore_ascii_case(text)).ok_or(Refusal::NotFound)
    }
}

/// A user, by its id.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct UserRow {
    pub(crate) resource: Value,
    pub(crate) version: u64,
    pub(crate) created_at: Timestamp,
    pub(crate) changed_at: Timestamp,
    pub(crate) groups: BTreeSet<ScimId>,
    /// Whether `active` was false when it was removed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) stays_disabled: bool,
}

impl UserRow {
    pub(crate) fn is_disabled(&self) -> bool {
        self.stays_disabled || self.resource["active"] == false
    }
}

/// A group, by its id.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct GroupRow {
    /// Without its members.
    pub(crate) resource: Value,
    pub(crate) version: u64,
    pub(crate) created_at: Timestamp,
    pub(crate) changed_at: Timestamp,
    pub(crate) members: BTreeSet<ScimId>,
}

/// Who has a name, by the blind index of its sort and itself. It stays when a user is removed, so that the same person gets the same principal
/// if it comes back. Another who takes the name gets a principal of its own.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct NameRow {
    pub(crate) id: ScimId,
    /// What the client calls it.
    pub(crate) external_id: Option<String>,
}

impl Row for UserRow {
    const KIND: Kind = Kind::SCIM_USER;
    type Key = [u8; 16];
}

impl Row for GroupRow {
    const KIND: Kind = Kind::SCIM_GROUP;
    type Key = [u8; 16];
}

impl Row for NameRow {
    const KIND: Kind = Kind::SCIM_NAME;
    type Key = Blind;
}
