//! Events that are sealed before their batch begins.
//!
//! A tenant has one writer, and digests and encryption are half of what an event costs. So whoever records an event seals it, on its own
//! thread and while the writer commits what came before, under the key that sealed such events last.

use std::sync::Arc;

use aesp_proto::Timestamp;
use aesp_storage::{AuditKey, Store, TenantKeys};

use crate::{
    Error, Event,
    leaf::{self, Place},
    retention::{self, RetentionPolicy},
};

/// An event on its way to the writer.
pub(crate) struct Draft {
    pub(crate) event: Event,
    sealed: Option<(Arc<AuditKey>, Vec<u8>)>,
}

impl Draft {
    /// Seals the event if its key is in memory. Whatever fails here, the writer tries again and reports.
    pub(crate) fn sealed_ahead(event: Event, store: &Store, now: Timestamp) -> Self {
        let seal = || {
            let keys = store.last_tenant_keys(event.tenant)?;
            let period = keys.remembered::<RetentionPolicy>()?.period_of(&event, now);
            let key = keys.last_audit_sealer(period, retention::subject_of(&event))?;
            let sealed = leaf::seal(&event, &keys, &key).ok()?;
            Some((key, sealed))
        };
        Self { sealed: if event.details.is_empty() { None } else { seal() }, event }
    }

    /// Returns the leaf, its details sealed under the key that the batch's transaction has found; an event without details has none.
    pub(crate) fn leaf(
        &self,
        place: Place,
        keys: Option<(&TenantKeys, Arc<AuditKey>)>,
    ) -> Result<Vec<u8>, Error> {
        let Some((keys, key)) = keys else { return leaf::encode(&self.event, place, &[], &[]) };
        match &self.sealed {
            // INVARIANT: nothing is written under a key that was destroyed, or whose period has ended, since the event was sealed.
            Some((used, sealed)) if used.id() == key.id() => {
                leaf::encode(&self.event, place, sealed, key.id())
            }
            _ => leaf::encode(&self.event, place, &leaf::seal(&self.event, keys, &key)?, key.id()),
        }
    }
}

impl From<Event> for Draft {
    fn from(event: Event) -> Self {
        Self { event, sealed: None }
    }
}
