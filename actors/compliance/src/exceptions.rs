//! When exceptions really ended: what an evaluation records of that, and what a report lists. Pure.

use std::{collections::BTreeMap, ops::Range};

use aesp_identity::Snapshot;
use aesp_proto::{Timestamp, v1};

use crate::{
    Settings,
    check::{CHECKS, Check},
    entries::{self, Field},
    evaluation::Evaluation,
    finding::named,
    history::{Run, Timeline},
    lapse::Lapse,
    render::time,
};

/// The fields of evidence with the planned and the real end of an exception that the results before had.
const SHORTENED: &str = "shortened_exception.";
/// The fields of evidence with the start, end, owner and reason of an exception that has ended since the evaluation before.
const ENDED: &str = "ended_exception.";
/// The field of evidence that tells results with those fields from older ones, whose reports must not change.
pub(crate) const HAS_ENDS: &str = "has_exception_ends";

/// Returns the fields for the exceptions that ended between two evaluations. `planned` has the ends that the first of them knew.
pub(crate) fn end_fields(
    planned: &BTreeMap<String, Timestamp>,
    settings: &Settings,
    between: &Range<Timestamp>,
) -> Vec<Field> {
    let mut fields = Vec::new();
    for check in CHECKS.iter() {
        let Some(last) = settings.exception_period(check) else { continue };
        if let Some(planned) = planned.get(&check.id)
            && let Some(end) = early_end(*planned, &last, between)
        {
            fields.push((format!("{SHORTENED}{}", check.id), format!("{} {}", planned.0, end.0)));
        }
        if between.start < last.end
            && last.end <= between.end
            && let Some(ended) = settings.last_exception(check)
        {
            let value = format!("{} {} {} {}", last.start.0, ended.until_ms, ended.owner_id, ended.reason);
            fields.push((format!("{ENDED}{}", check.id), value));
        }
    }
    fields
}

/// Returns the ends of the exceptions to the checks whose results a tenant copies from the platform.
pub(crate) fn of_platform(evaluation: &Evaluation) -> BTreeMap<String, Timestamp> {
    let Some(platform) = &evaluation.platform else { return BTreeMap::new() };
    let mut ends = platform.exceptions.clone();
    ends.retain(|id, until| evaluation.at < *until && Check::find(id).is_ok_and(|check| check.platform));
    ends
}

/// Returns the end, owner and reason of a platform's exception as a tenant records it. The real owner and reason stay in the platform.
pub(crate) fn platform_value(until: Timestamp) -> String {
    format!("{} platform accepted by the platform's operators", until.0)
}

/// Returns the fields for the platform's exceptions that ended since a tenant's last evaluation, which knew the `planned` ends.
/// They count until this evaluation, as the results that the tenant copied do.
pub(crate) fn platform_end_fields(
    planned: &BTreeMap<String, Timestamp>,
    lapses: &[Lapse],
    evaluation: &Evaluation,
) -> Vec<Field> {
    let now = evaluation.at;
    let running = of_platform(evaluation);
    let mut fields = Vec::new();
    for check in CHECKS.iter().filter(|check| evaluation.copies(check)) {
        let id = &check.id;
        if let Some(planned) = planned.get(id) {
            if now < *planned && running.get(id) != Some(planned) {
                fields.push((format!("{SHORTENED}{id}"), format!("{} {}", planned.0, now.0)));
            }
        } else if !running.contains_key(id)
            && let Some(lapse) = lapses.iter().find(|lapse| lapse.check.id == *id && lapse.finding.excepted)
        {
            fields.push((format!("{ENDED}{id}"), format!("{} {}", lapse.from.0, platform_value(now))));
        }
    }
    fields
}

/// Returns when an exception ended, if that was before its planned end. If another took its place, this is the latest possible time.
fn early_end(planned: Timestamp, last: &Range<Timestamp>, between: &Range<Timestamp>) -> Option<Timestamp> {
    let end = if last.start > between.start {
        last.start
    } else if last.end == planned {
        planned
    } else {
        last.end.min(between.end)
    };
    (end < planned).then_some(end)
}

/// Returns the exceptions of a period, by check and end.
pub(crate) fn listed(timeline: &Timeline) -> Vec<v1::ComplianceException> {
    let period = &timeline.period;
    let mut open = BTreeMap::<(String, i64), v1::ComplianceException>::new();
    let mut all = Vec::new();
    for run in timeline.runs.iter().chain(&timeline.following) {
        for (check, value) in fields(run, SHORTENED) {
            if let Some((planned_ms, until_ms)) = read_shortened(value)
                && let Some(one) = open.remove(&(check.to_owned(), planned_ms))
                && until_ms > period.start
            {
                all.push(v1::ComplianceException { until_ms, ..one });
            }
        }
        if run.event.timestamp_ms < period.end {
            for one in entries::exceptions(&run.event, &run.evidence) {
                open.insert((one.check.clone(), one.until_ms), one);
            }
        }
        all.extend(fields(run, ENDED).filter_map(|(check, value)| read_ended(check, value, period)));
    }
    all.extend(open.into_values());
    all.sort_by_key(|one| (one.check.clone(), one.until_ms, one.owner_id.clone(), one.reason.clone()));
    all.dedup();
    all
}

/// Adds each exception to the evidence of its check, which the table, CSV and OSCAL show.
pub(crate) fn cite(report: &mut v1::ComplianceReport, timeline: &Timeline, identity: &Snapshot) {
    if !timeline.runs.iter().any(|run| run.evidence.contains_key(HAS_ENDS)) {
        return;
    }
    for check in &mut report.checks {
        for one in report.exceptions.iter().filter(|one| one.check == check.id) {
            let until = time(one.until_ms);
            let owner = named(&one.owner_id, identity);
            let reason = Vec::from_iter(one.reason.split_whitespace()).join(" ");
            check.evidence.push(format!("exception until {until}, owned by {owner}: {reason}"));
        }
    }
}

/// Returns the check and the value of each field with this prefix.
fn fields<'a>(run: &'a Run, prefix: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
    run.evidence.iter().filter_map(move |(name, value)| Some((name.strip_prefix(prefix)?, value.as_str())))
}

fn read_shortened(value: &str) -> Option<(i64, i64)> {
    let (planned, real) = value.split_once(' ')?;
    Some((planned.parse().ok()?, real.parse().ok()?))
}

/// Reads an ended exception, if some of it lies in the period.
fn read_ended(check: &str, value: &str, period: &Range<i64>) -> Option<v1::ComplianceException> {
    let (from, rest) = value.split_once(' ')?;
    let from_ms: i64 = from.parse().ok()?;
    let exception = entries::exception(check, rest)?;
    (from_ms < period.end && exception.until_ms > period.start).then_some(exception)
}
