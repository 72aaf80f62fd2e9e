//! Stores a server's last lists.

use aesp_proto::{Error, TenantId};
use aesp_storage::{Blind, Kind, Row, Transaction, encode};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::ToolList;

/// How many different lists of a server are kept.
const KEPT: usize = 4;

/// Which lists of a server are stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Index {
    /// The revision of the definition that they were reported for; 0 for a server of a bridge's file.
    pub(crate) revision: u64,
    /// The last one first.
    pub(crate) digests: Vec<String>,
}

/// Lies under the blind indexes of the server's name and of the empty text.
impl Row for Index {
    const KIND: Kind = Kind::SERVER_TOOLS;
    type Key = (Blind, Blind);
}

#[derive(Serialize, Deserialize)]
#[serde(transparent)]
struct Body(Value);

/// Lies under the blind indexes of the server's name and of the list's digest.
impl Row for Body {
    const KIND: Kind = Kind::SERVER_TOOLS;
    type Key = (Blind, Blind);
}

async fn key(
    tx: &Transaction,
    tenant: TenantId,
    server: &str,
    digest: &str,
) -> Result<(Blind, Blind), Error> {
    let server = tx.blind(tenant, Kind::SERVER_TOOLS, server).await?;
    Ok((server, tx.blind(tenant, Kind::SERVER_TOOLS, digest).await?))
}

impl Index {
    pub(crate) async fn read(tx: &Transaction, tenant: TenantId, server: &str) -> Result<Self, Error> {
        let key = key(tx, tenant, server, "").await?;
        Ok(tx.get(tenant, &key).await?.unwrap_or_default())
    }

    /// Returns the index after a report.
    pub(crate) fn with(&self, revision: u64, digest: &str) -> Self {
        let mut digests = vec![digest.to_owned()];
        if self.revision == revision {
            digests.extend(self.digests.iter().filter(|other| *other != digest).take(KEPT - 1).cloned());
        }
        Self { revision, digests }
    }
}

/// Makes a list the server's last one. Returns whether it is new; if not, only the index is written.
pub(crate) async fn put(
    tx: &Transaction,
    tenant: TenantId,
    server: &str,
    revision: u64,
    list: &ToolList,
) -> Result<bool, Error> {
    let before = Index::read(tx, tenant, server).await?;
    let index = before.with(revision, &list.digest);
    for dropped in before.digests.iter().filter(|digest| !index.digests.contains(digest)) {
        tx.delete::<Body>(tenant, &key(tx, tenant, server, dropped).await?).await?;
    }
    let is_new = !before.digests.contains(&list.digest);
    if is_new {
        tx.put(tenant, &key(tx, tenant, server, &list.digest).await?, &Body(list.json.clone())).await?;
    }
    tx.put(tenant, &key(tx, tenant, server, "").await?, &index).await?;
    Ok(is_new)
}

pub(crate) async fn get(
    tx: &Transaction,
    tenant: TenantId,
    server: &str,
    digest: &str,
) -> Result<Option<ToolList>, Error> {
    let body = tx.get::<Body>(tenant, &key(tx, tenant, server, digest).await?).await?;
    Ok(body.map(|Body(json)| ToolList { json, digest: digest.to_owned() }))
}

/// Deletes all that bridges have reported of a server's tools.
///
/// # Errors
/// Those of the store.
pub async fn delete_lists(tx: &Transaction, tenant: TenantId, server: &str) -> Result<(), Error> {
    let server = tx.blind(tenant, Kind::SERVER_TOOLS, server).await?;
    Ok(tx.delete_all::<Body>(tenant, &encode(&server))?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_lists_of_one_revision_are_kept() {
        let index =
            ["a", "b", "c", "d", "a", "e"].iter().fold(Index::default(), |index, one| index.with(3, one));
        assert_eq!(index.digests, ["e", "a", "d", "c"]);
        assert_eq!(index.with(3, "e"), index);
        assert_eq!(index.with(4, "d").digests, ["d"]);
    }
}
