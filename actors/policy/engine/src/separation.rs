//! Separation of duty: sets of roles of which no principal may hold two, however they are obtained.
//!
//! An assignment or login that would give a principal two of them is refused. If an external system later adds the principal to a group
//! that has the second role, neither role applies until the conflict ends, so a decision never relies on both.

use std::collections::BTreeSet;

use aesp_proto::{PrincipalId, TenantId, v1};
use aesp_storage::{Blind, Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{
    Error, GroupAssignment,
    role::check_name,
    roles::with_inherited,
    rows::{assignments_of, existing_role},
};

/// How many separations a tenant may have, and how many roles one may name.
const MAX_SEPARATIONS: usize = 1_000;
const MAX_ROLES: usize = 50;

/// Roles of which nobody may have two. Whoever inherits one has it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Separation {
    /// As the names of roles.
    pub name: String,
    /// Why; whoever is refused reads it.
    pub description: String,
    /// 2 to 50.
    pub roles: BTreeSet<String>,
}

impl Row for Separation {
    const KIND: Kind = Kind::SEPARATION;
    /// The blind index of the name.
    type Key = Blind;
}

/// Somebody who has roles that must not be together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conflict {
    /// Of which separation.
    pub separation: String,
    /// Why they must not.
    pub description: String,
    /// Who.
    pub principal: PrincipalId,
    /// Which of them.
    pub roles: Vec<String>,
}

impl Separation {
    /// Returns what is wrong if more than one of the roles is among these.
    pub(crate) fn broken(&self, principal: PrincipalId, held: &BTreeSet<&str>) -> Option<Conflict> {
        let roles: Vec<_> = self.roles.iter().filter(|role| held.contains(role.as_str())).cloned().collect();
        let separation = self.name.clone();
        let description = self.description.clone();
        (roles.len() > 1).then_some(Conflict { separation, description, principal, roles })
    }

    /// Returns it as it travels.
    #[must_use]
    pub fn to_wire(&self) -> v1::Separation {
        v1::Separation {
            name: self.name.clone(),
            description: self.description.clone(),
            roles: self.roles.iter().cloned().collect(),
        }
    }
}

impl From<Conflict> for Error {
    fn from(conflict: Conflict) -> Self {
        let Conflict { separation, description: reason, roles, .. } = conflict;
        Self::Separated { separation, reason, roles }
    }
}

impl From<v1::Separation> for Separation {
    fn from(separation: v1::Separation) -> Self {
        let v1::Separation { name, description, roles } = separation;
        Self { name, description, roles: roles.into_iter().collect() }
    }
}

/// Creates or replaces a separation.
///
/// The caller has made sure that nobody has two of the roles.
///
/// # Errors
/// [`Error::Invalid`], [`Error::NoSuchRole`], [`Error::TooMany`].
pub async fn put_separation(
    tx: &Transaction,
    tenant: TenantId,
    separation: &Separation,
) -> Result<(), Error> {
    check_name(&separation.name)?;
    if separation.description.len() > 1_000 || !(2..=MAX_ROLES).contains(&separation.roles.len()) {
        let what = "a separation names 2 to 50 roles, and has a description of at most 1000 bytes";
        return Err(Error::Invalid(what.into()));
    }
    for role in &separation.roles {
        existing_role(tx, tenant, role).await?;
    }
    let key = tx.blind(tenant, Kind::SEPARATION, &separation.name).await?;
    tx.put(tenant, &key, separation).await?;
    if tx.scan_all::<Separation>(tenant, vec![]).await?.len() > MAX_SEPARATIONS {
        return Err(Error::TooMany { what: "separations of duty", limit: MAX_SEPARATIONS });
    }
    tx.bump_revision(tenant).await?;
    Ok(())
}

/// Deletes a separation, and returns whether there was one.
///
/// # Errors
/// [`Error::Store`].
pub async fn delete_separation(tx: &Transaction, tenant: TenantId, name: &str) -> Result<bool, Error> {
    let key = tx.blind(tenant, Kind::SEPARATION, name).await?;
    let there = tx.get::<Separation>(tenant, &key).await?.is_some();
    if there {
        tx.delete::<Separation>(tenant, &key).await?;
        tx.bump_revision(tenant).await?;
    }
    Ok(there)
}

/// Checks that a principal, which is in these groups, has no two roles that are separated.
///
/// # Errors
/// [`Error::Separated`].
pub async fn check_separation(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
    groups: &[String],
) -> Result<(), Error> {
    let separations = tx.scan_all::<Separation>(tenant, vec![]).await?;
    if separations.is_empty() {
        return Ok(());
    }
    let own = assignments_of(tx, tenant, principal).await?;
    let by_group = tx.scan_all::<GroupAssignment>(tenant, vec![]).await?;
    let mut given: Vec<_> = own.into_iter().map(|given| given.role).collect();
    given.extend(by_group.into_iter().filter(|given| groups.contains(&given.group)).map(|given| given.role));
    check(&separations, principal, &with_inherited(tx, tenant, given).await?)
}

/// Checks that no two of the roles that one role brings are separated: nobody could have it.
pub(crate) async fn check_role(
    tx: &Transaction,
    tenant: TenantId,
    brought: &BTreeSet<String>,
) -> Result<(), Error> {
    let nobody = PrincipalId::from_bytes([0; 16]);
    check(&tx.scan_all::<Separation>(tenant, vec![]).await?, nobody, brought)
}

fn check(separations: &[Separation], principal: PrincipalId, held: &BTreeSet<String>) -> Result<(), Error> {
    let held = held.iter().map(String::as_str).collect();
    let broken = separations.iter().find_map(|separation| separation.broken(principal, &held));
    broken.map_or(Ok(()), |conflict| Err(conflict.into()))
}
