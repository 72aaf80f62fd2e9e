use std::{sync::Arc, time::Duration};

use aesp_audit::{Query, query};
use aesp_proto::{Entropy, TenantId, Timestamp, actions, v1::AuditEvent};
use aesp_storage::{Engine, Kind, Store, encode, row_key};

use crate::{ops::Error, restore_epoch};

/// A database that should hold a store. Nothing is known of its content yet.
pub struct Database {
    /// Its URL, without a password.
    pub name: String,
    /// The engine of `store`.
    pub engine: Arc<dyn Engine>,
    /// The store, which need not be initialised.
    pub store: Store,
}

impl Database {
    /// Returns the id of the cluster whose store this is, and checks the master key.
    pub(super) async fn cluster(&self) -> Result<String, Error> {
        let id = self.store.run(|tx| Box::pin(aesp_cluster::stored_id(tx))).await?;
        // First, because `initialise` would make a new store of an empty database.
        let id = id.ok_or_else(|| Error::NoStore(self.name.clone()))?;
        self.store.initialise().await?;
        Ok(id)
    }

    /// Makes sure that this is another database than `own`, with a store of the same cluster.
    pub(super) async fn ensure_copy_of(&self, own: &Self, entropy: &Entropy) -> Result<(), Error> {
        let wanted = own.cluster().await?;
        let found = self.cluster().await?;
        if found != wanted {
            return Err(Error::OtherCluster { name: self.name.clone(), found, wanted });
        }
        if self.sees_writes_of(own, entropy).await? {
            return Err(Error::SameDatabase(self.name.clone()));
        }
        Ok(())
    }

    /// Makes sure that neither this database nor `live` has begun a restore epoch that the other lacks.
    pub(super) async fn ensure_epoch_of(&self, live: &Self) -> Result<(), Error> {
        let wanted = live.store.run(|tx| Box::pin(tx.log_epoch())).await?;
        let found = self.store.run(|tx| Box::pin(tx.log_epoch())).await?;
        if found != wanted {
            return Err(Error::OtherEpoch(self.name.clone()));
        }
        Ok(())
    }

    /// One database has many URLs, and its copies have its system identifier. Only a write tells them apart.
    async fn sees_writes_of(&self, other: &Self, entropy: &Entropy) -> Result<bool, aesp_storage::Error> {
        let key = &row_key(TenantId::PLATFORM, Kind::CLUSTER, &encode(&"copy-probe".to_owned()));
        let token = entropy.below(u64::MAX).to_be_bytes();
        other.store.run_borrowing(|tx| Box::pin(async move { tx.set_raw(key, &token) })).await?;
        let seen = self.store.run_borrowing(|tx| Box::pin(async move { tx.get_raw(key).await })).await;
        other.store.run_borrowing(|tx| Box::pin(async move { tx.clear_raw(key) })).await?;
        Ok(seen?.is_some_and(|seen| seen[..] == token[..]))
    }

    /// Makes sure that no node renews its lease for so long.
    pub(super) async fn ensure_unused(&self, watch_for: Duration) -> Result<(), Error> {
        match restore_epoch::quiet(&self.store, watch_for).await {
            Err(restore_epoch::Error::Serving) => Err(Error::InUse(self.name.clone())),
            other => Ok(other?),
        }
    }

    pub(super) async fn version(&self) -> Result<u64, Error> {
        Ok(self.engine.snapshot().await?.version())
    }

    /// Returns the time of the last commit, to within a renewal of a lease. A node that leaves records that in the platform's log.
    pub(super) async fn last_commit_time(&self) -> Result<Timestamp, Error> {
        let renewed = self.store.run(|tx| Box::pin(aesp_cluster::last_renewal(tx))).await?;
        let newest = Query { newest_first: true, limit: 1, ..Query::new(TenantId::PLATFORM) };
        let page = Box::pin(query(&self.store, &newest)).await?;
        let recorded = page.events.first().map(state_time);
        Ok(renewed.max(recorded).unwrap_or(Timestamp(0)))
    }
}

/// Returns the time of the state that ends with this event. An adoption doesn't make a database any newer.
fn state_time(event: &AuditEvent) -> Timestamp {
    if event.action == actions::STORE_RESTORED.as_str()
        && let Some(restored_to) = event.metadata.get("restored_to_ms")
        && let Ok(restored_to) = restored_to.parse()
    {
        return Timestamp(restored_to);
    }
    Timestamp(event.timestamp_ms)
}
