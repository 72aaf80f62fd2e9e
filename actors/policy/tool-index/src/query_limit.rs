//! Bounds the queries that one tenant's searches send to the embeddings endpoint, since each may cost the operator money.

use std::{
    sync::{Mutex, PoisonError},
    time::Duration,
};

use tokio::{
    sync::{Semaphore, SemaphorePermit},
    time::Instant,
};

const MAX_IN_FLIGHT: usize = 16;
const MAX_PER_WINDOW: usize = 50;
const WINDOW: Duration = Duration::from_secs(1);

/// A concurrency limit and a fixed-window rate limit.
pub(crate) struct QueryLimit {
    in_flight: Semaphore,
    window: Mutex<Window>,
}

struct Window {
    start: Instant,
    admitted: usize,
}

impl QueryLimit {
    pub(crate) fn new(now: Instant) -> Self {
        let window = Mutex::new(Window { start: now, admitted: 0 });
        Self { in_flight: Semaphore::new(MAX_IN_FLIGHT), window }
    }

    /// Returns a permit to hold during one request, or nothing at either limit. It never waits.
    pub(crate) fn admit(&self, now: Instant) -> Option<SemaphorePermit<'_>> {
        let permit = self.in_flight.try_acquire().ok()?;
        let mut window = self.window.lock().unwrap_or_else(PoisonError::into_inner);
        if now.duration_since(window.start) >= WINDOW {
            *window = Window { start: now, admitted: 0 };
        }
        if window.admitted >= MAX_PER_WINDOW {
            return None;
        }
        window.admitted += 1;
        Some(permit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn queries_beyond_the_rate_are_refused_until_the_next_second() {
        let now = Instant::now();
        let limit = QueryLimit::new(now);
        for at in [now, now + WINDOW] {
            for _ in 0..MAX_PER_WINDOW {
                assert!(limit.admit(at).is_some());
            }
            assert!(limit.admit(at + WINDOW / 2).is_none());
        }
    }

    #[test]
    fn unanswered_queries_keep_their_slots() {
        let now = Instant::now();
        let limit = QueryLimit::new(now);
        let mut permits = Vec::from_iter((0..MAX_IN_FLIGHT).map(|_| limit.admit(now).unwrap()));
        assert!(limit.admit(now + WINDOW).is_none());
        drop(permits.pop());
        assert!(limit.admit(now + WINDOW).is_some());
    }
}
