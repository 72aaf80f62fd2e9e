//! Changes roles, in the caller's transaction. Every change bumps the revision of the tenant's permissions.

use std::collections::BTreeSet;

use aesp_proto::{TenantId, Timestamp};
use aesp_storage::{Blind, Kind, Transaction};

use crate::{Error, GroupAssignment, Role, builtin, rows::Assignment, separation, tally};

/// Creates a role.
///
/// # Errors
/// [`Error::Invalid`] if it is malformed or grants what does not exist, [`Error::RoleExists`], [`Error::NoSuchRole`] for an
/// unknown parent, [`Error::Cycle`], [`Error::TooMany`].
pub async fn create_role(tx: &Transaction, tenant: TenantId, role: &Role) -> Result<(), Error> {
    role.check()?;
    role.check_patterns(None)?;
    if builtin::find(tenant, &role.name).is_some() {
        return Err(Error::BuiltIn(role.name.clone()));
    }
    let key = key_of(tx, tenant, &role.name).await?;
    if tx.get::<Role>(tenant, &key).await?.is_some() {
        return Err(Error::RoleExists(role.name.clone()));
    }
    // Nothing inherits from a role that is not there yet, so that no other circle can close.
    if role.inherits.contains(&role.name) {
        return Err(Error::Cycle(role.name.clone()));
    }
    let mut brought = with_inherited(tx, tenant, role.inherits.clone()).await?;
    brought.insert(role.name.clone());
    separation::check_role(tx, tenant, &brought).await?;
    tally::role(tx, tenant, None, Some(role)).await?;
    tx.put(tenant, &key, role).await?;
    tx.bump_revision(tenant).await?;
    Ok(())
}

/// Deletes a role that nobody has and no role inherits from. Assignments that have ended go with it.
///
/// # Errors
/// [`Error::BuiltIn`], [`Error::NoSuchRole`], [`Error::InUse`].
pub async fn delete_role(
    tx: &Transaction,
    tenant: TenantId,
    name: &str,
    now: Timestamp,
) -> Result<(), Error> {
    if builtin::find(tenant, name).is_some() {
        return Err(Error::BuiltIn(name.to_owned()));
    }
    let key = key_of(tx, tenant, name).await?;
    let deleted = tx.get::<Role>(tenant, &key).await?.ok_or_else(|| Error::NoSuchRole(name.to_owned()))?;
    tx.use_reserve();
    let in_use = |how: String| Err(Error::InUse { role: name.to_owned(), how });
    let roles = tx.scan_all::<Role>(tenant, vec![]).await?;
    if let Some(heir) = roles.iter().find(|role| role.inherits.iter().any(|parent| parent == name)) {
        return in_use(format!("inherited by {:?}", heir.name));
    }
    let assignments = tx.scan_all::<Assignment>(tenant, vec![]).await?;
    for assignment in assignments.iter().filter(|assignment| assignment.role == name) {
        if assignment.holds(now) {
            return in_use("assigned".into());
        }
        tx.delete::<Assignment>(tenant, &(assignment.principal, key)).await?;
    }
    let by_group = tx.scan_all::<GroupAssignment>(tenant, vec![]).await?;
    for assignment in by_group.iter().filter(|assignment| assignment.role == name) {
        if assignment.holds(now) {
            return in_use(format!("assigned to the group {:?}", assignment.group));
        }
        let group = tx.blind(tenant, Kind::GROUP_ASSIGNMENT, &assignment.group).await?;
        tx.delete::<GroupAssignment>(tenant, &(group, key)).await?;
    }
    tally::role(tx, tenant, Some(&deleted), None).await?;
    tx.delete::<Role>(tenant, &key).await?;
    tx.bump_revision(tenant).await?;
    Ok(())
}

/// Returns every role of the tenant by name, the built-in ones first.
///
/// # Errors
/// [`Error::Store`].
pub async fn list_roles(tx: &Transaction, tenant: TenantId) -> Result<Vec<Role>, Error> {
    let mut own = tx.scan_all::<Role>(tenant, vec![]).await?;
    own.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(builtin::built_in(tenant).iter().cloned().chain(own).collect())
}

pub(crate) async fn key_of(tx: &Transaction, tenant: TenantId, name: &str) -> Result<Blind, Error> {
    Ok(tx.blind(tenant, Kind::ROLE, name).await?)
}

/// Returns these names of roles, with those of all that they inherit from.
///
/// # Errors
/// [`Error::NoSuchRole`], [`Error::Store`].
pub async fn with_inherited(
    tx: &Transaction,
    tenant: TenantId,
    mut open: Vec<String>,
) -> Result<BTreeSet<String>, Error> {
    let mut found = BTreeSet::new();
    while let Some(name) = open.pop() {
        // Built-in roles inherit nothing.
        if found.insert(name.clone()) && builtin::find(tenant, &name).is_none() {
            let role = tx.get::<Role>(tenant, &key_of(tx, tenant, &name).await?).await?;
            open.extend(role.ok_or(Error::NoSuchRole(name))?.inherits);
        }
    }
    Ok(found)
}
