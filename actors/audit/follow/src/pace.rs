//! Slows the followers down while the store is busy. Pure: no I/O and no clock.
//!
//! On a remote store their reads wait in the same queues as those of calls, views and the lease. A follower that comes later takes more
//! events in one step, so it also has less to do.

use std::time::Duration;

use crate::Options;

/// The delay up to which the store counts as idle.
const IDLE_DELAY: Duration = Duration::from_millis(5);
/// The pause between two looks is this many times the delay, up to `LONGEST_PAUSE`.
const PAUSE_FACTOR: u32 = 20;
const LONGEST_PAUSE: Duration = Duration::from_secs(1);
/// A follower always works at this many tenants, so that one slow step doesn't stop it.
const FEWEST_AT_ONCE: usize = 2;

/// How long reads of the feed wait for a busy store.
#[derive(Debug, Default)]
pub(crate) struct Pace {
    /// The fastest read so far. It is due to the store's distance, not to its load.
    fastest: Option<Duration>,
    /// A moving average of what reads take beyond the fastest.
    delay: Duration,
}

impl Pace {
    /// Notes how long a read of the feed took.
    pub(crate) fn observe(&mut self, took: Duration) {
        let fastest = self.fastest.map_or(took, |fastest| fastest.min(took));
        self.fastest = Some(fastest);
        let delay = took.saturating_sub(fastest).min(LONGEST_PAUSE / 4);
        self.delay = (self.delay * 3 + delay) / 4;
    }

    /// Returns the options that suit the store's present load.
    pub(crate) fn apply(&self, options: Options) -> Options {
        if self.delay <= IDLE_DELAY {
            return options;
        }
        let pause = (self.delay * PAUSE_FACTOR).min(LONGEST_PAUSE);
        let slowdown = usize::try_from(self.delay.as_micros() / IDLE_DELAY.as_micros()).unwrap_or(usize::MAX);
        let at_once = (options.at_once / slowdown).max(FEWEST_AT_ONCE).min(options.at_once);
        Options { look: options.look.max(pause), pause: options.pause.max(pause), at_once, ..options }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(pace: &mut Pace, reads: usize, took_ms: u64) -> (Duration, usize) {
        for _ in 0..reads {
            pace.observe(Duration::from_millis(took_ms));
        }
        let options = pace.apply(Options::default());
        (options.pause, options.at_once)
    }

    #[test]
    fn followers_give_way_to_a_busy_store_but_not_to_a_distant_one() {
        let full = (Options::default().pause, Options::default().at_once);
        let mut pace = Pace::default();
        assert_eq!(after(&mut pace, 20, 80), full);
        assert_eq!(after(&mut pace, 20, 200), (LONGEST_PAUSE, FEWEST_AT_ONCE));
        assert_eq!(after(&mut pace, 1, 60_000), (LONGEST_PAUSE, FEWEST_AT_ONCE));
        assert_eq!(after(&mut pace, 12, 80), full);
    }
}
