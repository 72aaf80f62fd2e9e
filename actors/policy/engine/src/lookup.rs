//! Reads stored policies and their versions.

use std::collections::BTreeMap;

use aesp_proto::{TenantId, TokenId};
use aesp_storage::{Kind, Scan, Transaction, encode};
use semver::Version;

use crate::{Error, Policy, PolicyVersion, managed::PolicyName, rows::StoredPolicy};

/// Finds a policy by its id or name.
///
/// # Errors
/// [`Error::NoSuchPolicy`].
pub async fn find_policy(tx: &Transaction, tenant: TenantId, named: &str) -> Result<Policy, Error> {
    let found = match named.parse::<TokenId>() {
        Ok(id) => by_id(tx, tenant, id).await?,
        Err(_) => by_name(tx, tenant, named).await?,
    };
    found.ok_or(Error::NoSuchPolicy)
}

async fn by_id(tx: &Transaction, tenant: TenantId, id: TokenId) -> Result<Option<Policy>, Error> {
    if let Some(policy) = tx.get::<Policy>(tenant, &id).await? {
        return Ok(Some(policy));
    }
    Ok(tx.get::<StoredPolicy>(tenant, &id).await?.map(Policy::from))
}

pub(crate) async fn by_name(tx: &Transaction, tenant: TenantId, name: &str) -> Result<Option<Policy>, Error> {
    let key = tx.blind(tenant, Kind::POLICY_NAME, name).await?;
    match tx.get::<PolicyName>(tenant, &key).await? {
        Some(PolicyName { id }) => by_id(tx, tenant, id).await,
        None => Ok(None),
    }
}

/// Returns a version of a policy.
///
/// # Errors
/// [`Error::NoSuchVersion`].
pub async fn get_version(
    tx: &Transaction,
    tenant: TenantId,
    policy: &Policy,
    version: &Version,
) -> Result<PolicyVersion, Error> {
    let versions = list_versions(tx, tenant, policy).await?;
    versions.into_iter().find(|known| known.version == *version).ok_or(Error::NoSuchVersion)
}

/// Returns the versions of a policy, the latest last.
///
/// # Errors
/// The store's.
pub async fn list_versions(
    tx: &Transaction,
    tenant: TenantId,
    policy: &Policy,
) -> Result<Vec<PolicyVersion>, Error> {
    let versions = tx.scan_all::<PolicyVersion>(tenant, encode(&policy.id)).await?;
    if versions.is_empty() { Ok(PolicyVersion::of_old(policy).into_iter().collect()) } else { Ok(versions) }
}

/// Returns at most `limit` policies in the order of their ids, after the one given.
///
/// # Errors
/// The store's.
pub async fn list_policies(
    tx: &Transaction,
    tenant: TenantId,
    after: Option<TokenId>,
    limit: usize,
) -> Result<Vec<Policy>, Error> {
    let scan = || Scan { after: after.map(|id| encode(&id)), limit, ..Scan::default() };
    let managed = tx.scan::<Policy>(tenant, scan()).await?;
    let mut all: BTreeMap<TokenId, Policy> = managed.into_iter().collect();
    for (id, old) in tx.scan::<StoredPolicy>(tenant, scan()).await? {
        if !all.contains_key(&id) && tx.get::<Policy>(tenant, &id).await?.is_none() {
            all.insert(id, old.into());
        }
    }
    Ok(all.into_values().take(limit).collect())
}
