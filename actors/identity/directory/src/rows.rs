//! Stored rows. Names appear in keys only as blind indexes. A directory may have a hundred thousand entries, so each is a separate row and
//! none is part of a tenant's snapshot.

use aesp_identity::SourceName;
use aesp_proto::{PrincipalId, TenantId, Timestamp};
use aesp_storage::{Blind, Kind, Row};
use serde::{Deserialize, Serialize};

use crate::{Settings, record::Record};

/// A directory of a tenant, by the blind index of its name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Directory {
    /// Names it within the tenant, and the groups that come from it.
    pub name: SourceName,
    /// What an operator says of it.
    pub settings: Settings,
    /// How often its settings were applied.
    pub version: u32,
    /// When they were last.
    pub applied_at: Timestamp,
    /// By whom.
    pub applied_by: PrincipalId,
    /// When somebody last had it read whole.
    pub resync_at: Timestamp,
    /// When somebody last said that many may lose something at once.
    pub accepted_at: Timestamp,
}

/// How far a directory is followed, as the tenant's owner node writes it; by the blind index of the directory's name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct State {
    /// Under which settings; with others everything is read again.
    pub version: u32,
    /// The last request for reading it whole that was followed.
    pub resync_at: Timestamp,
    /// The last word of somebody that many may lose something that was made use of.
    pub accepted_at: Timestamp,
    /// How it is followed: `syncrepl`, `dirsync` or `poll`; empty before the first time.
    pub mode: String,
    /// The cookie from which the feed of users resumes.
    pub users_cookie: Vec<u8>,
    /// The cookie from which the feed of groups resumes.
    pub groups_cookie: Vec<u8>,
    /// When everything was known for the last time.
    pub current_at: Timestamp,
    /// Users that it has.
    pub users: u64,
    /// Groups that it has.
    pub groups: u64,
    /// Principals that come from it.
    pub people: u64,
    /// How many of them would lose something, and don't until somebody accepts it.
    pub held: u64,
    /// Why it can't be followed at the moment.
    pub trouble: String,
}

/// A user or group, by the blind indexes of the directory's name and of the entry's id.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct EntryRow {
    pub(crate) id: String,
    pub(crate) record: Record,
}

/// That a tenant has directories, by its id, under the platform: for those who look after them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TenantRow {
    /// Grows with everything that is said of any of them.
    pub(crate) changes: u64,
}

impl Row for Directory {
    const KIND: Kind = Kind::DIRECTORY;
    type Key = Blind;
}

impl Row for State {
    const KIND: Kind = Kind::DIRECTORY_STATE;
    type Key = Blind;
}

impl Row for EntryRow {
    const KIND: Kind = Kind::DIRECTORY_ENTRY;
    type Key = (Blind, Blind);
}

impl Row for TenantRow {
    const KIND: Kind = Kind::DIRECTORY_TENANT;
    type Key = TenantId;
}
