//! Counts the calls of throttled principals on this node.

use std::time::Duration;

use aesp_proto::{ContainmentId, Error, ErrorCode, Timestamp};
use aesp_threat::Measure;
use dashmap::DashMap;

const MINUTE: Duration = Duration::from_secs(60);

/// The calls since a minute began.
#[derive(Debug)]
struct Minute {
    began: Timestamp,
    calls: u32,
}

/// Each throttle's current minute.
#[derive(Debug, Default)]
pub(crate) struct Throttles(DashMap<ContainmentId, Minute>);

impl Throttles {
    /// Counts a call against each throttle, or against none if one refuses it.
    pub(crate) fn admit(&self, throttles: &[&Measure], now: Timestamp) -> Result<(), Error> {
        for (position, throttle) in throttles.iter().enumerate() {
            if let Err(refusal) = self.count(throttle, now) {
                self.refund(&throttles[..position]);
                return Err(refusal);
            }
        }
        Ok(())
    }

    fn refund(&self, throttles: &[&Measure]) {
        for throttle in throttles {
            if let Some(mut minute) = self.0.get_mut(&throttle.id) {
                minute.calls = minute.calls.saturating_sub(1);
            }
        }
    }

    fn count(&self, throttle: &Measure, now: Timestamp) -> Result<(), Error> {
        self.0.retain(|_, minute| now.since(minute.began) < MINUTE);
        let mut minute = self.0.entry(throttle.id).or_insert(Minute { began: now, calls: 0 });
        if minute.calls < throttle.calls_per_minute {
            minute.calls += 1;
            return Ok(());
        }
        let message = format!(
            "the account is throttled to {} calls a minute, in response to a threat",
            throttle.calls_per_minute
        );
        Err(Error::new(ErrorCode::RateLimitExceeded, message)
            .retry_after(minute.began.plus(MINUTE).since(now))
            .remedy(format!("wait, or have an administrator end this: aesp threat undo {}", throttle.id)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_counts_against_each_throttle_unless_one_refuses_it() {
        let now = Timestamp(0);
        let throttle = |id, calls_per_minute| Measure {
            id: ContainmentId::from_bytes([id; 16]),
            action: aesp_threat::Action::Throttle,
            target: String::new(),
            at: now,
            until: None,
            incident: None,
            by: String::new(),
            calls_per_minute,
        };
        let agent = throttle(1, 2);
        let person = throttle(2, 1);
        let throttles = Throttles::default();
        assert!(throttles.admit(&[&agent, &person], now).is_ok());
        assert!(throttles.admit(&[&agent, &person], now).is_err());
        assert!(throttles.admit(&[&agent], now).is_ok());
        assert!(throttles.admit(&[&agent], now).is_err());
    }
}
