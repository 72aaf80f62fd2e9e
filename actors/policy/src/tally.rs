//! How many roles and policies a tenant has, kept in a row, so that a change does not read them all to check the limits.

use aesp_proto::TenantId;
use aesp_storage::{Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{Error, Role, StoredPolicy, rows::GuardRail};

/// How many roles of its own and policy texts in force a tenant may have, and how long these may be together: so much one
/// transaction can read.
const MAX_ROLES: usize = 10_000;
const MAX_POLICIES: usize = 10_000;
const MAX_BYTES: usize = 4 << 20;

#[derive(Debug, Serialize, Deserialize)]
struct Tally {
    roles: usize,
    /// Guard-rails count as the platform's.
    policies: usize,
    bytes: usize,
}

impl Row for Tally {
    const KIND: Kind = Kind::POLICY_TALLY;
    type Key = ();
}

async fn read(tx: &Transaction, tenant: TenantId) -> Result<Tally, Error> {
    if let Some(tally) = tx.get(tenant, &()).await? {
        return Ok(tally);
    }
    let mut policies = tx.scan_all::<StoredPolicy>(tenant, vec![]).await?;
    policies.extend(tx.scan_all(tenant, vec![]).await?.into_iter().map(|GuardRail(rail)| rail));
    let bytes = policies.iter().map(|policy| policy.text.len()).sum();
    Ok(Tally { roles: tx.scan_all::<Role>(tenant, vec![]).await?.len(), policies: policies.len(), bytes })
}

/// Takes from a count and adds to it; it may not grow beyond its limit.
fn recount(
    count: &mut usize,
    less: usize,
    more: usize,
    what: &'static str,
    limit: usize,
) -> Result<(), Error> {
    *count = count.saturating_sub(less) + more;
    if more > less && *count > limit { Err(Error::TooMany { what, limit }) } else { Ok(()) }
}

/// Counts roles that are about to be deleted and created.
pub(crate) async fn roles(
    tx: &Transaction,
    tenant: TenantId,
    deleted: usize,
    created: usize,
) -> Result<(), Error> {
    let mut tally = read(tx, tenant).await?;
    recount(&mut tally.roles, deleted, created, "roles", MAX_ROLES)?;
    Ok(tx.put(tenant, &(), &tally).await?)
}

/// Counts that one text is about to be in force instead of another; either is empty where there is none.
pub(crate) async fn policy(
    tx: &Transaction,
    tenant: TenantId,
    before: &str,
    after: &str,
) -> Result<(), Error> {
    let mut tally = read(tx, tenant).await?;
    let one = |text: &str| usize::from(!text.is_empty());
    recount(&mut tally.policies, one(before), one(after), "policies", MAX_POLICIES)?;
    recount(&mut tally.bytes, before.len(), after.len(), "bytes of policies", MAX_BYTES)?;
    Ok(tx.put(tenant, &(), &tally).await?)
}
