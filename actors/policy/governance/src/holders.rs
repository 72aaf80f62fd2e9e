//! Lists the principals that hold a tool or role by assignment, in the caller's transaction.

use aesp_policy::Origin;
use aesp_proto::{PrincipalId, TenantId, Timestamp};
use aesp_storage::Transaction;
use serde::{Deserialize, Serialize};

use crate::{Alive, Entitlement, Error, owners::exists};

/// Somebody who was given a role that gives a tool or role.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holder {
    /// Who.
    pub who: Who,
    /// The role that was assigned.
    pub role: String,
    /// Whether that gives more than was asked about.
    pub gives_more: bool,
    /// Where it comes from, if that was noted.
    pub origin: Option<Origin>,
    /// When it ends by itself.
    pub ends_at: Option<Timestamp>,
}

/// Who was given a role.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Who {
    /// An account.
    Principal(PrincipalId),
    /// The members of a group: `SOURCE:GROUP`.
    Group(String),
}

/// Returns everybody who has it at `now`, among the accounts that are `alive`, and every group whose members do.
///
/// # Errors
/// [`Error::Catalog`] or [`Error::Policy`] if there is no such tool or role.
pub async fn holders(
    tx: &Transaction,
    tenant: TenantId,
    entitlement: &Entitlement,
    alive: Alive<'_>,
    now: Timestamp,
) -> Result<Vec<Holder>, Error> {
    exists(tx, tenant, entitlement).await?;
    let contract = match entitlement {
        Entitlement::Role(_) => None,
        Entitlement::Tool(name) => match aesp_catalog::get_contract(tx, tenant, name, None).await {
            Ok((_, stored)) => Some(stored.contract()),
            // Out of service: those who may call it by its name have it all the same.
            Err(aesp_catalog::Error::NotFound) => None,
            Err(error) => return Err(error.into()),
        },
    };
    let givers = entitlement.givers(&aesp_policy::list_roles(tx, tenant).await?, contract.as_ref());
    let holder = |who: Who, role: String, origin, ends_at| {
        let gives_more = *givers.get(&role)?;
        Some(Holder { who, role, gives_more, origin, ends_at })
    };
    let given = aesp_policy::all_assignments(tx, tenant).await?.into_iter();
    let given = given.filter(|one| one.holds(now) && alive(one.principal));
    let own =
        given.filter_map(|one| holder(Who::Principal(one.principal), one.role, one.origin, one.expires_at));
    let by_group = aesp_policy::list_group_assignments(tx, tenant).await?.into_iter();
    let by_group = by_group
        .filter(|one| one.holds(now))
        .filter_map(|one| holder(Who::Group(one.group), one.role, None, one.expires_at));
    let mut all: Vec<_> = own.chain(by_group).collect();
    all.sort_by(|a, b| (&a.who, &a.role).cmp(&(&b.who, &b.role)));
    Ok(all)
}
