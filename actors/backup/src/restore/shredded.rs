//! Keeps destroyed keys destroyed across a restore: destroying a tenant's keys must also erase its data from restored stores.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use aesp_proto::{TenantId, Timestamp};
use aesp_storage::{
    AuditDestruction, AuditKeyName, Change, JournalRecord, KeyProvider, Kind, MemoryOptions, Store,
    Transaction, encode_changes,
};
use bytes::Bytes;
use futures::TryStreamExt;

use super::segments_of;
use crate::{
    Error, Version,
    archive::{LineState, Overview, Shared},
};

/// The records of destroyed audit keys, by tenant.
pub type DestroyedAuditKeys = BTreeMap<TenantId, BTreeMap<AuditKeyName, AuditDestruction>>;

/// The rule of a destruction whose own record does not open.
const UNREADABLE: &str = "destroyed before a restore, which could not read the record";

impl Shared {
    /// Returns the keys that are destroyed in what the archive has after `version` of `line`, and what of that could not be read.
    pub(super) async fn destroyed_after(
        &self,
        overview: &Overview,
        line: &LineState,
        version: Version,
    ) -> (Destroyed, Option<String>) {
        let mut destroyed = Destroyed::default();
        for later in overview.lines.iter().filter(|later| later.line >= line.line) {
            let seen = self.see_line(later, version, &mut destroyed).await;
            if let Some(unread) = seen.err().map(|error| error.to_string()).or(later.broken.clone()) {
                return (destroyed, Some(unread));
            }
        }
        (destroyed, None)
    }

    async fn see_line(
        &self,
        line: &LineState,
        after: Version,
        destroyed: &mut Destroyed,
    ) -> Result<(), Error> {
        let segments = segments_of(line, after)?;
        let mut followed = self.follow(line, &segments);
        while let Some((_, records, _)) = followed.try_next().await? {
            for record in records.iter().filter(|record| record.version > after.0) {
                destroyed.see(record)?;
            }
        }
        Ok(())
    }
}

/// The keys that were destroyed, up to the last record that was seen.
#[derive(Default)]
pub(super) struct Destroyed {
    /// The rows that held them.
    rows: BTreeSet<Vec<u8>>,
    commits: Vec<DestroyingCommit>,
}

/// A commit that destroyed audit keys.
struct DestroyingCommit {
    time: Timestamp,
    keys: Vec<(TenantId, AuditKeyName)>,
    /// The sealed records, and the tenant's keys, which every such commit rewrites. The restored keys may be from before a rotation.
    rows: Vec<(Vec<u8>, Vec<u8>)>,
}

impl Destroyed {
    /// Returns the tenants whose keys were destroyed as a whole.
    pub(super) fn tenants(&self) -> Vec<TenantId> {
        self.rows.iter().filter_map(|key| tenant_of(key)).collect()
    }

    /// Returns the audit keys with their records.
    pub(super) async fn audit_keys(
        &self,
        provider: &Arc<dyn KeyProvider>,
    ) -> Result<DestroyedAuditKeys, Error> {
        let mut all = DestroyedAuditKeys::new();
        for commit in &self.commits {
            let store = Store::memory(MemoryOptions::default(), Arc::clone(provider));
            store.run_borrowing(|tx| Box::pin(commit.load(tx))).await?;
            for (tenant, name) in commit.keys.iter().copied() {
                let found = store.run(move |tx| Box::pin(record_of(tx, tenant, name))).await;
                let record = match found {
                    Ok(Some(record)) => record,
                    Err(error) if error.is_retryable() => return Err(error.into()),
                    // For example, a later master key wraps the tenant's keys.
                    Ok(None) | Err(_) => commit.unreadable_record(),
                };
                all.entry(tenant).or_default().insert(name, record);
            }
        }
        Ok(all)
    }

    /// Returns the changes that remove the keys.
    pub(super) fn removal(&self) -> Bytes {
        encode_changes(self.rows.iter().map(|key| Change::Clear { key })).into()
    }

    fn see(&mut self, record: &JournalRecord) -> Result<(), Error> {
        let mut keys = Vec::new();
        let mut rows = Vec::new();
        for change in record.changes()? {
            match change {
                Change::Clear { key } if tenant_of(key).is_some() || audit_key_of(key).is_some() => {
                    self.rows.insert(key.to_vec());
                    keys.extend(audit_key_of(key));
                }
                Change::Set { key, value }
                    if tenant_of(key).is_some() || is_of(key, Kind::AUDIT_DESTRUCTION) =>
                {
                    rows.push((key.to_vec(), value.to_vec()));
                }
                Change::Clear { .. } | Change::Set { .. } | Change::ClearRange { .. } => {}
            }
        }
        if !keys.is_empty() {
            self.commits.push(DestroyingCommit { time: record.time()?, keys, rows });
        }
        Ok(())
    }
}

impl DestroyingCommit {
    async fn load(&self, tx: &Transaction) -> Result<(), aesp_storage::Error> {
        self.rows.iter().try_for_each(|(key, value)| tx.set_raw(key, value))
    }

    fn unreadable_record(&self) -> AuditDestruction {
        AuditDestruction {
            at: self.time,
            by: None,
            rule: UNREADABLE.into(),
            reason: String::new(),
            swept_at: None,
            events: 0,
        }
    }
}

async fn record_of(
    tx: &Transaction,
    tenant: TenantId,
    name: AuditKeyName,
) -> Result<Option<AuditDestruction>, aesp_storage::Error> {
    tx.get(tenant, &name).await
}

fn is_of(key: &[u8], kind: Kind) -> bool {
    key.get(16..18) == Some(&kind.to_bytes()[..])
}

/// Returns the tenant whose keys the row holds.
fn tenant_of(key: &[u8]) -> Option<TenantId> {
    let (tenant, rest) = key.split_first_chunk::<16>()?;
    (rest == Kind::TENANT_KEYS.to_bytes()).then(|| TenantId::from_bytes(*tenant))
}

/// Returns the audit key that the row holds.
fn audit_key_of(key: &[u8]) -> Option<(TenantId, AuditKeyName)> {
    if !is_of(key, Kind::AUDIT_PARTITION_KEY) && !is_of(key, Kind::AUDIT_SUBJECT_KEY) {
        return None;
    }
    let tenant = TenantId::from_bytes(*key.first_chunk::<16>()?);
    Some((tenant, AuditKeyName::read(key.get(18..)?)?))
}
