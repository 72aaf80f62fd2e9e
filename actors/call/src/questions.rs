//! Remembers which sessions owe a tool an answer, so that their owner node doesn't stop before it comes.

use std::{
    collections::HashMap,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use aesp_proto::SessionId;
use tokio::time::Instant;

/// How long a caller may take to answer.
pub(crate) const ANSWER_TIMEOUT: Duration = Duration::from_secs(600);

/// The questions that calls on this node have ended with, and whose answers haven't come here.
#[derive(Debug, Default)]
pub(crate) struct Questions(Mutex<HashMap<SessionId, Open>>);

#[derive(Debug)]
struct Open {
    count: u32,
    /// When the newest expires.
    until: Instant,
}

impl Questions {
    pub(crate) fn asked(&self, session: SessionId, now: Instant) {
        let mut sessions = self.sessions();
        if sessions.len() == sessions.capacity() {
            sessions.retain(|_, open| now < open.until);
            // So that the next sweep is as far away as this one was long.
            let kept = sessions.len();
            sessions.reserve(kept);
        }
        let earlier = sessions.get(&session).filter(|open| now < open.until).map_or(0, |open| open.count);
        sessions.insert(session, Open { count: earlier.saturating_add(1), until: now + ANSWER_TIMEOUT });
    }

    pub(crate) fn answered(&self, session: SessionId) {
        let mut sessions = self.sessions();
        let Some(open) = sessions.get_mut(&session) else { return };
        open.count -= 1;
        if open.count == 0 {
            sessions.remove(&session);
        }
    }

    /// Counts those of the sessions that are `here`. The answer in a session that has moved goes to its new owner.
    pub(crate) fn count(&self, now: Instant, here: impl Fn(&SessionId) -> bool) -> usize {
        let sessions = self.sessions();
        let open = sessions.iter().filter(|(session, open)| now < open.until && here(session));
        open.map(|(_, open)| open.count as usize).sum()
    }

    fn sessions(&self) -> MutexGuard<'_, HashMap<SessionId, Open>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_question_is_open_until_it_is_answered_or_expires() {
        let questions = Questions::default();
        let session = SessionId::from_bytes([1; 16]);
        let now = Instant::now();
        questions.asked(session, now);
        questions.asked(session, now);
        questions.answered(session);
        assert_eq!(questions.count(now, |_| true), 1);
        assert_eq!(questions.count(now, |_| false), 0, "its session has moved");

        let later = now + ANSWER_TIMEOUT;
        assert_eq!(questions.count(later, |_| true), 0);
        questions.asked(session, later);
        questions.answered(session);
        assert_eq!(questions.count(later, |_| true), 0, "the expired one counts no more");
    }
}
