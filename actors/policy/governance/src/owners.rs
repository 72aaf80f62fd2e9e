//! Owners of tools and roles, in the caller's transaction.

use std::collections::BTreeSet;

use aesp_proto::{PrincipalId, TenantId, Timestamp};
use aesp_storage::{Blind, Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{Approver, Entitlement, Error};

/// How many owners a tool or role has.
const MAX_OWNERS: usize = 20;

/// Who answers for a tool or role.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Owners {
    /// For what.
    pub entitlement: Entitlement,
    /// Who: accounts, roles or groups.
    pub owners: BTreeSet<Approver>,
    /// Who said so last.
    pub changed_by: PrincipalId,
    /// When.
    pub changed_at: Timestamp,
}

impl Row for Owners {
    const KIND: Kind = Kind::ACCESS_OWNERS;
    type Key = Blind;
}

/// Checks people who answer for something, or review who has it.
pub(crate) fn check(people: &BTreeSet<Approver>) -> Result<(), Error> {
    let known =
        |one: &Approver| matches!(one, Approver::Principal(_) | Approver::Role(_) | Approver::Group(_));
    if people.len() > MAX_OWNERS || !people.iter().all(known) {
        return Err(Error::Invalid(format!(
            "these are at most {MAX_OWNERS} of principal:ID, role:NAME or group:SOURCE:GROUP"
        )));
    }
    Ok(())
}

/// Says who answers for a tool or role that there is.
///
/// # Errors
/// [`Error::Invalid`]; [`Error::Catalog`] or [`Error::Policy`] if there is none.
pub async fn set_owners(tx: &Transaction, tenant: TenantId, owners: &Owners) -> Result<(), Error> {
    check(&owners.owners)?;
    exists(tx, tenant, &owners.entitlement).await?;
    let key = tx.blind(tenant, Kind::ACCESS_OWNERS, &owners.entitlement.to_string()).await?;
    if owners.owners.is_empty() {
        return Ok(tx.delete::<Owners>(tenant, &key).await?);
    }
    Ok(tx.put(tenant, &key, owners).await?)
}

/// Returns everything that somebody answers for.
///
/// # Errors
/// [`Error::Store`].
pub async fn list_owners(tx: &Transaction, tenant: TenantId) -> Result<Vec<Owners>, Error> {
    let mut all = tx.scan_all::<Owners>(tenant, vec![]).await?;
    all.sort_by(|a, b| a.entitlement.cmp(&b.entitlement));
    Ok(all)
}

/// Returns who answers for it; nobody if that was not said.
pub(crate) async fn owners_of(
    tx: &Transaction,
    tenant: TenantId,
    entitlement: &Entitlement,
) -> Result<BTreeSet<Approver>, Error> {
    let key = tx.blind(tenant, Kind::ACCESS_OWNERS, &entitlement.to_string()).await?;
    Ok(tx.get::<Owners>(tenant, &key).await?.map(|row| row.owners).unwrap_or_default())
}

/// Checks that there is such a tool or role.
pub(crate) async fn exists(
    tx: &Transaction,
    tenant: TenantId,
    entitlement: &Entitlement,
) -> Result<(), Error> {
    match entitlement {
        Entitlement::Tool(name) => {
            let found = aesp_catalog::has_name(tx, tenant, name).await?;
            if found { Ok(()) } else { Err(aesp_catalog::Error::NotFound.into()) }
        }
        Entitlement::Role(name) => {
            let known = aesp_policy::list_roles(tx, tenant).await?;
            let found = known.iter().any(|role| role.name == *name);
            if found { Ok(()) } else { Err(aesp_policy::Error::NoSuchRole(name.clone()).into()) }
        }
    }
}
