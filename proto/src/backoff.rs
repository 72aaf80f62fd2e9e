use std::time::Duration;

use crate::Entropy;

/// A longer `Retry-After` is cut to this.
const LONGEST_ASKED: Duration = Duration::from_secs(600);

/// Exponential backoff. With jitter, each delay lies between half and all of its step, so that nodes which failed together don't
/// retry together.
#[derive(Clone, Copy, Debug)]
pub struct Backoff {
    first: Duration,
    longest: Duration,
    failures: u32,
}

impl Backoff {
    /// Starts at `first`, and doubles up to `longest`.
    #[must_use]
    pub const fn new(first: Duration, longest: Duration) -> Self {
        Self { first, longest, failures: 0 }
    }

    /// Skips the steps of so many earlier failures, for callers that count them.
    #[must_use]
    pub const fn after(self, failures: u32) -> Self {
        Self { failures, ..self }
    }

    /// Returns the next delay without jitter.
    #[must_use]
    pub fn peek(&self) -> Duration {
        self.first.saturating_mul(1 << self.failures.min(20)).min(self.longest)
    }

    /// Counts a failure, and returns the delay without jitter.
    pub fn step(&mut self) -> Duration {
        let delay = self.peek();
        self.failures = self.failures.saturating_add(1);
        delay
    }

    /// Counts a failure, and returns the delay with random jitter.
    pub fn jittered(&mut self, entropy: &Entropy) -> Duration {
        self.fail(entropy.below(1_000) as f64 / 1_000.0, None)
    }

    /// Counts a failure, and returns the delay for a `jitter` from 0 to 1, but no less than the other side `asked` for.
    pub fn fail(&mut self, jitter: f64, asked: Option<Duration>) -> Duration {
        let delay = self.step().mul_f64(0.5 + jitter.clamp(0.0, 1.0) / 2.0);
        delay.max(asked.unwrap_or_default().min(LONGEST_ASKED))
    }

    /// Starts again at the first step, after a success.
    pub fn reset(&mut self) {
        self.failures = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_longest_and_respect_what_was_asked() {
        let mut backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(60));
        let pauses: Vec<_> = (0..8).map(|_| backoff.fail(1.0, None).as_secs()).collect();
        assert_eq!(pauses, [1, 2, 4, 8, 16, 32, 60, 60]);
        assert_eq!(backoff.fail(0.0, None), Duration::from_secs(30));
        assert_eq!(backoff.fail(0.0, Some(Duration::from_secs(90))), Duration::from_secs(90));
        assert_eq!(backoff.fail(0.0, Some(Duration::MAX)), LONGEST_ASKED);
        backoff.reset();
        assert_eq!(backoff.fail(0.0, None), Duration::from_millis(500));
    }

    #[test]
    fn jitter_stays_within_each_step() {
        let entropy = Entropy::from_seed(1);
        let ms = Duration::from_millis;
        let mut backoff = Backoff::new(ms(50), ms(300));
        for step in [50, 100, 200, 300, 300] {
            assert!((ms(step / 2)..=ms(step)).contains(&backoff.jittered(&entropy)));
        }
        assert_eq!(backoff.after(u32::MAX).step(), ms(300));
        backoff.reset();
        assert_eq!(backoff.step(), ms(50));
    }
}
