//! Repeats in a restored store the deletions and erasures that were made after its restore point. LMDB's journal names them. The logs of
//! FoundationDB and PostgreSQL can't be read like that, so a later state of the store is used.

use std::collections::BTreeSet;

use aesp_proto::TenantId;
use aesp_storage::{AuditDestruction, AuditKeyName, Error as StoreError, Scan, Store, Transaction, encode};
use aesp_tenant::{Status, TenantRow};

use super::Error;
use crate::{DestroyedAuditKeys, Restored};

/// Records that are read in one transaction.
const READ_AT_ONCE: usize = 256;
/// Audit keys that are destroyed in one transaction.
const DESTROYED_AT_ONCE: usize = 64;

type Record = (AuditKeyName, AuditDestruction);

/// Keys of which a store says that they were destroyed. One that is merely missing does not count: that may be the disaster.
#[derive(Default)]
pub(super) struct Shredded {
    tenants: BTreeSet<TenantId>,
    audit_keys: DestroyedAuditKeys,
}

/// What a restored store did not know to be destroyed.
#[derive(Default)]
pub(super) struct Removed {
    /// The tenants that still had their keys.
    pub(super) deleted: Vec<TenantId>,
    /// The tenants in which audit keys were destroyed.
    pub(super) erased_in: Vec<TenantId>,
}

impl Shredded {
    /// Returns those that a restore has found in the journal.
    pub(super) fn of_journal(restored: &Restored) -> Self {
        let tenants = restored.destroyed.iter().copied().collect();
        Self { tenants, audit_keys: restored.destroyed_audit_keys.clone() }
    }

    /// Adds those of a store.
    pub(super) async fn learn(&mut self, store: &Store) -> Result<(), StoreError> {
        for tenant in store.tenants_with_rows().await? {
            if store.run(move |tx| Box::pin(is_deleted(tx, tenant))).await? {
                self.tenants.insert(tenant);
            } else {
                self.learn_audit_keys(store, tenant).await?;
            }
        }
        Ok(())
    }

    async fn learn_audit_keys(&mut self, store: &Store, tenant: TenantId) -> Result<(), StoreError> {
        let mut last = None;
        loop {
            let records = store.run(move |tx| Box::pin(destructions(tx, tenant, last))).await?;
            let Some((end, _)) = records.last() else { return Ok(()) };
            last = Some(*end);
            self.audit_keys.entry(tenant).or_default().extend(records);
        }
    }

    /// Destroys them in a store that no node uses. A second run changes nothing.
    pub(super) async fn remove_from(mut self, store: &Store) -> Result<Removed, Error> {
        let mut removed = Removed::default();
        for tenant in store.tenants_with_rows().await? {
            if self.tenants.contains(&tenant) {
                let had_keys = store.run(move |tx| Box::pin(delete(tx, tenant))).await;
                if had_keys.map_err(Error::Destruction)? {
                    removed.deleted.push(tenant);
                }
                continue;
            }
            let records = Vec::from_iter(self.audit_keys.remove(&tenant).unwrap_or_default());
            let mut is_changed = false;
            for chunk in records.chunks(DESTROYED_AT_ONCE) {
                let erased = store.run_borrowing(|tx| Box::pin(erase(tx, tenant, chunk))).await;
                is_changed |= erased.map_err(Error::Destruction)?;
            }
            if is_changed {
                removed.erased_in.push(tenant);
            }
        }
        Ok(removed)
    }
}

async fn is_deleted(tx: &Transaction, tenant: TenantId) -> Result<bool, StoreError> {
    let row = tx.get::<TenantRow>(TenantId::PLATFORM, &tenant).await?;
    Ok(row.is_some_and(|row| row.status == Status::Deleted))
}

async fn destructions(
    tx: &Transaction,
    tenant: TenantId,
    after: Option<AuditKeyName>,
) -> Result<Vec<Record>, StoreError> {
    let scan = Scan { after: after.map(|name| encode(&name)), limit: READ_AT_ONCE, ..Scan::default() };
    match tx.scan::<AuditDestruction>(tenant, scan).await {
        // An earlier restore left them out.
        Err(StoreError::KeyDestroyed { .. }) => Ok(Vec::new()),
        records => records,
    }
}

/// Deletes a tenant, and returns whether it still had its keys.
async fn delete(tx: &Transaction, tenant: TenantId) -> Result<bool, aesp_proto::Error> {
    let had_keys = tx.wrapped_under(tenant).await?.is_some();
    let row = tx.get::<TenantRow>(TenantId::PLATFORM, &tenant).await?;
    if row.is_some_and(|row| row.status != Status::Deleted) {
        aesp_tenant::delete(tx, tenant).await?;
    } else if had_keys {
        // The restore point is in the middle of the tenant's import.
        tx.destroy_tenant_keys(tenant).await?;
    }
    Ok(had_keys)
}

/// Repeats the destructions that the store has no record of, and returns whether there were any.
async fn erase(tx: &Transaction, tenant: TenantId, records: &[Record]) -> Result<bool, aesp_proto::Error> {
    if tx.wrapped_under(tenant).await?.is_none() {
        return Ok(false);
    }
    let mut missing = Vec::new();
    for (key, row) in records {
        if tx.find::<AuditDestruction>(tenant, key).await?.is_none() {
            missing.push((*key, row.clone()));
        }
    }
    if missing.is_empty() {
        return Ok(false);
    }
    aesp_retention::repeat_destructions(tx, tenant, &missing).await?;
    for (key, row) in &missing {
        // An erasure also removes these rows. The restore epoch ends the subject's connections.
        if let AuditKeyName::Subject(subject) = key {
            aesp_threat::forget(tx, tenant, subject.principal).await?;
            aesp_privacy::forget(tx, tenant, subject.principal, true, row.at).await?;
        }
    }
    Ok(true)
}
