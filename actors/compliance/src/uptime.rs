//! Tells a component that lags from one that had no node to run on. Pure.

use std::time::Duration;

use crate::{
    Fact,
    check::{CATCHING_UP, millis},
};

/// So much of a lag may be from before the node's start, and still count.
const RESTART: Duration = Duration::from_secs(60);

/// For how long the evaluating node has run.
#[derive(Clone, Copy)]
pub(crate) struct Uptime(pub(crate) Duration);

/// Returns the fact of work that is behind, and whose component may only have been stopped.
pub(crate) fn catching_up(what: &str) -> Fact {
    Fact::Unknown(format!("{what}: {CATCHING_UP}"))
}

impl Uptime {
    /// Returns whether the node has run for longer than a component may take.
    pub(crate) fn exceeds(self, allowed: Duration) -> bool {
        self.0 > allowed
    }

    /// Returns whether a wait of this length began well before the node's start.
    pub(crate) fn misses_part_of(self, wait: Duration) -> bool {
        wait > self.0 + RESTART
    }

    /// Judges work that has waited for longer than `allowed`. That is a failure once the node has run for so long.
    pub(crate) fn overdue(self, allowed: Duration, what: String) -> Fact {
        if self.exceeds(allowed) { Fact::Is(false, what) } else { catching_up(&what) }
    }

    /// Measures the part of a lag in which the node ran. The rest is unknown.
    pub(crate) fn lag(self, name: String, lag: Duration) -> Vec<Fact> {
        if !self.misses_part_of(lag) {
            return vec![Fact::Measures(name, millis(lag))];
        }
        vec![catching_up(&name), Fact::Measures(format!("{name} since the node's start"), millis(self.0))]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{check::Check, finding::Finding};

    const MINUTE: Duration = Duration::from_secs(60);

    #[test]
    fn overdue_work_fails_once_the_node_has_had_the_time() {
        let judge = |minutes: u32| Uptime(MINUTE * minutes).overdue(MINUTE * 10, "behind the log".into());
        assert_eq!(judge(11), Fact::Is(false, "behind the log".into()));
        let Fact::Unknown(line) = judge(1) else { panic!("downtime counts as lag") };
        let remedy = Check::find("behaviour-baselines").unwrap().remedy_for(&[line], 0);
        assert!(remedy.starts_with("wait"), "{remedy}");
    }

    #[test]
    fn only_the_lag_of_a_running_node_fails() {
        let check = Check::find("audit-sinks").unwrap();
        let limit = millis(MINUTE * 5);
        let status = |up: u32, lag: u32| {
            let facts = Uptime(MINUTE * up).lag("lag of soc".into(), MINUTE * lag);
            Finding::of(check, &facts, limit).status(check, limit).to_owned()
        };
        assert_eq!(status(1, 1_440), "not_assessed");
        assert_eq!(status(6, 1_440), "fail");
        assert_eq!(status(60, 6), "fail");
        assert_eq!(status(0, 1), "pass");
    }
}
