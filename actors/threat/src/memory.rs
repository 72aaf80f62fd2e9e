//! Keeps what each principal has seen, for all its sessions on all nodes.
//!
//! A call that teaches something appends a record in its own commit, without reading a row, so calls never conflict. Each node has a
//! replica of the records of the principals that call it. A call brings that up to date only if its decision could change by it, or if it
//! is about to append.

mod jobs;
mod replica;
mod replicas;
mod rows;

use std::{fmt, sync::Arc};

use aesp_proto::{Clock, Entropy, PrincipalId, TenantId, Timestamp};
use aesp_storage::{Error, Store, Transaction};
use tracing::debug;

pub(crate) use self::rows::forget;
use self::{replica::Replica, replicas::Replicas, rows::Log};
use crate::{
    Holds, Observation, Seen,
    seen::{Record, RecordId},
};

/// Whose memory it is. An agent has another one for each person whom it acts for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Owner {
    /// The tenant.
    pub tenant: TenantId,
    /// The principal at the origin of the calls.
    pub principal: PrincipalId,
    /// For whom it acts.
    pub on_behalf_of: Option<PrincipalId>,
}

/// A node's access to all principals' memories. Cheap to clone.
#[derive(Clone)]
pub struct Memories(Arc<Inner>);

struct Inner {
    store: Store,
    clock: Arc<dyn Clock>,
    entropy: Entropy,
    replicas: Replicas,
}

/// A call's access to what its principal has seen. Cheap to clone.
#[derive(Clone)]
pub struct Memory {
    node: Arc<Inner>,
    replica: Arc<Replica>,
}

/// What a call adds to a memory. It must be committed before the caller sees the output that it was learned from.
#[derive(Clone)]
pub struct News {
    memory: Memory,
    id: RecordId,
    record: Arc<Record>,
}

impl Memories {
    /// Begins without a replica.
    #[must_use]
    pub fn new(store: Store, clock: Arc<dyn Clock>, entropy: Entropy) -> Self {
        Self(Arc::new(Inner { store, clock, entropy, replicas: Replicas::default() }))
    }

    /// Returns a principal's memory. Reads the store only if this node has no replica of it.
    ///
    /// # Errors
    /// The store's.
    pub async fn of(&self, owner: Owner) -> Result<Memory, Error> {
        let node = Arc::clone(&self.0);
        let now = node.clock.now();
        if let Some(replica) = node.replicas.get(owner, now) {
            return Ok(Memory { node, replica });
        }
        let log = Box::pin(node.store.run(move |tx| Box::pin(Log::open(tx, owner)))).await?;
        let replica = node.replicas.insert(owner, Replica::new(log, now), now);
        Ok(Memory { node, replica })
    }
}

impl Memory {
    /// Returns what `rule` decides by everything that was committed before this call, on any node. It may run twice.
    ///
    /// # Errors
    /// The store's; then the call must be refused.
    pub async fn decide<T>(&self, rule: impl Fn(&Seen<'_>) -> T) -> Result<T, Error> {
        if let Some(decision) = self.decide_if_final(&rule) {
            return Ok(decision);
        }
        Box::pin(self.catch_up()).await?;
        Ok(self.ask(&rule))
    }

    /// Returns what a call adds, if anything. `observe` may run twice.
    pub async fn learn(&self, observe: impl Fn(&Seen<'_>) -> Observation) -> Option<News> {
        // Most calls end here.
        self.record_of(self.ask(&observe))?;
        let caught_up = Box::pin(self.catch_up()).await;
        let mut observation = self.ask(&observe);
        if let Err(error) = caught_up {
            // The call has run, and its end must be recorded. All else is safe to add without knowing what came first.
            debug!(%error, "failed to read what a principal has seen; the call vouches for nothing that it used");
            observation.vouched.clear();
        }
        Some(self.news(self.record_of(observation)?))
    }

    /// Stores again what `rule` decides by, so that it decides the same for at least three more hours.
    ///
    /// # Errors
    /// The store's.
    pub async fn renew(&self, rule: impl Fn(&Seen<'_>)) -> Result<(), Error> {
        let renewal = self.replica.state().renewal(rule, self.node.clock.now());
        let Some(record) = renewal else { return Ok(()) };
        self.news(record).commit().await
    }

    /// Stores that a call is held, so that no later result clears what holds it.
    ///
    /// # Errors
    /// The store's.
    pub async fn hold(&self, holds: &Holds) -> Result<(), Error> {
        let record = self.replica.state().record_of_hold(holds, self.node.clock.now());
        self.commit_last(record).await
    }

    /// Stores that somebody has released a call.
    ///
    /// # Errors
    /// The store's.
    pub async fn release(&self, holds: &Holds) -> Result<(), Error> {
        let record = self.replica.state().record_of_release(holds, self.node.clock.now());
        self.commit_last(record).await
    }

    async fn commit_last(&self, record: Option<Record>) -> Result<(), Error> {
        let Some(record) = record else { return Ok(()) };
        let at = self.replica.state().time_after_all(self.node.clock.now());
        self.news_at(record, at).commit().await
    }

    fn news(&self, record: Record) -> News {
        self.news_at(record, self.node.clock.now())
    }

    fn news_at(&self, record: Record, at: Timestamp) -> News {
        let id = RecordId { at, random: self.node.entropy.below(u64::MAX) };
        News { memory: self.clone(), id, record: Arc::new(record) }
    }

    /// Returns whether this node has recorded a finding lately. `finding` is any text that identifies it.
    #[must_use]
    pub fn is_recorded(&self, finding: &str) -> bool {
        self.replica.is_recorded(finding, self.node.clock.now())
    }

    /// Notes that it has.
    pub fn mark_recorded(&self, finding: &str) {
        let now = self.node.clock.now();
        self.replica.mark_recorded(finding, now);
        self.node.replicas.note_growth(1, now);
    }

    fn ask<T>(&self, question: &impl Fn(&Seen<'_>) -> T) -> T {
        let state = self.replica.state();
        let seen = state.at(self.node.clock.now());
        question(&seen)
    }

    fn decide_if_final<T>(&self, rule: &impl Fn(&Seen<'_>) -> T) -> Option<T> {
        let state = self.replica.state();
        let seen = state.at(self.node.clock.now());
        let decision = rule(&seen);
        seen.is_final().then_some(decision)
    }

    fn record_of(&self, observation: Observation) -> Option<Record> {
        // Outside the lock: a large result has many values.
        let hashed = self.replica.log.key.hash_all(observation);
        self.replica.state().news(hashed, self.node.clock.now())
    }

    async fn catch_up(&self) -> Result<(), Error> {
        let now = self.node.clock.now();
        let added = self.replica.catch_up(&self.node.store, now).await?;
        self.node.replicas.note_growth(added, now);
        Ok(())
    }
}

impl News {
    /// Adds it to a call's commit. Writing it twice does no harm, so it needs no fence.
    ///
    /// # Errors
    /// The store's.
    pub async fn write(&self, tx: &Transaction) -> Result<(), Error> {
        self.memory.replica.log.append(tx, self.id, &self.record).await
    }

    /// Adds it to this node's replica, once that commit has succeeded.
    pub fn mark_written(&self) {
        self.memory.replica.add(self.id, Arc::clone(&self.record));
        self.memory.node.replicas.note_growth(self.record.weight(), self.id.at);
    }

    /// Writes it in a commit of its own.
    ///
    /// # Errors
    /// The store's.
    pub async fn commit(&self) -> Result<(), Error> {
        self.memory.node.store.run_borrowing(|tx| Box::pin(self.write(tx))).await?;
        self.mark_written();
        Ok(())
    }
}

impl fmt::Debug for Memory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Memory")
    }
}

#[cfg(test)]
#[path = "../tests/unit/memory.rs"]
mod tests;
