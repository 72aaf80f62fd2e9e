use std::sync::Arc;

use aesp_proto::TenantId;
use aesp_storage::shard_of;

use crate::{
    Error,
    queue::{Limits, Queue},
    unit::Unit,
};

/// The queues before the writers. A tenant's units go to its own writer, so that they keep their order and don't conflict; only
/// independent ones may take the next writers. Many tenants share the writers, which work side by side and share the store's syncs.
pub(crate) struct Queues(Box<[Arc<Queue>]>);

impl Queues {
    pub(crate) fn new(writers: usize, limits: Limits) -> Self {
        Self((0..writers.max(1)).map(|_| Arc::new(Queue::new(limits))).collect())
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Arc<Queue>> {
        self.0.iter()
    }

    /// Appends a unit to its tenant's queue.
    pub(crate) fn push(&self, tenant: TenantId, unit: Arc<dyn Unit>) -> Result<(), Error> {
        self.soonest(tenant, 1).push(tenant, unit)
    }

    /// Returns the queue of the first of a tenant's `writers` that isn't committing, or else of the one that began first.
    pub(crate) fn soonest(&self, tenant: TenantId, writers: usize) -> &Queue {
        let own = usize::from(shard_of(tenant.as_bytes()).0);
        let queue = |offset: usize| &*self.0[(own + offset) % self.0.len()];
        if writers == 1 {
            return queue(0);
        }
        (0..writers).map(queue).min_by_key(|queue| queue.committing_since()).unwrap_or_else(|| queue(0))
    }

    /// Takes no more units; the writers end after the last that waits.
    pub(crate) fn close(&self) {
        self.iter().for_each(|queue| queue.close());
    }

    /// Returns how many units wait.
    pub(crate) fn waiting(&self) -> usize {
        self.iter().map(|queue| queue.waiting()).sum()
    }
}
