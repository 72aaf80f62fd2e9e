use std::{collections::VecDeque, time::Duration};

use aesp_proto::Timestamp;

/// So many may always lose something: a small team may be let go.
const LEAST: usize = 10;
/// How far back losses count: entries that vanish one by one are a mistake as well.
const WINDOW: Duration = Duration::from_secs(600);

/// Stops what would take something from many people at once because their entries, or those of their groups, are not to be seen any more: a wrong
/// filter, a lost right to read, somebody's slip. Accounts that are disabled are never kept from that. Pure.
#[derive(Debug)]
pub(crate) struct Brake {
    percent: usize,
    recent: VecDeque<(Timestamp, usize)>,
}

impl Brake {
    /// Stops beyond this part of all people; at 100 never.
    pub(crate) fn new(percent: u8) -> Self {
        Self { percent: percent.into(), recent: VecDeque::new() }
    }

    /// Returns whether so many of all `people` may lose something now, and remembers it if they do.
    pub(crate) fn lets(&mut self, losing: usize, people: usize, now: Timestamp) -> bool {
        self.recent.retain(|(at, _)| now.since(*at) < WINDOW);
        let lost: usize = self.recent.iter().map(|(_, lost)| lost).sum();
        let most = (people * self.percent / 100).max(LEAST);
        if losing == 0 || self.percent >= 100 || lost + losing <= most {
            if losing > 0 {
                self.recent.push_back((now, losing));
            }
            return true;
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_may_go_and_many_may_not() {
        let at = |seconds: u64| Timestamp(0).plus(Duration::from_secs(seconds));
        let mut brake = Brake::new(20);
        assert!(brake.lets(200, 1_000, at(0)));
        assert!(!brake.lets(1, 1_000, at(1)), "one by one is many as well");
        assert!(brake.lets(0, 1_000, at(1)));
        assert!(brake.lets(1, 1_000, at(600)));
        assert!(Brake::new(1).lets(LEAST, 20, at(0)) && !Brake::new(1).lets(LEAST + 1, 20, at(0)));
        assert!(Brake::new(100).lets(1_000, 1_000, at(0)));
    }
}
