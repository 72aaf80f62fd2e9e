//! What grew older than a limit between two evaluations, even if it was then renewed. Pure.

use std::time::Duration;

use aesp_proto::Timestamp;

use super::{Interval, Lapse};
use crate::{Fact, check::millis, finding::Measure};

pub(super) fn lapses(interval: &Interval<'_>) -> Vec<Lapse> {
    let mut lapses = Vec::new();
    if !interval.check.ages {
        return lapses;
    }
    for limit in interval.scope.limits(interval.check, interval.before) {
        for measure in &interval.before.measures {
            let Some(left) = limit.checked_sub(measure.value) else { continue };
            let crossed = interval.since.plus(Duration::from_millis(left.saturating_add(1)));
            if crossed <= interval.now {
                lapses.extend(after_crossing(interval, measure, crossed));
            }
        }
    }
    lapses
}

/// Returns what became of something that would have exceeded a limit at `crossed`, unless it was renewed in time.
fn after_crossing(interval: &Interval<'_>, before: &Measure, crossed: Timestamp) -> Option<Lapse> {
    let age_at = |time: Timestamp| before.value.saturating_add(millis(time.since(interval.since)));
    let aged = |time: Timestamp| [Fact::Measures(before.name.clone(), age_at(time))];
    if let Some(after) = interval.after.measures.iter().find(|after| after.name == before.name) {
        if after.value >= age_at(interval.now) {
            return Some(interval.lapse(crossed, None, &aged(interval.now)));
        }
        let renewed = Timestamp(interval.now.0.saturating_sub_unsigned(after.value));
        if renewed >= crossed {
            return Some(interval.lapse(crossed, Some(renewed), &aged(renewed)));
        }
        if renewed >= interval.since {
            return None;
        }
    }
    let unknown = Fact::Unknown(format!("{}: ended shortly before or after its limit", before.name));
    Some(interval.lapse(crossed, Some(interval.now), &[unknown]))
}
