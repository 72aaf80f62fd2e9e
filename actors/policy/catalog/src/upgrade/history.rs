//! All versions of the names that an upgrade concerns.

use std::{cmp::Reverse, collections::BTreeMap};

use aesp_proto::TenantId;
use aesp_storage::{Kind, Store, Transaction};
use futures::future::try_join_all;
use semver::Version;

use crate::{
    Error, Origin, Retirement, Status, StoredContract, contract::server_in, read::versions,
    rows::DefaultVersion,
};

/// How many names one transaction reads.
const READ_NAMES: usize = 50;

/// The versions of some of a tenant's names.
#[derive(Clone, Debug, Default)]
pub struct Histories(pub(super) BTreeMap<String, History>);

/// The versions of one name, whoever made them.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    pub(super) versions: Vec<StoredContract>,
    pub(super) default: Option<Version>,
}

impl Histories {
    /// Reads the owner's versions of these names.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn read(store: &Store, owner: TenantId, names: &[String]) -> Result<Self, Error> {
        let mut all = BTreeMap::new();
        for some in names.chunks(READ_NAMES) {
            let histories = store.run_borrowing(|tx| Box::pin(read_each(tx, owner, some))).await?;
            all.extend(some.iter().cloned().zip(histories));
        }
        Ok(Self(all))
    }

    pub(super) fn of(&self, name: &str) -> &History {
        static EMPTY: History = History { versions: Vec::new(), default: None };
        self.0.get(name).unwrap_or(&EMPTY)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, &History)> {
        self.0.iter().map(|(name, history)| (name.as_str(), history))
    }
}

async fn read_each(tx: &Transaction, owner: TenantId, names: &[String]) -> Result<Vec<History>, Error> {
    let reads: Vec<_> = names.iter().map(|name| read(tx, owner, name)).collect();
    try_join_all(reads).await
}

async fn read(tx: &Transaction, owner: TenantId, name: &str) -> Result<History, Error> {
    let key = tx.blind(owner, Kind::CONTRACT, name).await?;
    let default = tx.get::<DefaultVersion>(owner, &key).await?.map(|default| default.version);
    Ok(History { versions: versions(tx, owner, name).await?, default })
}

impl History {
    /// Returns the versions that were made of the server's tool: the default one, the others in service, the drafts, and the retired
    /// ones, each from the highest.
    pub(super) fn of_server(&self, server: &str) -> Vec<&StoredContract> {
        let mut own: Vec<_> = self.versions.iter().filter(|row| is_of(row, server)).collect();
        own.sort_by_key(|row| (rank(row), !self.is_default(row), Reverse(row.content.version.clone())));
        own
    }

    pub(super) fn is_default(&self, row: &StoredContract) -> bool {
        self.default.as_ref() == Some(&row.content.version)
    }

    /// Says who, other than the server, has a draft of the name or a version in service.
    pub(super) fn other_holder(&self, server: &str) -> Option<String> {
        let other = self.versions.iter().find(|row| row.status != Status::Retired && !is_of(row, server))?;
        Some(match server_in(&other.content.tags) {
            Some(holder) if holder != server => format!("the server {holder}"),
            _ => format!("a contract that was not made of this server (version {})", other.content.version),
        })
    }

    /// Returns the version that an administrator has retired, if that is the last decision on the tool.
    pub(super) fn retired_singly(
        &self,
        is_tool: impl Fn(&StoredContract) -> bool,
    ) -> Option<&StoredContract> {
        let is_single = |row: &StoredContract| row.status == Status::Retired && row.retirement.is_none();
        let was_kept =
            |row: &StoredContract| row.activated.is_some() && row.retirement != Some(Retirement::Replaced);
        let decided = self.versions.iter().filter(|row| is_tool(row) && (is_single(row) || was_kept(row)));
        decided
            .max_by(|one, other| one.content.version.cmp(&other.content.version))
            .filter(|row| is_single(row))
    }
}

/// Returns whether a version was made of one of the server's tools. A hand-written one isn't, even with the server's tag.
pub(super) fn is_of(row: &StoredContract, server: &str) -> bool {
    let tags = &row.content.tags;
    let is_imported = row.origin == Origin::Mcp
        || row.proposal.is_some()
        || tags.iter().any(|tag| tag == "mcp")
        || super::revise::pins(row).next().is_some();
    is_imported && server_in(tags) == Some(server)
}

/// Orders versions by how much their settings count.
pub(super) fn rank(row: &StoredContract) -> u8 {
    match row.status {
        Status::Active => 0,
        Status::Draft => 1,
        Status::Retired => 2,
    }
}
