//! What is usual for a principal, a Runtime or a role, learned from hours without a finding.

use serde::{Deserialize, Serialize};

use super::{
    hour::{Answers, Counts, Hour, Measure, Seen},
    sketch::touch,
};

/// Of each set of a principal's or Runtime's profile.
pub(super) const OWN_MEMBERS: usize = 256;
/// Of each set of a role's profile.
pub(super) const ROLE_MEMBERS: usize = 1_024;
const LEARNING_HOURS: i64 = 7 * 24;
const LEARNING_ACTIVE_DAYS: u64 = 5;
/// A peak loses one part in so many on each active day: half in 44.
const DECAY: u64 = 64;
/// A learned peak grows by at most this factor a day, so that a steep ramp is found although each hour is close to the last.
const GROWTH: u64 = 2;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Profile {
    first_hour: i64,
    last_day: i64,
    pub(super) active_days: u64,
    /// The highest counts of an hour before `last_day`.
    pub(super) peaks: Counts,
    last_day_peaks: Counts,
    /// The most calls in each hour of the day (UTC).
    calls_by_hour: [u64; 24],
    /// Networks that were added to the first.
    pub(super) moves: u64,
    pub(super) seen: Seen,
}

impl Profile {
    pub(super) fn has_learned(&self, hour: i64) -> bool {
        self.active_days >= LEARNING_ACTIVE_DAYS && hour - self.first_hour >= LEARNING_HOURS
    }

    /// Returns the most calls at this time of day, give or take an hour.
    pub(super) fn calls_around(&self, hour: i64) -> u64 {
        let at = |hour| self.calls_by_hour[of_day(hour)];
        at(hour - 1).max(at(hour)).max(at(hour + 1))
    }

    pub(super) fn learn(&mut self, hour: &Hour, capacity: usize) {
        let day = hour.number.div_euclid(24);
        if self.active_days == 0 {
            self.first_hour = hour.number;
        }
        if self.active_days == 0 || day > self.last_day {
            self.begin(day);
        }
        let mut counts = hour.counts;
        let has_learned = self.has_learned(hour.number);
        for measure in Measure::ALL {
            let at = measure as usize;
            let threshold = measure.threshold();
            if has_learned {
                let base = self.peaks[at].max(threshold.floor / threshold.factor);
                counts[at] = counts[at].min(base.saturating_mul(GROWTH));
            }
            self.last_day_peaks[at] = self.last_day_peaks[at].max(counts[at]);
        }
        let calls = &mut self.calls_by_hour[of_day(hour.number)];
        *calls = counts[Measure::Calls as usize].max(*calls);

        let known = &mut self.seen;
        let seen = &hour.seen;
        let networks = known.networks.len();
        known.tools.extend(&seen.tools, capacity);
        known.successions.extend(&seen.successions, capacity);
        known.destinations.extend(&seen.destinations, capacity);
        known.networks.extend(&seen.networks, capacity);
        known.journeys.extend(&seen.journeys, capacity);
        seen.answers.iter().for_each(|answers| known.add_answers(*answers, capacity));
        if networks > 0 && self.active_days > 1 {
            self.moves += (known.networks.len() - networks) as u64;
        }
    }

    fn begin(&mut self, day: i64) {
        self.last_day = day;
        self.active_days += 1;
        let largest = self.seen.answers.iter_mut().map(|answers| &mut answers.largest_bytes);
        for peak in self.peaks.iter_mut().chain(&mut self.calls_by_hour).chain(largest) {
            *peak -= *peak / DECAY;
        }
        for (peak, last) in self.peaks.iter_mut().zip(std::mem::take(&mut self.last_day_peaks)) {
            *peak = last.max(*peak);
        }
    }
}

impl Seen {
    pub(super) fn add_answers(&mut self, more: Answers, capacity: usize) {
        let none = Answers { tool: more.tool, ..Answers::default() };
        let (answers, _) = touch(&mut self.answers, capacity, |known| known.tool == more.tool, none);
        answers.count += more.count;
        answers.largest_bytes = answers.largest_bytes.max(more.largest_bytes);
    }
}

fn of_day(hour: i64) -> usize {
    hour.rem_euclid(24) as usize
}
