//! A node's replicas, bounded in total. One that is dropped is read from the store again when its principal returns.

use std::{
    cmp::Reverse,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use aesp_proto::Timestamp;
use dashmap::DashMap;

use super::{
    Owner,
    replica::{EMPTY_WEIGHT, Replica},
};

/// The most that a node's replicas weigh after a trim, in values. A value takes about 50 bytes.
const MAX_WEIGHT: usize = 4_000_000;
/// Growth by this much is trimmed without waiting for the job.
const TRIMMED_AFTER: usize = MAX_WEIGHT / 16;
const DROPPED_AFTER: Duration = Duration::from_secs(3_600);

#[derive(Default)]
pub(super) struct Replicas {
    all: DashMap<Owner, Arc<Replica>>,
    /// The weight that was added since the last trim.
    growth: AtomicUsize,
}

impl Replicas {
    pub(super) fn get(&self, owner: Owner, now: Timestamp) -> Option<Arc<Replica>> {
        let replica = Arc::clone(self.all.get(&owner)?.value());
        replica.touch(now);
        Some(replica)
    }

    /// Adds a replica, unless another call has been faster. Returns the one that is kept.
    pub(super) fn insert(&self, owner: Owner, replica: Replica, now: Timestamp) -> Arc<Replica> {
        let kept = Arc::clone(self.all.entry(owner).or_insert_with(|| Arc::new(replica)).value());
        self.note_growth(EMPTY_WEIGHT, now);
        kept
    }

    /// Trims once enough has been added. The caller must hold no replica's lock.
    pub(super) fn note_growth(&self, weight: usize, now: Timestamp) {
        if weight > 0 && self.growth.fetch_add(weight, Ordering::Relaxed) + weight >= TRIMMED_AFTER {
            self.trim(now);
        }
    }

    /// Drops the replicas that are idle, and beyond the bound those that were used least recently. Returns the weight of the others.
    pub(super) fn trim(&self, now: Timestamp) -> usize {
        self.trim_to(MAX_WEIGHT, now)
    }

    pub(super) fn trim_to(&self, max_weight: usize, now: Timestamp) -> usize {
        self.growth.store(0, Ordering::Relaxed);
        let mut all = Vec::from_iter(self.all.iter().map(|entry| (*entry.key(), Arc::clone(entry.value()))));
        // Cached, because calls change the times meanwhile.
        all.sort_by_cached_key(|(_, replica)| Reverse(replica.used_at()));
        let mut kept = 0;
        for (owner, replica) in all {
            let weight = replica.free_faded(now);
            if kept + weight > max_weight || now.since(replica.used_at()) >= DROPPED_AFTER {
                self.all.remove(&owner);
            } else {
                kept += weight;
            }
        }
        kept
    }
}
