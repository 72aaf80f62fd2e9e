//! Remembers something about a session's request for a few seconds.

use std::{
    collections::{HashMap, VecDeque},
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use aesp_mcp::Id;
use tokio::time::Instant;

use super::relay::RELAYED_BYTES;

/// Longer than a request waits for the node's lease, and than a call runs on without its client.
const KEPT: Duration = Duration::from_secs(15);
/// How many requests are remembered; the oldest make room.
const MAX_REQUESTS: usize = 10_000;

/// A session, and the id of a request in it.
pub(super) type RequestKey = (String, Id);

#[derive(Default)]
pub(super) struct Recent<V>(Mutex<Inner<V>>);

#[derive(Default)]
struct Inner<V> {
    entries: HashMap<RequestKey, Entry<V>>,
    /// Every insertion with its expiry, the oldest first.
    order: VecDeque<(RequestKey, Instant)>,
}

struct Entry<V> {
    value: V,
    until: Instant,
}

impl<V> Recent<V> {
    pub(super) fn insert(&self, key: RequestKey, value: V, now: Instant) {
        // No cancellation of such a request is taken.
        if key.1.as_json().len() > RELAYED_BYTES {
            return;
        }
        let mut inner = self.lock();
        while inner.order.len() >= MAX_REQUESTS || inner.order.front().is_some_and(|(_, until)| *until <= now)
        {
            inner.remove_oldest();
        }
        let until = now + KEPT;
        inner.order.push_back((key.clone(), until));
        inner.entries.insert(key, Entry { value, until });
    }

    pub(super) fn take(&self, key: &RequestKey, now: Instant) -> Option<V> {
        let entry = self.lock().entries.remove(key)?;
        (now < entry.until).then_some(entry.value)
    }

    fn lock(&self) -> MutexGuard<'_, Inner<V>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<V> Inner<V> {
    fn remove_oldest(&mut self) {
        let Some((key, until)) = self.order.pop_front() else { return };
        // It may have been inserted again since.
        if self.entries.get(&key).is_some_and(|entry| entry.until == until) {
            self.entries.remove(&key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(number: usize) -> RequestKey {
        ("session".to_owned(), Id::from(number.to_string().as_str()))
    }

    #[test]
    fn an_entry_is_taken_once_unless_it_has_expired_or_made_room() {
        let recent = Recent::default();
        let now = Instant::now();
        for number in 0..=MAX_REQUESTS {
            recent.insert(key(number), number, now);
        }
        assert_eq!([0, 1, 1].map(|number| recent.take(&key(number), now)), [None, Some(1), None]);
        assert_eq!(recent.take(&key(2), now + KEPT), None);
        recent.insert(key(0), 0, now + KEPT);
        assert_eq!(recent.lock().entries.len(), 1);
    }
}
