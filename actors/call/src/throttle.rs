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
    pub(crate) fn admit(&self, throttle: &Measure, now: Timestamp) -> Result<(), Error> {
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
