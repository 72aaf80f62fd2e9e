//! Schedules full reads of a directory whose server reports some changes but not all.

use std::time::Duration;

use tokio::time::Instant;

use crate::mirror::Sort;

/// Bounds how long a change goes unnoticed that nothing announces, such as a lost right to read an entry.
const PERIOD: Duration = Duration::from_secs(3_600);
/// After a reading, so many times its duration pass before the next: a busy directory is not read all the time.
const REST: u32 = 4;

/// When the entries of each sort are next read in full.
pub(super) struct Schedule {
    due: [(Sort, Instant); 2],
    not_before: Instant,
}

impl Schedule {
    /// Makes one by which everything is due.
    pub(super) fn new(now: Instant) -> Self {
        Self { due: [(Sort::Users, now), (Sort::Groups, now)], not_before: now }
    }

    /// Has a sort read soon.
    pub(super) fn request(&mut self, wanted: Sort, now: Instant) {
        for (_, due) in self.due.iter_mut().filter(|(sort, _)| *sort == wanted) {
            *due = now.min(*due);
        }
    }

    /// Returns the sorts to read now.
    pub(super) fn due(&self, now: Instant) -> Vec<Sort> {
        self.due.iter().filter(|(_, due)| now >= self.not_before.max(*due)).map(|(sort, _)| *sort).collect()
    }

    /// Notes a reading of these sorts.
    pub(super) fn done(&mut self, sorts: &[Sort], began: Instant, now: Instant) {
        for (_, due) in self.due.iter_mut().filter(|(sort, _)| sorts.contains(sort)) {
            *due = now + PERIOD;
        }
        self.not_before = now + (now - began) * REST;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn everything_is_read_each_period_and_on_request_but_not_without_rest() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut schedule = Schedule::new(start);
        let both = [Sort::Users, Sort::Groups];
        assert_eq!(schedule.due(start), both);
        schedule.done(&both, start, at(10));
        schedule.request(Sort::Users, at(11));
        assert_eq!((schedule.due(at(49)), schedule.due(at(50))), (vec![], vec![Sort::Users]));
        schedule.done(&[Sort::Users], at(50), at(51));
        assert_eq!((schedule.due(at(3_609)), schedule.due(at(3_610))), (vec![], vec![Sort::Groups]));
        assert_eq!(schedule.due(at(3_651)), both);
    }
}
