use std::time::Duration;

use aesp_outbound::Failure;
use aesp_proto::{Backoff, Entropy, Timestamp};

/// The pause after a first failed attempt, and the longest.
const FIRST: Duration = Duration::from_secs(1);
const LONGEST: Duration = Duration::from_secs(600);
/// A certificate is near its end when a sixth of its life is left, or this if that is shorter.
const NEAR: Duration = Duration::from_secs(30 * 86_400);

/// When a certificate is renewed. Pure: the time and the jitter are given.
///
/// That is after two thirds of its life, and up to a twelfth earlier, so that nodes that began together do not come together. After a
/// failure it is tried again in pauses that grow, and never in longer ones than an eighth of what is left.
#[derive(Clone, Debug)]
pub struct Renewal {
    from: Timestamp,
    until: Timestamp,
    next: Timestamp,
    backoff: Backoff,
    trouble: Option<Trouble>,
}

/// Why a certificate is not renewed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trouble {
    /// What was seen last.
    pub why: String,
    /// Attempts that failed in a row.
    pub failures: u32,
    /// Since when.
    pub since: Timestamp,
}

/// How a certificate stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CertificateState {
    /// Its end is far.
    Good,
    /// It ends soon, and should have been renewed.
    Ending,
    /// It has ended.
    Ended,
}

impl CertificateState {
    /// Returns the status of a certificate with this validity period.
    #[must_use]
    pub fn of(from: Timestamp, until: Timestamp, now: Timestamp) -> Self {
        if until <= now {
            return Self::Ended;
        }
        if until.since(now) < NEAR.min(until.since(from) / 6) { Self::Ending } else { Self::Good }
    }

    /// Returns its name in reports.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Good => "good",
            Self::Ending => "ending",
            Self::Ended => "ended",
        }
    }
}

/// Returns a number from 0 up to 1, so that certificates of one time are not renewed at one time.
pub fn jitter(entropy: &Entropy) -> f64 {
    f64::from(u32::try_from(entropy.below(1 << 20)).unwrap_or_default()) / f64::from(1 << 20)
}

impl Renewal {
    /// Plans for a certificate that was got at `from` and ends at `until`. `jitter` is from 0 up to 1.
    #[must_use]
    pub fn new(from: Timestamp, until: Timestamp, jitter: f64) -> Self {
        let life = until.since(from);
        let early = (life / 12).mul_f64(jitter.clamp(0.0, 1.0));
        let next = from.plus((life * 2 / 3).saturating_sub(early));
        Self { from, until, next, backoff: Backoff::new(FIRST, LONGEST), trouble: None }
    }

    /// Has it renewed at once, unless the last attempt failed: then its pause holds.
    pub fn hasten(&mut self, now: Timestamp) {
        if self.trouble.is_none() {
            self.next = self.next.min(now);
        }
    }

    /// Returns whether it is time.
    #[must_use]
    pub fn is_due(&self, now: Timestamp) -> bool {
        self.next <= now
    }

    /// Returns since when the certificate is counted.
    #[must_use]
    pub fn from(&self) -> Timestamp {
        self.from
    }

    /// Returns when it is tried next.
    #[must_use]
    pub fn next(&self) -> Timestamp {
        self.next
    }

    /// Notes that an attempt failed; returns whether it is the first of a row.
    pub fn failed(&mut self, now: Timestamp, failure: &Failure, jitter: f64) -> bool {
        let pause = self.backoff.fail(jitter, failure.retry_after);
        let left = self.until.since(now) / 8;
        // With nothing left it is tried in the pauses alone.
        let pause = if left.is_zero() { pause } else { pause.min(left.max(FIRST)) };
        self.next = now.plus(pause);
        let (failures, since) =
            self.trouble.as_ref().map_or((0, now), |trouble| (trouble.failures, trouble.since));
        self.trouble = Some(Trouble { why: failure.to_string(), failures: failures + 1, since });
        failures == 0
    }

    /// Returns why it is not renewed, while attempts fail.
    #[must_use]
    pub fn trouble(&self) -> Option<&Trouble> {
        self.trouble.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use aesp_outbound::Cause;
    use proptest::prelude::*;

    use super::*;

    const START: Timestamp = Timestamp(1_800_000_000_000);
    const DAY: Duration = Duration::from_secs(86_400);

    fn unavailable() -> Failure {
        Failure::new(Cause::Unreachable, "connection refused")
    }

    #[test]
    fn a_certificate_is_renewed_after_two_thirds_of_its_life() {
        let renewal = Renewal::new(START, START.plus(DAY * 30), 0.0);
        assert!(!renewal.is_due(START.plus(DAY * 20 - Duration::from_secs(1))));
        assert!(renewal.is_due(START.plus(DAY * 20)));
        assert!(
            Renewal::new(START, START.plus(DAY * 24), 1.0).is_due(START.plus(DAY * 14)),
            "or a twelfth earlier"
        );
    }

    #[test]
    fn a_certificate_is_near_its_end_when_a_sixth_of_its_life_is_left() {
        let stands = |life: u32, after: u32| {
            CertificateState::of(START, START.plus(DAY * life), START.plus(DAY * after))
        };
        assert_eq!(
            [25, 26, 30].map(|day| stands(30, day)),
            [CertificateState::Good, CertificateState::Ending, CertificateState::Ended]
        );
        assert_eq!(stands(3_650, 3_600), CertificateState::Good, "of ten years a month is enough");
        assert_eq!(stands(3_650, 3_625), CertificateState::Ending);
    }

    #[test]
    fn who_asks_for_a_new_one_gets_it_at_once_but_not_around_the_pauses() {
        let mut renewal = Renewal::new(START, START.plus(DAY * 30), 0.0);
        renewal.hasten(START.plus(DAY));
        assert!(renewal.is_due(START.plus(DAY)));
        assert!(renewal.failed(START.plus(DAY), &unavailable(), 1.0));
        renewal.hasten(START.plus(DAY));
        assert!(!renewal.is_due(START.plus(DAY)));
        assert!(!renewal.failed(START.plus(DAY * 2), &unavailable(), 1.0), "reported once");
        let trouble = renewal.trouble().unwrap();
        assert_eq!((trouble.failures, trouble.since), (2, START.plus(DAY)));
    }

    proptest! {
        /// However short the life: there are several attempts before the end, and none without a pause.
        #[test]
        fn failures_leave_time_for_more_attempts(seconds in 10_u64..40_000_000, jitter in 0.0..1.0_f64) {
            let until = START.plus(Duration::from_secs(seconds));
            let mut renewal = Renewal::new(START, until, jitter);
            let mut attempts = 0;
            while renewal.next() < until && attempts < 10_000 {
                let now = renewal.next();
                prop_assert!(now > START);
                renewal.failed(now, &unavailable(), jitter);
                prop_assert!(renewal.next().since(now) >= FIRST / 2);
                attempts += 1;
            }
            prop_assert!(attempts >= 3, "{attempts} attempts in {seconds} s");
        }
    }
}
