//! Keeps what is due for each tenant, for the timers, the dispatchers and the gauges.

use std::{
    collections::HashMap,
    sync::{Arc, PoisonError},
};

use aesp_proto::{TenantId, Timestamp};

use super::{Held, OwnedTenants, Slot};
use crate::note::{NoteKey, Trouble};

/// When something is to be done for a tenant, readable without locking its alert state.
#[derive(Clone, Debug, Default)]
pub(super) struct Due {
    look: Option<Timestamp>,
    notes: Vec<(NoteKey, Timestamp)>,
    /// The messages whose delivery has failed.
    troubles: HashMap<NoteKey, Trouble>,
    firing: Vec<&'static str>,
    rules: usize,
}

impl OwnedTenants {
    /// Lets others see when something is to be done.
    pub(super) fn publish(&self, slot: &Slot, held: Option<&Held>) {
        let due = held.map_or_else(Due::default, |held| Due {
            look: held.state.next_look(),
            notes: held.state.due(self.clock.now()),
            troubles: held.state.troubles(),
            firing: held
                .state
                .alerts
                .values()
                .filter(|alert| alert.is_firing())
                .map(|alert| alert.severity.name())
                .collect(),
            rules: held.state.rules.len(),
        });
        let any = !due.notes.is_empty();
        *slot.due.lock().unwrap_or_else(PoisonError::into_inner) = due;
        if any {
            self.wake.notify_waiters();
        }
    }

    /// Returns the tenants for which time alone has changed something.
    pub(crate) fn due_looks(&self, now: Timestamp) -> Vec<TenantId> {
        let slots = self.slots();
        let due = |slot: &&Arc<Slot>| {
            slot.due.lock().unwrap_or_else(PoisonError::into_inner).look.is_some_and(|at| at <= now)
        };
        slots.values().filter(due).map(|slot| slot.tenant).collect()
    }

    /// Returns the message to a receiver that is due first.
    pub(crate) fn first_note(&self, receiver: &str) -> Option<(Timestamp, TenantId, NoteKey)> {
        let slots = self.slots();
        let of = |slot: &Arc<Slot>| {
            let due = slot.due.lock().unwrap_or_else(PoisonError::into_inner);
            let own = due.notes.iter().filter(|(key, _)| key.receiver == receiver);
            own.min_by_key(|(_, at)| *at).map(|(key, at)| (*at, slot.tenant, key.clone()))
        };
        slots.values().filter_map(of).min_by_key(|(at, ..)| *at)
    }

    /// Updates this node's gauges.
    pub(crate) fn show(&self, now: Timestamp) {
        let mut firing = HashMap::<&str, i64>::new();
        let mut rules = 0;
        let mut notes = HashMap::<String, (i64, f64)>::new();
        for slot in self.slots().values() {
            let due = slot.due.lock().unwrap_or_else(PoisonError::into_inner);
            due.firing.iter().for_each(|severity| *firing.entry(severity).or_default() += 1);
            rules += due.rules;
            for (key, at) in &due.notes {
                // A message in backoff has waited since its first failure. One that is due even later is silenced.
                let trouble = due.troubles.get(key).filter(|trouble| *at <= trouble.again);
                let since = trouble.map_or(*at, |trouble| trouble.since);
                if since > now {
                    continue;
                }
                let (count, late) = notes.entry(key.receiver.clone()).or_default();
                *count += 1;
                *late = late.max(now.since(since).as_secs_f64());
            }
        }
        for severity in ["informational", "low", "medium", "high", "critical"] {
            let count = firing.get(severity).copied().unwrap_or_default();
            self.metrics.firing.with_label_values(&[severity]).set(count);
        }
        self.metrics.rules.set(i64::try_from(rules).unwrap_or(i64::MAX));
        for receiver in self.book.manners.keys() {
            let (count, late) = notes.get(receiver).copied().unwrap_or_default();
            self.metrics.pending.with_label_values(&[receiver]).set(count);
            self.metrics.late_seconds.with_label_values(&[receiver]).set(late);
        }
    }
}
