//! Derives a server's state and its causes from what happens to it.

use std::time::Duration;

use aesp_proto::v1::ServerState;
use tokio::time::Instant;

/// How long the failure of a call or an instance is shown.
const SHOWN_FOR: Duration = Duration::from_secs(300);

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// The server listed its tools.
    Listed,
    /// It doesn't start, or doesn't list them.
    Failed(String),
    /// It answered a call.
    Answered,
    /// A call failed for a reason that holds for all callers.
    CallsFail(String),
    /// A call or a process failed.
    Incident(String),
    /// What its include list names in vain.
    Missing(Option<String>),
    /// Which of its tools' names other servers have.
    Clash(Option<String>),
}

#[derive(Default, PartialEq, Eq)]
enum Listing {
    #[default]
    Awaited,
    Done,
    Failed(String),
}

struct Recent {
    cause: String,
    at: Instant,
}

#[derive(Default)]
pub(super) struct Health {
    listing: Listing,
    /// Many servers list their tools for anybody, and check the credentials of calls only.
    calls_fail: Option<Recent>,
    incident: Option<Recent>,
    missing: Option<String>,
    clash: Option<String>,
    pub(super) instances: u32,
}

impl Health {
    /// Applies an event, and returns whether the state or its causes may have changed.
    pub(super) fn step(&mut self, now: Instant, event: Event) -> bool {
        match event {
            Event::Listed => {
                // What failed during an outage is over with it.
                if matches!(self.listing, Listing::Failed(_)) {
                    self.calls_fail = None;
                    self.incident = None;
                }
                replace(&mut self.listing, Listing::Done)
            }
            Event::Failed(cause) => replace(&mut self.listing, Listing::Failed(cause)),
            Event::Answered => self.calls_fail.take().is_some(),
            Event::CallsFail(cause) => {
                self.calls_fail = Some(Recent { cause, at: now });
                true
            }
            Event::Incident(cause) => {
                self.incident = Some(Recent { cause, at: now });
                true
            }
            Event::Missing(cause) => replace(&mut self.missing, cause),
            Event::Clash(cause) => replace(&mut self.clash, cause),
        }
    }

    pub(super) fn lists(&self) -> bool {
        self.listing == Listing::Done
    }

    pub(super) fn state(&self, now: Instant) -> ServerState {
        match self.listing {
            Listing::Awaited => ServerState::Starting,
            Listing::Done if shown(self.calls_fail.as_ref(), now).is_none() => ServerState::Serving,
            Listing::Done | Listing::Failed(_) => ServerState::Failing,
        }
    }

    pub(super) fn causes(&self, now: Instant) -> Vec<&str> {
        if let Listing::Failed(cause) = &self.listing {
            return vec![cause];
        }
        let failure = shown(self.calls_fail.as_ref(), now).or(shown(self.incident.as_ref(), now));
        [failure, self.missing.as_deref(), self.clash.as_deref()].into_iter().flatten().collect()
    }
}

fn shown(recent: Option<&Recent>, now: Instant) -> Option<&str> {
    recent.filter(|recent| now < recent.at + SHOWN_FOR).map(|recent| recent.cause.as_str())
}

fn replace<T: PartialEq>(slot: &mut T, value: T) -> bool {
    let changed = *slot != value;
    *slot = value;
    changed
}

#[cfg(test)]
mod tests {
    use aesp_proto::Entropy;

    use super::*;

    #[test]
    fn a_server_that_refuses_only_calls_fails_until_one_succeeds() {
        let now = Instant::now();
        let mut health = Health::default();
        health.step(now, Event::Listed);
        health.step(now, Event::CallsFail("401".into()));
        health.step(now, Event::Listed);
        assert_eq!(health.state(now), ServerState::Failing);
        assert_eq!(health.state(now + SHOWN_FOR), ServerState::Serving);
        health.step(now, Event::Answered);
        assert_eq!(health.state(now), ServerState::Serving);
        assert_eq!(health.causes(now), [""; 0]);
    }

    #[test]
    fn a_failing_server_has_a_cause_and_no_change_goes_unnoticed() {
        for seed in 0..100 {
            let entropy = Entropy::from_seed(seed);
            let now = Instant::now();
            let mut health = Health::default();
            let shown = |health: &Health| format!("{:?} {:?}", health.state(now), health.causes(now));
            for _ in 0..100 {
                let cause = entropy.below(3).to_string();
                let event = match entropy.below(7) {
                    0 => Event::Listed,
                    1 => Event::Failed(cause),
                    2 => Event::Answered,
                    3 => Event::CallsFail(cause),
                    4 => Event::Incident(cause),
                    5 => Event::Missing((cause != "0").then_some(cause)),
                    _ => Event::Clash((cause != "0").then_some(cause)),
                };
                let recovers = event == Event::Listed && matches!(health.listing, Listing::Failed(_));
                let before = shown(&health);
                let changed = health.step(now, event);
                assert!(changed || before == shown(&health), "seed {seed}");
                assert!(
                    health.state(now) != ServerState::Failing || !health.causes(now).is_empty(),
                    "seed {seed}"
                );
                assert!(!recovers || health.state(now) == ServerState::Serving, "seed {seed}");
            }
        }
    }
}
