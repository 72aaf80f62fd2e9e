//! Remembers when the tools of open calls ran, so that a call which is settled later doesn't pay for the wait until then.

use std::{
    collections::{HashMap, VecDeque},
    sync::{Mutex, PoisonError},
    time::Duration,
};

use aesp_proto::{DispatchId, Timestamp};

/// How many dispatches are remembered. The oldest is forgotten first.
const KEPT: usize = 65_536;

/// What this node saw of dispatches whose end it could not record at once.
#[derive(Debug, Default)]
pub(crate) struct Timings(Mutex<Remembered>);

#[derive(Debug, Default)]
struct Remembered {
    timings: HashMap<DispatchId, Timing>,
    order: VecDeque<DispatchId>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Timing {
    pub(crate) dispatched: Option<Timestamp>,
    pub(crate) answered: Option<Timestamp>,
}

impl Timings {
    /// Adds to what is known of a dispatch. The first time of each kind stands, because a result may be offered many times.
    pub(crate) fn note(&self, dispatch: DispatchId, timing: Timing) {
        let mut remembered = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = remembered.timings.get_mut(&dispatch) {
            known.dispatched = known.dispatched.or(timing.dispatched);
            known.answered = known.answered.or(timing.answered);
            return;
        }
        remembered.timings.insert(dispatch, timing);
        remembered.order.push_back(dispatch);
        if remembered.order.len() > KEPT
            && let Some(oldest) = remembered.order.pop_front()
        {
            remembered.timings.remove(&oldest);
        }
    }

    /// Returns how long a tool ran. Its row's time stands in for an unknown dispatch, and `now` for an unknown answer.
    pub(crate) fn ran(&self, dispatch: DispatchId, written_at: Timestamp, now: Timestamp) -> Duration {
        let remembered = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let timing = remembered.timings.get(&dispatch).copied().unwrap_or_default();
        timing.answered.unwrap_or(now).since(timing.dispatched.unwrap_or(written_at))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tool_ran_from_its_dispatch_until_its_result_first_arrived() {
        let timings = Timings::default();
        let dispatch = DispatchId::from_bytes([1; 16]);
        let ran = || timings.ran(dispatch, Timestamp(0), Timestamp(40_000)).as_secs();
        assert_eq!(ran(), 40);
        timings.note(dispatch, Timing { dispatched: Some(Timestamp(10_000)), answered: None });
        assert_eq!(ran(), 30, "the wait for the intent's commit is free");
        for at in [12_000, 39_000] {
            timings.note(dispatch, Timing { dispatched: None, answered: Some(Timestamp(at)) });
            assert_eq!(ran(), 2, "and so is the wait for the store");
        }
    }
}
