//! Roles assigned to groups. A user has them while an identity provider or directory lists the user as a member. Every change bumps
//! the revision.

use std::collections::BTreeMap;

use aesp_proto::{TenantId, Timestamp};
use aesp_storage::{Blind, Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{Error, Terms, roles::key_of, rows::existing_role};

/// How many roles groups may have in a tenant.
const MAX_ASSIGNMENTS: usize = 1_000;

/// That the members of a group have a role, perhaps until a time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupAssignment {
    /// `SOURCE:GROUP`.
    pub group: String,
    /// Which role, by its name.
    pub role: String,
    /// Until when; without end if there is none.
    pub expires_at: Option<Timestamp>,
    /// Where it counts, in Cedar; everywhere if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub condition: Option<String>,
}

impl GroupAssignment {
    /// Returns whether the assignment counts at `now`.
    #[must_use]
    pub fn holds(&self, now: Timestamp) -> bool {
        self.expires_at.is_none_or(|end| now < end)
    }
}

impl Row for GroupAssignment {
    const KIND: Kind = Kind::GROUP_ASSIGNMENT;
    /// The blind indexes of the group and of the role.
    type Key = (Blind, Blind);
}

/// What other systems say of a principal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subject {
    /// Its groups: `SOURCE:GROUP`.
    pub groups: Vec<String>,
    /// What policies may ask of it: its tags in Cedar.
    pub attributes: BTreeMap<String, String>,
}

/// Gives a role to the members of a group, on these terms. A repeat replaces them. That nobody is in the group
/// yet, or that its source is not there yet, is no mistake.
///
/// # Errors
/// [`Error::NoSuchRole`], [`Error::InvalidPolicy`] for the condition, [`Error::TooMany`].
pub async fn assign_group_role(
    tx: &Transaction,
    tenant: TenantId,
    group: &str,
    role: &str,
    terms: Terms,
) -> Result<(), Error> {
    let Terms { expires_at, condition } = terms.checked()?;
    let key = (group_key(tx, tenant, group).await?, existing_role(tx, tenant, role).await?);
    let row = GroupAssignment { group: group.to_owned(), role: role.to_owned(), expires_at, condition };
    tx.put(tenant, &key, &row).await?;
    if tx.scan_all::<GroupAssignment>(tenant, vec![]).await?.len() > MAX_ASSIGNMENTS {
        return Err(Error::TooMany { what: "roles for groups", limit: MAX_ASSIGNMENTS });
    }
    tx.bump_revision(tenant).await?;
    Ok(())
}

/// Takes a role from the members of a group, and returns whether they had it by the group.
///
/// # Errors
/// [`Error::Store`].
pub async fn revoke_group_role(
    tx: &Transaction,
    tenant: TenantId,
    group: &str,
    role: &str,
) -> Result<bool, Error> {
    tx.use_reserve();
    let key = (group_key(tx, tenant, group).await?, key_of(tx, tenant, role).await?);
    let had = tx.get::<GroupAssignment>(tenant, &key).await?.is_some();
    if had {
        tx.delete::<GroupAssignment>(tenant, &key).await?;
        tx.bump_revision(tenant).await?;
    }
    Ok(had)
}

/// Returns which groups have which roles, ended ones included, by group and role.
///
/// # Errors
/// [`Error::Store`].
pub async fn list_group_assignments(
    tx: &Transaction,
    tenant: TenantId,
) -> Result<Vec<GroupAssignment>, Error> {
    let mut all = tx.scan_all::<GroupAssignment>(tenant, vec![]).await?;
    all.sort_by(|a, b| (&a.group, &a.role).cmp(&(&b.group, &b.role)));
    Ok(all)
}

async fn group_key(tx: &Transaction, tenant: TenantId, group: &str) -> Result<Blind, Error> {
    Ok(tx.blind(tenant, Kind::GROUP_ASSIGNMENT, group).await?)
}
