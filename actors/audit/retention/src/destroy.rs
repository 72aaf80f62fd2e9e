use std::collections::BTreeSet;

use aesp_proto::{HoldId, PrincipalId, TenantId, Timestamp};
use aesp_storage::{AuditDestruction, AuditKeyName, AuditPartition, Destroyed, Transaction};

use crate::{
    Error, Limits,
    decision::{Verdict, hold_on_subject, verdict},
    hold::{check_reason, holds},
    policy::policy,
    sweep,
};

/// The most keys that one transaction destroys.
const AT_ONCE: usize = 200;

/// A partition whose time is over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Due {
    /// Which.
    pub partition: AuditPartition,
    /// By which rule, as people read it.
    pub rule: String,
}

/// What an erasure took.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Erased {
    /// The keys that were destroyed.
    pub keys: BTreeSet<AuditKeyName>,
}

/// Returns the partitions whose keys are to be destroyed now, at most 200, and the holds that keep others whose time is over.
///
/// # Errors
/// The store's.
pub async fn due(
    tx: &Transaction,
    tenant: TenantId,
    limits: &Limits,
    now: Timestamp,
) -> Result<(Vec<Due>, BTreeSet<HoldId>), Error> {
    let mut due = Vec::new();
    let mut held = BTreeSet::new();
    let partitions = tx.audit_partitions(tenant).await?;
    // Nothing of a stretch that is not over is looked at: mostly there is no other.
    let over: Vec<AuditPartition> = partitions.into_iter().filter(|one| one.period.end() <= now).collect();
    if over.is_empty() {
        return Ok((due, held));
    }
    let policy = policy(tx, tenant).await?;
    let holds = holds(tx, tenant).await?;
    for partition in over {
        let (days, name) = policy.kept(partition.period.class, limits.default_days);
        let days = limits.bound(days);
        match verdict(partition.period, days, &holds, now) {
            Verdict::Keep { .. } => {}
            Verdict::Held { by } => drop(held.insert(by)),
            Verdict::Destroy if due.len() < AT_ONCE => {
                let days = days.unwrap_or_default();
                let rule =
                    format!("retention: class {name}, {days} days, rules of version {}", policy.version);
                due.push(Due { partition, rule });
            }
            Verdict::Destroy => {}
        }
    }
    Ok((due, held))
}

/// Destroys the keys of the partitions whose time is over, at most 200; returns which. Whoever places a hold or changes the rules
/// meanwhile makes it decide again.
///
/// # Errors
/// The store's; that of the key provider.
pub async fn destroy_due(
    tx: &Transaction,
    tenant: TenantId,
    limits: &Limits,
    now: Timestamp,
) -> Result<Vec<Due>, Error> {
    let (due, _) = due(tx, tenant, limits, now).await?;
    let mut all = BTreeSet::new();
    for one in &due {
        let name = AuditKeyName::Partition(one.partition);
        let why = Destroyed { at: now, by: None, rule: one.rule.clone(), reason: String::new() };
        tx.destroy_audit_key(tenant, name, &why).await?;
        all.insert(name);
    }
    if !all.is_empty() {
        tx.rename_tenant_keys(tenant).await?;
        sweep::ask(tx, tenant, &all).await?;
    }
    Ok(due)
}

/// Destroys the key of a principal, so that nothing that was sealed about it can be read any more, in any partition.
///
/// # Errors
/// [`Error::Held`] if a hold keeps it, [`Error::NothingToErase`], [`Error::Invalid`] without a reason, the store's; that of the key
/// provider.
pub async fn erase(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
    reason: &str,
    by: PrincipalId,
    now: Timestamp,
) -> Result<Erased, Error> {
    let erased = erase_all(tx, tenant, &[principal], reason, by, now).await?;
    if erased.keys.is_empty() { Err(Error::NothingToErase) } else { Ok(erased) }
}

/// As [`erase`], for those of several principals that have a key.
///
/// # Errors
/// As [`erase`], but for [`Error::NothingToErase`].
pub async fn erase_all(
    tx: &Transaction,
    tenant: TenantId,
    principals: &[PrincipalId],
    reason: &str,
    by: PrincipalId,
    now: Timestamp,
) -> Result<Erased, Error> {
    let keys = destroy_subjects(tx, tenant, principals, reason, by, now).await?;
    if !keys.is_empty() {
        sweep::ask(tx, tenant, &keys).await?;
    }
    Ok(Erased { keys })
}

/// As [`erase_all`], for groups of data subjects, of which one erasure can have any number. The log is scanned for only some of their
/// keys: the index says no more of a group's events than who is in the group, and that is kept anyway.
///
/// # Errors
/// As [`erase_all`].
pub async fn erase_groups(
    tx: &Transaction,
    tenant: TenantId,
    groups: &[PrincipalId],
    reason: &str,
    by: PrincipalId,
    now: Timestamp,
) -> Result<Erased, Error> {
    let keys = destroy_subjects(tx, tenant, groups, reason, by, now).await?;
    if !keys.is_empty() {
        sweep::ask_if_room(tx, tenant, &keys).await?;
    }
    Ok(Erased { keys })
}

async fn destroy_subjects(
    tx: &Transaction,
    tenant: TenantId,
    principals: &[PrincipalId],
    reason: &str,
    by: PrincipalId,
    now: Timestamp,
) -> Result<BTreeSet<AuditKeyName>, Error> {
    check_reason(reason)?;
    // An erasure must succeed on a full store, too.
    tx.use_reserve();
    let holds = holds(tx, tenant).await?;
    let mut keys = BTreeSet::new();
    for principal in principals {
        if let Some(hold) = hold_on_subject(*principal, &holds) {
            return Err(Error::Held(hold));
        }
        let subjects = tx.audit_subjects(tenant, *principal).await?;
        keys.extend(subjects.into_iter().map(AuditKeyName::Subject));
    }
    if keys.is_empty() {
        return Ok(keys);
    }
    let why = Destroyed {
        at: now,
        by: Some(by),
        rule: "erasure of a person or account".into(),
        reason: reason.into(),
    };
    for key in &keys {
        tx.destroy_audit_key(tenant, *key, &why).await?;
    }
    tx.rename_tenant_keys(tenant).await?;
    Ok(keys)
}

/// Destroys keys in a restored store that were destroyed after its restore point, with their original records. No hold prevents it. The
/// log is scanned again, because the restored index still has the events' terms.
///
/// # Errors
/// The store's; that of the key provider.
pub async fn repeat_destructions(
    tx: &Transaction,
    tenant: TenantId,
    records: &[(AuditKeyName, AuditDestruction)],
) -> Result<(), Error> {
    let mut keys = BTreeSet::new();
    for (key, row) in records {
        let why = Destroyed { at: row.at, by: row.by, rule: row.rule.clone(), reason: row.reason.clone() };
        tx.destroy_audit_key(tenant, *key, &why).await?;
        keys.insert(*key);
    }
    tx.rename_tenant_keys(tenant).await?;
    Ok(sweep::ask(tx, tenant, &keys).await?)
}
