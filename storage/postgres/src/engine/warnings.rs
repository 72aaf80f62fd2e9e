//! Limits the log to one warning a minute for each cause. A connection limit refuses new sessions many times a second while others work.

use std::{collections::HashMap, time::Duration};

use tokio::time::Instant;

const REPEAT_AFTER: Duration = Duration::from_secs(60);

/// When each cause was last logged.
#[derive(Default)]
pub(super) struct Warnings(HashMap<String, Instant>);

impl Warnings {
    /// Returns whether a cause is to be logged now.
    pub(super) fn is_due(&mut self, cause: &str, now: Instant) -> bool {
        self.0.retain(|_, logged| now < *logged + REPEAT_AFTER);
        let is_due = !self.0.contains_key(cause);
        if is_due {
            self.0.insert(cause.to_owned(), now);
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn causes_that_alternate_are_each_logged_once_a_minute() {
        let mut warnings = Warnings::default();
        let start = Instant::now();
        let mut logged = Vec::new();
        for second in 0..90 {
            let cause = if second % 2 == 0 { "too many connections" } else { "refused" };
            if warnings.is_due(cause, start + Duration::from_secs(second)) {
                logged.push(second);
            }
        }
        assert_eq!(logged, [0, 1, 60, 61]);
    }
}
