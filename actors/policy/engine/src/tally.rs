//! Keeps a tenant's role and policy counts in one row, so that a change can check the limits without reading them all.

use aesp_proto::TenantId;
use aesp_storage::{Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{Error, Role, StoredPolicy, rows::GuardRail, text};

/// How many roles of its own and policy texts in force a tenant may have, and how long these may be together: so much one
/// transaction can read.
const MAX_ROLES: usize = 10_000;
const MAX_POLICIES: usize = 10_000;
const MAX_BYTES: usize = 4 << 20;
/// How many Cedar policies all of these may be compiled to: every node has them in memory.
const MAX_RULES: usize = 100_000;

#[derive(Debug, Serialize, Deserialize)]
struct Tally {
    roles: usize,
    /// Guard-rails count as the platform's.
    policies: usize,
    bytes: usize,
    /// None in a row from before they were counted.
    rules: Option<usize>,
}

impl Tally {
    fn recount_rules(&mut self, less: usize, more: usize) -> Result<(), Error> {
        recount(self.rules.get_or_insert(0), less, more, "rules in its roles and policies", MAX_RULES)
    }
}

impl Row for Tally {
    const KIND: Kind = Kind::POLICY_TALLY;
    type Key = ();
}

async fn read(tx: &Transaction, tenant: TenantId) -> Result<Tally, Error> {
    if let Some(tally) = tx.get::<Tally>(tenant, &()).await?
        && tally.rules.is_some()
    {
        return Ok(tally);
    }
    let mut policies = tx.scan_all::<StoredPolicy>(tenant, vec![]).await?;
    policies.extend(tx.scan_all(tenant, vec![]).await?.into_iter().map(|GuardRail(rail)| rail));
    let bytes = policies.iter().map(|policy| policy.text.len()).sum();
    let of_policies: usize = policies.iter().map(|policy| text::rules(&policy.text)).sum();
    let roles = tx.scan_all::<Role>(tenant, vec![]).await?;
    let rules = Some(of_policies + roles.iter().map(Role::rules).sum::<usize>());
    Ok(Tally { roles: roles.len(), policies: policies.len(), bytes, rules })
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

/// Counts that one role is about to be there instead of another.
pub(crate) async fn role(
    tx: &Transaction,
    tenant: TenantId,
    before: Option<&Role>,
    after: Option<&Role>,
) -> Result<(), Error> {
    let mut tally = read(tx, tenant).await?;
    recount(&mut tally.roles, before.is_some().into(), after.is_some().into(), "roles", MAX_ROLES)?;
    tally.recount_rules(before.map_or(0, Role::rules), after.map_or(0, Role::rules))?;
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
    tally.recount_rules(text::rules(before), text::rules(after))?;
    Ok(tx.put(tenant, &(), &tally).await?)
}
