//! Seals events before their batch begins.
//!
//! A writer works alone, and hashing and encryption are half the cost of an event. So the caller seals the event on its own thread while
//! the writer commits earlier ones, under the key last used for such events. The batch's transaction still looks up the key, and the writer
//! seals again if it differs, so nothing is written under a destroyed key.

use std::sync::Arc;

use aesp_proto::{PrincipalId, Timestamp};
use aesp_storage::{AuditKey, Store, TenantKeys};

use crate::{
    Details, Error, Event,
    leaf::{self, LeafContext},
    retention::{self, RetentionPolicy},
};

/// An event on its way to the writer.
pub(crate) struct Draft {
    /// Without its details once they are sealed: arguments and results don't wait in the queue.
    pub(crate) event: Event,
    /// Whom it is about.
    pub(crate) subject: Option<PrincipalId>,
    sealed: Option<(Arc<AuditKey>, Vec<u8>)>,
}

/// What seals one event.
pub(crate) struct SealingKeys<'a> {
    pub(crate) tenant: &'a TenantKeys,
    pub(crate) details: Arc<AuditKey>,
    pub(crate) subject_fields: Option<Arc<AuditKey>>,
}

impl Draft {
    /// Seals the details if they need one key, and that is in memory. Whatever fails here, the writer tries again and reports.
    pub(crate) fn seal_ahead(&mut self, store: &Store, now: Timestamp) {
        if self.needs_key()
            && self.event.details.subject_fields.is_none()
            && let Some(keys) = store.last_tenant_keys(self.event.tenant)
            && let Some(rules) = keys.remembered::<RetentionPolicy>()
            && let Some(key) = keys.last_audit_sealer(rules.period_of(&self.event, now), self.subject)
            && let Ok(sealed) = leaf::seal(&self.event, &keys, &key, None)
        {
            self.sealed = Some((key, sealed));
            self.event.details = Details::default();
        }
    }

    /// An event without details needs none, so that the end of a tenant whose keys are destroyed can still be recorded.
    pub(crate) fn needs_key(&self) -> bool {
        self.sealed.is_some() || !self.event.details.is_empty()
    }

    /// Returns the leaf, its details sealed under the keys that the batch's transaction has found.
    pub(crate) fn leaf(&self, place: LeafContext, keys: Option<&SealingKeys<'_>>) -> Result<Vec<u8>, Error> {
        let event = &self.event;
        let Some(keys) = keys else { return leaf::encode(event, place, &[], &[]) };
        let key = &keys.details;
        let sealed = match &self.sealed {
            Some((used, sealed)) if used.id() == key.id() => sealed,
            // INVARIANT: nothing is written under a key that was destroyed, or whose period has ended, since the event was sealed.
            Some((used, sealed)) => {
                let bound_to = leaf::sealed_aad(&event.id, &event.tenant);
                &key.seal(&bound_to, &used.open(&bound_to, sealed)?)?
            }
            None => &leaf::seal(event, keys.tenant, key, keys.subject_fields.as_deref())?,
        };
        leaf::encode(event, place, sealed, key.id())
    }
}

impl From<Event> for Draft {
    fn from(event: Event) -> Self {
        Self { subject: retention::subject_of(&event), event, sealed: None }
    }
}
