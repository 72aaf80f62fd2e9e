//! Prefetches the reads of changes that must run sequentially.
//!
//! On a remote engine, each change in a batch would wait for its own round trips in turn. A rehearsal first runs the changes concurrently,
//! each in a discarded transaction, so that the real run finds their reads in memory.

use std::{
    collections::HashMap,
    hash::Hash,
    sync::{Arc, Mutex, PoisonError},
};

use async_trait::async_trait;
use bytes::Bytes;
use tokio::sync::OnceCell;

use crate::{Error, Range, Snapshot, Transaction, store::Shared};

/// Makes transactions that read ahead for another one; see [`Transaction::rehearsal`].
pub struct Rehearsal {
    shared: Arc<Shared>,
    snapshot: Caching,
}

impl Rehearsal {
    /// Returns a transaction at the same version. Nobody sees its writes, and its reads conflict with nothing.
    #[must_use]
    pub fn transaction(&self) -> Transaction {
        let mut transaction = Transaction::new(Arc::clone(&self.shared));
        transaction.snapshot = OnceCell::new_with(Some(Box::new(self.snapshot.clone())));
        transaction
    }
}

impl Transaction {
    /// Begins to read ahead. Returns none if the engine is not [remote](crate::Engine::is_remote), or this transaction has read already.
    ///
    /// # Errors
    /// That the engine could not read.
    pub async fn rehearsal(&self) -> Result<Option<Rehearsal>, Error> {
        if !self.shared.engine.is_remote() {
            return Ok(None);
        }
        let below = self.shared.engine.snapshot().await.map_err(|error| self.remember(error))?;
        let snapshot = Caching(Arc::new(Cache { below, points: Mutex::default(), ranges: Mutex::default() }));
        let is_first = self.snapshot.set(Box::new(snapshot.clone())).is_ok();
        Ok(is_first.then(|| Rehearsal { shared: Arc::clone(&self.shared), snapshot }))
    }
}

/// A snapshot that asks the engine each question once, however many ask it at a time. Failures are not kept.
#[derive(Clone)]
struct Caching(Arc<Cache>);

struct Cache {
    below: Box<dyn Snapshot>,
    points: Answers<Vec<u8>, Option<Bytes>>,
    ranges: Answers<Range, Vec<(Bytes, Bytes)>>,
}

type Answers<Q, A> = Mutex<HashMap<Q, Arc<OnceCell<A>>>>;

fn answer<Q: Eq + Hash, A>(answers: &Answers<Q, A>, question: Q) -> Arc<OnceCell<A>> {
    Arc::clone(answers.lock().unwrap_or_else(PoisonError::into_inner).entry(question).or_default())
}

#[async_trait]
impl Snapshot for Caching {
    fn version(&self) -> u64 {
        self.0.below.version()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, Error> {
        answer(&self.0.points, key.to_vec()).get_or_try_init(|| self.0.below.get(key)).await.cloned()
    }

    async fn range(&self, range: &Range) -> Result<Vec<(Bytes, Bytes)>, Error> {
        answer(&self.0.ranges, range.clone()).get_or_try_init(|| self.0.below.range(range)).await.cloned()
    }
}
