//! Prefetches the reads of changes that must run sequentially.
//!
//! On a remote engine, each change in a batch would wait for its own round trips in turn. A rehearsal first runs the changes concurrently,
//! each in a discarded transaction, so that the real run finds their reads in memory.

use std::{any::Any, sync::Arc};

use crate::{Error, Snapshot, Store, Transaction, read_cache::Caching};

/// Makes transactions that read ahead for another one; see [`Transaction::rehearsal`].
pub struct Rehearsal {
    store: Store,
    snapshot: Caching,
}

impl Rehearsal {
    /// Returns a transaction at the same version. Nobody sees its writes, and its reads conflict with nothing.
    #[must_use]
    pub fn transaction(&self) -> Transaction {
        self.snapshot.transaction(&self.store)
    }
}

impl Transaction {
    /// Begins to read ahead. Returns none if the engine is not [remote](crate::Engine::is_remote), or this transaction has read already
    /// without a cache.
    ///
    /// # Errors
    /// That the engine could not read.
    pub async fn rehearsal(&self) -> Result<Option<Rehearsal>, Error> {
        if !self.shared.engine.is_remote() {
            return Ok(None);
        }
        let open = async || {
            let below = self.shared.engine.snapshot().await?;
            Ok(Box::new(Caching::over(below)) as Box<dyn Snapshot>)
        };
        let snapshot = self.snapshot.get_or_try_init(open).await.map_err(|error| self.remember(error))?;
        let snapshot: &dyn Any = &**snapshot;
        let store = Store { shared: Arc::clone(&self.shared) };
        Ok(snapshot.downcast_ref::<Caching>().map(|snapshot| Rehearsal { store, snapshot: snapshot.clone() }))
    }
}
