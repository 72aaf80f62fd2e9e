//! Changes role assignments, in the caller's transaction. Every change bumps the revision.

use aesp_proto::{PrincipalId, TenantId, Timestamp};
use aesp_storage::Transaction;

use crate::{
    Error, condition,
    roles::key_of,
    rows::{Assignment, Origin, assignments_of, existing_role},
};

/// How many roles one principal may have.
const MAX_ASSIGNMENTS: usize = 100;

/// How somebody has a role.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Terms {
    /// Until when; without end if there is none.
    pub expires_at: Option<Timestamp>,
    /// Where it counts, in Cedar; everywhere if there is none.
    pub condition: Option<String>,
}

impl Terms {
    pub(crate) fn checked(self) -> Result<Self, Error> {
        self.condition.as_deref().map_or(Ok(()), condition::check)?;
        Ok(self)
    }
}

/// Gives a role to a principal, on these terms. A repeat replaces them.
///
/// The caller has made sure that the principal exists.
///
/// # Errors
/// [`Error::NoSuchRole`], [`Error::InvalidPolicy`] for the condition, [`Error::TooMany`].
pub async fn assign_role(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
    role: &str,
    terms: Terms,
) -> Result<(), Error> {
    put(tx, tenant, principal, role, terms.checked()?).await?;
    let held = assignments_of(tx, tenant, principal).await?;
    if held.len() > MAX_ASSIGNMENTS {
        return Err(Error::TooMany { what: "roles for a principal", limit: MAX_ASSIGNMENTS });
    }
    tx.bump_revision(tenant).await?;
    Ok(())
}

/// Takes a role from a principal, and returns whether it had it.
///
/// # Errors
/// [`Error::Store`].
pub async fn revoke_role(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
    role: &str,
) -> Result<bool, Error> {
    tx.use_reserve();
    let key = (principal, key_of(tx, tenant, role).await?);
    let had = tx.get::<Assignment>(tenant, &key).await?.is_some();
    if had {
        tx.delete::<Assignment>(tenant, &key).await?;
        tx.bump_revision(tenant).await?;
    }
    Ok(had)
}

/// Makes these the roles of a principal, without end. An assignment that stays keeps its terms.
///
/// # Errors
/// [`Error::NoSuchRole`], [`Error::TooMany`].
pub async fn set_roles(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
    roles: &[String],
) -> Result<(), Error> {
    if roles.len() > MAX_ASSIGNMENTS {
        return Err(Error::TooMany { what: "roles for a principal", limit: MAX_ASSIGNMENTS });
    }
    let held = assignments_of(tx, tenant, principal).await?;
    for assignment in held.iter().filter(|held| !roles.contains(&held.role)) {
        let key = (principal, key_of(tx, tenant, &assignment.role).await?);
        tx.delete::<Assignment>(tenant, &key).await?;
    }
    let added: Vec<_> = roles.iter().filter(|role| !held.iter().any(|held| held.role == **role)).collect();
    if added.is_empty() {
        // This only removes permissions, which must be possible on a full disk.
        tx.use_reserve();
    }
    for role in added {
        put(tx, tenant, principal, role, Terms::default()).await?;
    }
    tx.bump_revision(tenant).await?;
    Ok(())
}

/// Notes where a role of a principal comes from, which was just given.
///
/// # Errors
/// [`Error::Store`].
pub async fn note_origin(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
    role: &str,
    origin: Origin,
) -> Result<(), Error> {
    let key = (principal, key_of(tx, tenant, role).await?);
    if let Some(given) = tx.get::<Assignment>(tenant, &key).await? {
        tx.put(tenant, &key, &Assignment { origin: Some(origin), ..given }).await?;
    }
    Ok(())
}

/// Returns everybody who was given a role, itself and not by a group, ended ones included.
///
/// # Errors
/// [`Error::Store`].
pub async fn all_assignments(tx: &Transaction, tenant: TenantId) -> Result<Vec<Assignment>, Error> {
    Ok(tx.scan_all::<Assignment>(tenant, vec![]).await?)
}

/// Returns what roles a principal was given, ended ones included, by name.
///
/// # Errors
/// [`Error::Store`].
pub async fn list_assignments(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
) -> Result<Vec<Assignment>, Error> {
    let mut held = assignments_of(tx, tenant, principal).await?;
    held.sort_by(|a, b| a.role.cmp(&b.role));
    Ok(held)
}

async fn put(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
    role: &str,
    Terms { expires_at, condition }: Terms,
) -> Result<(), Error> {
    let key = existing_role(tx, tenant, role).await?;
    let row = Assignment { principal, role: role.to_owned(), expires_at, condition, origin: None };
    tx.put(tenant, &(principal, key), &row).await?;
    Ok(())
}
