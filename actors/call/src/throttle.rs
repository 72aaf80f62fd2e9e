//! Counts the calls of throttled principals on this node.

use std::time::Duration;

use aesp_proto::{ContainmentId, Error, ErrorCode, Timestamp};
use aesp_threat::Measure;
use dashmap::DashMap;

const MINUTE: Duration = Duration::from_secs(60);

/// When each throttle's minute began, and its calls since.
#[derive(Debug, Default)]
pub(crate) struct Throttles(DashMap<ContainmentId, (Timestamp, u32)>);

impl Throttles {
    pub(crate) fn admit(&self, throttle: &Measure, now: Timestamp) -> Result<(), Error> {
        self.0.retain(|_, (began, _)| now.since(*began) < MINUTE);
        let mut minute = self.0.entry(throttle.id).or_insert((now, 0));
        if minute.1 < throttle.calls_per_minute {
            minute.1 += 1;
            return Ok(());
        }
        let message = format!(
            "the account is throttled to {} calls a minute, in response to a threat",
            throttle.calls_per_minute
        );
        Err(Error::new(ErrorCode::RateLimitExceeded, message)
            .retry_after(minute.0.plus(MINUTE).since(now))
            .remedy(format!("wait, or have an administrator end this: aesp threat undo {}", throttle.id)))
    }
}
