//! Reads a catalogue, in the caller's transaction.

use aesp_proto::{TenantId, v1};
use aesp_storage::{Error as StoreError, Kind, Transaction};
use futures::future::try_join_all;

use crate::{
    Contract, Error, Status,
    changes::{key_of, name_prefix},
    rows::{DefaultVersion, StoredContract},
};

/// Returns a version of a contract and its owner: of the tenant's own, in whatever state, or an active one that the platform
/// offers it. Without a version, the default one.
///
/// # Errors
/// [`Error::NotFound`].
pub async fn get_contract(
    tx: &Transaction,
    tenant: TenantId,
    name: &str,
    version: Option<&str>,
) -> Result<(TenantId, StoredContract), Error> {
    for owner in [tenant, TenantId::PLATFORM] {
        let found = match version {
            Some(version) => {
                tx.get::<StoredContract>(owner, &key_of(tx, owner, name, version).await?).await?
            }
            None => default_of(tx, owner, name).await?,
        };
        if let Some(row) = found.filter(|row| owner == tenant || offered(row, tenant)) {
            return Ok((owner, row));
        }
    }
    Err(Error::NotFound)
}

/// Returns the tenant's draft of this name that has the highest version.
///
/// # Errors
/// [`Error::NotFound`].
pub async fn highest_draft(tx: &Transaction, owner: TenantId, name: &str) -> Result<StoredContract, Error> {
    let drafts = versions(tx, owner, name).await?.into_iter().filter(|row| row.status == Status::Draft);
    drafts.max_by(|a, b| a.content.version.cmp(&b.content.version)).ok_or(Error::NotFound)
}

/// Returns whether a tenant has any version of this name, or the platform offers it one.
///
/// # Errors
/// [`Error::Store`].
pub async fn has_name(tx: &Transaction, tenant: TenantId, name: &str) -> Result<bool, Error> {
    if !versions(tx, tenant, name).await?.is_empty() {
        return Ok(true);
    }
    Ok(versions(tx, TenantId::PLATFORM, name).await?.iter().any(|row| offered(row, tenant)))
}

/// Returns about how many bytes the activation of each of these versions writes; 0 for one that does not exist.
///
/// # Errors
/// [`Error::Store`].
pub async fn activation_bytes(
    tx: &Transaction,
    owner: TenantId,
    versions: &[v1::ContractToActivate],
) -> Result<Vec<usize>, Error> {
    /// What a new revision of one tenant counts. It is few bytes, but several reads and writes.
    const REVISION_BYTES: usize = 2_000;
    let mut reads = Vec::new();
    for wanted in versions {
        let key = key_of(tx, owner, &wanted.name, &wanted.version).await?;
        reads.push(async move { tx.get::<StoredContract>(owner, &key).await });
    }
    let bytes = |row: StoredContract| {
        serde_json::to_vec(&row).map_or(0, |json| json.len()) + row.content.offered_to.len() * REVISION_BYTES
    };
    Ok(try_join_all(reads).await?.into_iter().map(|row| row.map_or(0, bytes)).collect())
}

fn offered(row: &StoredContract, tenant: TenantId) -> bool {
    row.status == Status::Active && row.content.offered_to.contains(&tenant)
}

async fn default_of(tx: &Transaction, owner: TenantId, name: &str) -> Result<Option<StoredContract>, Error> {
    let key = tx.blind(owner, Kind::CONTRACT, name).await?;
    let Some(default) = tx.get::<DefaultVersion>(owner, &key).await? else { return Ok(None) };
    let key = key_of(tx, owner, name, &default.version.to_string()).await?;
    Ok(tx.get::<StoredContract>(owner, &key).await?)
}

/// Returns the version whose settings an import of `contract` keeps: the default one, or else the highest. If the imported version is
/// stored already, that one.
pub(crate) async fn predecessor(
    tx: &Transaction,
    owner: TenantId,
    contract: &Contract,
) -> Result<Option<StoredContract>, Error> {
    let mut rows = versions(tx, owner, contract.name()).await?;
    if rows.is_empty() {
        return Ok(None);
    }
    if let Some(stored) = rows.iter().position(|row| row.content.version == *contract.version()) {
        return Ok(Some(rows.swap_remove(stored)));
    }
    let highest = rows.into_iter().max_by(|a, b| a.content.version.cmp(&b.content.version));
    Ok(default_of(tx, owner, contract.name()).await?.or(highest))
}

/// Returns the active versions of a name.
pub(crate) async fn active_versions(
    tx: &Transaction,
    owner: TenantId,
    name: &str,
) -> Result<Vec<StoredContract>, Error> {
    let mut rows = versions(tx, owner, name).await?;
    rows.retain(|row| row.status == Status::Active);
    Ok(rows)
}

/// Returns all versions of a name; none where the owner's keys, and so its catalogue, are gone.
pub(crate) async fn versions(
    tx: &Transaction,
    owner: TenantId,
    name: &str,
) -> Result<Vec<StoredContract>, Error> {
    match tx.blind(owner, Kind::CONTRACT, name).await {
        Ok(blind) => Ok(tx.scan_all(owner, name_prefix(blind)).await?),
        Err(StoreError::KeyDestroyed { .. }) => Ok(vec![]),
        Err(error) => Err(error.into()),
    }
}
