//! Keeps cancellations that arrive before their call has begun. No I/O, clock or randomness.

use std::{collections::HashMap, sync::Arc, time::Duration};

use aesp_proto::Timestamp;

/// How long a cancellation waits for its call: longer than the ten minutes for which a call can wait for its approval.
const WAIT: Duration = Duration::from_secs(660);
/// How long after a cancelled call's end a cancellation still means that call. Many clients both disconnect and cancel.
const LATE: Duration = Duration::from_secs(15);
/// How many ids a session remembers; those that expire first make room.
const MAX_IDS: usize = 1_024;
/// No call has a longer invocation id.
const MAX_ID_BYTES: usize = 64;

#[derive(Debug, Default)]
pub(crate) struct EarlyCancellations(HashMap<Arc<str>, Mark>);

#[derive(Clone, Copy, Debug)]
struct Mark {
    kind: Kind,
    until: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    /// The next call with the id is cancelled.
    Waiting,
    /// A call with the id has just ended by a cancellation.
    Ended,
}

impl EarlyCancellations {
    /// Cancels the next call with this id.
    pub(crate) fn add(&mut self, invocation: Arc<str>, now: Timestamp) {
        self.mark(invocation, Mark { kind: Kind::Waiting, until: now.plus(WAIT) }, now);
    }

    /// Notes that a cancelled call has ended, so that a second cancellation of it spares its retry.
    pub(crate) fn ended(&mut self, invocation: Arc<str>, now: Timestamp) {
        self.mark(invocation, Mark { kind: Kind::Ended, until: now.plus(LATE) }, now);
    }

    /// Returns whether a call that begins now is cancelled. A cancellation counts for one call.
    pub(crate) fn take(&mut self, invocation: &str, now: Timestamp) -> bool {
        self.0.remove(invocation).is_some_and(|mark| mark.waits(now))
    }

    /// Returns whether any cancellation waits for its call.
    pub(crate) fn any_waits(&self, now: Timestamp) -> bool {
        self.0.values().any(|mark| mark.waits(now))
    }

    fn mark(&mut self, invocation: Arc<str>, mark: Mark, now: Timestamp) {
        let is_marked = self.0.get(&invocation).is_some_and(|earlier| now < earlier.until);
        if is_marked || invocation.len() > MAX_ID_BYTES {
            return;
        }
        self.0.insert(invocation, mark);
        if self.0.len() > MAX_IDS {
            let first = self.0.iter().min_by_key(|(_, mark)| mark.until).map(|(id, _)| Arc::clone(id));
            self.0.remove(&first.expect("the map is full"));
        }
    }
}

impl Mark {
    fn waits(self, now: Timestamp) -> bool {
        self.kind == Kind::Waiting && now < self.until
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Timestamp = Timestamp(0);

    #[test]
    fn a_cancellation_waits_for_one_call_unless_it_means_one_that_has_just_ended() {
        let mut early = EarlyCancellations::default();
        for invocation in ["twice", "later"] {
            early.ended(invocation.into(), START);
        }
        for invocation in ["overtaken", "never", "twice"] {
            early.add(invocation.into(), START);
        }
        assert!(early.take("overtaken", START) && !early.take("overtaken", START));
        assert!(!early.take("twice", START) && !early.take("other", START));
        let later = START.plus(LATE);
        early.add("later".into(), later);
        assert!(early.take("later", later));
        assert!(early.any_waits(later));
        let expired = START.plus(WAIT);
        assert!(!early.any_waits(expired) && !early.take("never", expired));
    }

    #[test]
    fn the_oldest_makes_room() {
        let mut early = EarlyCancellations::default();
        early.add("oldest".into(), START);
        let later = START.plus(LATE);
        for number in 0..MAX_IDS {
            early.add(number.to_string().into(), later);
        }
        early.add("x".repeat(MAX_ID_BYTES + 1).into(), later);
        assert!(!early.take("oldest", later));
        assert!((0..MAX_IDS).all(|number| early.take(&number.to_string(), later)));
    }
}
