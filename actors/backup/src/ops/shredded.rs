//! Keeps destroyed keys destroyed across a restore. The logs of FoundationDB and PostgreSQL can't be read like LMDB's journal, so a later
//! state of the store is used to identify them.

use std::collections::BTreeSet;

use aesp_proto::TenantId;
use aesp_storage::{AuditDestruction, AuditKeyName, Error, Kind, Scan, Store, Transaction, encode, row_key};
use aesp_tenant::{Status, TenantRow};

/// Rows that are read or removed in one transaction.
const AT_ONCE: usize = 256;

/// Keys of which a store says that they were destroyed. One that is merely missing does not count: that may be the disaster.
#[derive(Default)]
pub(super) struct Shredded {
    tenants: BTreeSet<TenantId>,
    audit_keys: Vec<Vec<u8>>,
}

impl Shredded {
    /// Adds those of a store.
    pub(super) async fn learn(&mut self, store: &Store) -> Result<(), Error> {
        let mut last = None;
        loop {
            let tenants = store.run(move |tx| Box::pin(tx.tenants_with_rows(last, AT_ONCE))).await?;
            let Some(end) = tenants.last().copied() else { return Ok(()) };
            for tenant in tenants {
                if store.run(move |tx| Box::pin(is_deleted(tx, tenant))).await? {
                    self.tenants.insert(tenant);
                } else {
                    self.learn_audit_keys(store, tenant).await?;
                }
            }
            last = Some(end);
        }
    }

    async fn learn_audit_keys(&mut self, store: &Store, tenant: TenantId) -> Result<(), Error> {
        let mut last = None;
        loop {
            let names = store.run(move |tx| Box::pin(destructions(tx, tenant, last))).await?;
            let Some(end) = names.last().copied() else { return Ok(()) };
            self.audit_keys.extend(names.iter().map(|name| match name {
                AuditKeyName::Partition(of) => row_key(tenant, Kind::AUDIT_PARTITION_KEY, &encode(of)),
                AuditKeyName::Subject(of) => row_key(tenant, Kind::AUDIT_SUBJECT_KEY, &encode(of)),
            }));
            last = Some(end);
        }
    }

    /// Removes them from a store that has not used them yet, and returns the tenants that still had theirs.
    pub(super) async fn remove_from(self, store: &Store) -> Result<Vec<TenantId>, Error> {
        for keys in self.audit_keys.chunks(AT_ONCE) {
            let keys = keys.to_vec();
            store.run(move |tx| Box::pin(clear(tx, keys.clone()))).await?;
        }
        let mut destroyed = Vec::new();
        for tenant in self.tenants {
            match store.run(move |tx| Box::pin(tx.destroy_tenant_keys(tenant))).await {
                Ok(()) => destroyed.push(tenant),
                Err(Error::KeyDestroyed { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(destroyed)
    }
}

async fn is_deleted(tx: &Transaction, tenant: TenantId) -> Result<bool, Error> {
    let row = tx.get::<TenantRow>(TenantId::PLATFORM, &tenant).await?;
    Ok(row.is_some_and(|row| row.status == Status::Deleted))
}

async fn destructions(
    tx: &Transaction,
    tenant: TenantId,
    after: Option<AuditKeyName>,
) -> Result<Vec<AuditKeyName>, Error> {
    let scan = Scan { after: after.map(|name| encode(&name)), limit: AT_ONCE, ..Scan::default() };
    match tx.scan::<AuditDestruction>(tenant, scan).await {
        Ok(rows) => Ok(rows.into_iter().map(|(name, _)| name).collect()),
        // An earlier restore left them out.
        Err(Error::KeyDestroyed { .. }) => Ok(Vec::new()),
        Err(error) => Err(error),
    }
}

async fn clear(tx: &Transaction, keys: Vec<Vec<u8>>) -> Result<(), Error> {
    keys.iter().try_for_each(|key| tx.clear_raw(key))
}
