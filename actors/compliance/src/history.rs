//! What a series of recorded results and lapses says about a period. Pure.

use std::{collections::HashMap, ops::Range};

use aesp_identity::Snapshot;
use aesp_proto::{TenantId, v1};

use crate::{
    check::{Check, EXCEPTED, FAIL, GAP, PASS, Present},
    entries::{self, Evidence},
    finding::{Finding, is_worse, worst},
    render::time,
};

/// Results are recorded daily. They count for two hours more, so that a restart is no gap.
pub(crate) const COVERS_MS: i64 = 26 * 3_600_000;
const PERIODS: usize = 100;
/// How many states a period shows besides its first.
const LAST_STATES: usize = 3;
/// How many lapses of one check, with one outcome, are kept apart.
const LAPSES: usize = 200;

/// The results that bear on a period and their evidence, each kind in the order of the log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Logged {
    pub(crate) results: Vec<v1::AuditEvent>,
    pub(crate) evidence: Vec<v1::AuditEvent>,
}

/// Recorded results, and the time that they cover.
#[derive(Debug)]
pub(crate) struct Run {
    pub(crate) start_ms: i64,
    pub(crate) end_ms: i64,
    pub(crate) event: v1::AuditEvent,
    pub(crate) evidence: Evidence,
}

/// The part of a lapse that lies in the period.
#[derive(Debug)]
pub(crate) struct Stretch {
    pub(crate) check: &'static Check,
    pub(crate) event: v1::AuditEvent,
    start_ms: i64,
    end_ms: i64,
    finding: Finding,
}

/// The runs that cover some of a period, in order, the rest of it, and its lapses.
#[derive(Debug, Default)]
pub(crate) struct Timeline {
    pub(crate) runs: Vec<Run>,
    pub(crate) gaps: Vec<v1::CompliancePeriod>,
    pub(crate) lapses: Vec<Stretch>,
    pub(crate) period: Range<i64>,
    /// The first results after the period, which may show how the last run ended.
    pub(crate) following: Option<Run>,
    /// The places in `lapses` of those that every limit judges alike.
    alike: HashMap<String, Vec<usize>>,
}

impl Timeline {
    /// Results whose fields retention has erased cover nothing.
    pub(crate) fn of(logged: Logged, start_ms: i64, end_ms: i64) -> Self {
        let mut timeline = Self { period: start_ms..end_ms, ..Self::default() };
        let mut evidence = entries::evidence(logged.evidence);
        let mut covered = start_ms;
        let mut events = logged.results.into_iter().peekable();
        while let Some(event) = events.next() {
            let next = events.peek().map_or(end_ms, |next| next.timestamp_ms.min(end_ms));
            let run = Run {
                start_ms: event.timestamp_ms.max(covered),
                end_ms: next.min(event.timestamp_ms + COVERS_MS),
                evidence: evidence.remove(&event.event_id).unwrap_or_default(),
                event,
            };
            if run.event.timestamp_ms >= end_ms {
                timeline.following.get_or_insert(run);
                continue;
            }
            // Results that the next replace at once, also by another node's clock, count all the same.
            let is_inside = run.start_ms < run.end_ms || (start_ms..end_ms).contains(&run.event.timestamp_ms);
            if is_inside && entries::has_results(&run.event) {
                timeline.gap(covered, run.start_ms);
                covered = run.end_ms.max(run.start_ms);
                timeline.runs.push(Run { end_ms: covered, ..run });
            }
        }
        timeline.gap(covered, end_ms);
        timeline
    }

    fn gap(&mut self, start_ms: i64, end_ms: i64) {
        let gap = v1::CompliancePeriod { status: GAP.into(), start_ms, end_ms, ..Default::default() };
        self.gaps.extend((start_ms < end_ms).then_some(gap));
    }

    /// Adds a lapse. Beyond the first ones of its kind it lengthens the last, so a control that keeps failing takes bounded room.
    pub(crate) fn add_lapse(&mut self, event: v1::AuditEvent) {
        let Range { start: start_ms, end: end_ms } = self.period;
        let at = event.timestamp_ms;
        let Some(lapse) = entries::lapse(&event) else {
            // An erased lapse could have been of any check.
            if !self.gaps.iter().any(|gap| (gap.start_ms..gap.end_ms).contains(&at)) {
                self.gap(at.max(start_ms), (at + 1).min(end_ms));
            }
            return;
        };
        let until = lapse.until.map_or(at, |until| until.0 + 1).max(lapse.from.0 + 1);
        let stretch = Stretch {
            check: lapse.check,
            start_ms: lapse.from.0.max(start_ms),
            end_ms: until.min(end_ms),
            finding: lapse.finding,
            event,
        };
        if stretch.start_ms >= stretch.end_ms {
            return;
        }
        let kind = format!("{} {}", stretch.check.id, stretch.finding.without_notes().to_field());
        let places = self.alike.entry(kind).or_default();
        if let Some(last) = places.get(LAPSES - 1) {
            let last = &mut self.lapses[*last];
            last.start_ms = last.start_ms.min(stretch.start_ms);
            last.end_ms = last.end_ms.max(stretch.end_ms);
        } else {
            places.push(self.lapses.len());
            self.lapses.push(stretch);
        }
    }

    /// Judges a check over the period, by the limit that a framework states for it.
    pub(crate) fn history(
        &self,
        tenant: TenantId,
        check: &Check,
        stated: Option<u64>,
        identity: &Snapshot,
    ) -> v1::ComplianceHistory {
        let judged = |finding: &Finding, event: &v1::AuditEvent| {
            let limit = finding.limit_for(check, stated);
            v1::CompliancePeriod {
                status: finding.status(check, limit).into(),
                limit: check.show(limit),
                event_id: event.event_id.clone(),
                evidence: finding.evidence(check, limit, identity),
                ..Default::default()
            }
        };
        let mut periods = Vec::new();
        let of_run = |run: &Run| v1::CompliancePeriod {
            start_ms: run.start_ms,
            end_ms: run.end_ms,
            ..judged(&entries::finding(check, &run.event, &run.evidence), &run.event)
        };
        for (index, run) in self.runs.iter().enumerate() {
            let mut period = of_run(run);
            let Some(next) = self.runs.get(index + 1).or(self.following.as_ref()) else {
                append(&mut periods, period);
                continue;
            };
            // An exception counts from its own start, and not from the evaluation that finds it.
            let excepted_from = entries::excepted_from_ms(check, &next.evidence);
            if period.status == FAIL
                && let Some(from) = excepted_from.filter(|from| *from < run.end_ms)
            {
                let start_ms = from.max(run.start_ms);
                if run.start_ms < start_ms {
                    append(&mut periods, v1::CompliancePeriod { end_ms: start_ms, ..period.clone() });
                }
                period = v1::CompliancePeriod { status: EXCEPTED.into(), start_ms, ..period };
            }
            if index == 0 {
                let note = self.unseen_recovery(run, &period.status, &of_run(next).status, next);
                period.evidence.extend(note);
            }
            append(&mut periods, period);
        }
        for lapse in self.lapses.iter().filter(|lapse| lapse.check.id == check.id) {
            let period = judged(&lapse.finding, &lapse.event);
            let period = v1::CompliancePeriod { start_ms: lapse.start_ms, end_ms: lapse.end_ms, ..period };
            if !is_worse(EXCEPTED, &period.status) {
                overlay(&mut periods, &period);
                if check.platform && period.status == FAIL {
                    cite_recovery(&mut periods, period.end_ms);
                }
            }
        }
        let mut states = Vec::new();
        for period in periods {
            append(&mut states, period);
        }
        let merged = states.chunk_by(is_continued_by).filter_map(merge).collect();
        let history = self.summarise(check, stated, merged);
        let remedy = remedy(tenant, check, &history, states.last());
        v1::ComplianceHistory { remedy, ..history }
    }

    /// Says so if a status was last found before the period, and the next evaluation found a better one. It may have ended in between.
    fn unseen_recovery(&self, run: &Run, status: &str, later_status: &str, later: &Run) -> Option<String> {
        // An evaluation begins a moment before its results are recorded.
        let previous_ms = entries::previous_ms(&later.evidence)?.max(run.event.timestamp_ms);
        let has_recovered = !is_worse(EXCEPTED, status) && is_worse(EXCEPTED, later_status);
        (has_recovered && previous_ms < self.period.start).then(|| {
            let last = time(previous_ms);
            let next = time(later.event.timestamp_ms);
            format!("last found at {last}, before the period; it ended at an unknown time before {next}, when the result was {later_status}")
        })
    }

    fn summarise(
        &self,
        check: &Check,
        stated: Option<u64>,
        mut periods: Vec<v1::CompliancePeriod>,
    ) -> v1::ComplianceHistory {
        let status = worst(periods.iter().chain(&self.gaps).map(|period| period.status.as_str()));
        let evidence = match periods.iter().rfind(|period| period.status == status) {
            Some(period) => period.evidence.clone(),
            None => vec!["no results were recorded for some of the period".into()],
        };
        let limit = match periods.last() {
            Some(last) => last.limit.clone(),
            None => check.show(stated.unwrap_or_else(|| check.default_value())),
        };
        let further_periods = periods.len().saturating_sub(PERIODS).try_into().unwrap_or(u32::MAX);
        periods.truncate(PERIODS);
        v1::ComplianceHistory {
            id: check.id.clone(),
            title: check.title.clone(),
            status: status.into(),
            periods,
            further_periods,
            evidence,
            limit,
            remedy: String::new(),
        }
    }
}

/// Returns the remedy of a history. That of a failure depends on the `last` state.
fn remedy(
    tenant: TenantId,
    check: &Check,
    history: &v1::ComplianceHistory,
    last: Option<&v1::CompliancePeriod>,
) -> String {
    let limit = check.read(&history.limit).unwrap_or_default();
    match last {
        Some(last) if history.status == FAIL && last.status != GAP => {
            let present = Present { status: &last.status, evidence: &last.evidence };
            check.remedy_of_failure(tenant, &history.evidence, present, limit)
        }
        _ => check.remedy_in(tenant, &history.evidence, limit),
    }
}

/// Returns whether the next period has the same result, with no gap between them.
fn is_continued_by(one: &v1::CompliancePeriod, next: &v1::CompliancePeriod) -> bool {
    one.status == next.status && one.limit == next.limit && next.start_ms <= one.end_ms
}

/// Makes one period of states with the same result. If there are several, each line of evidence says when it held.
fn merge(states: &[v1::CompliancePeriod]) -> Option<v1::CompliancePeriod> {
    let (first, later) = states.split_first()?;
    let Some(last) = later.last() else { return Some(first.clone()) };
    let skipped = later.len().saturating_sub(LAST_STATES);
    let mut evidence = dated(first);
    if skipped > 0 {
        evidence.push(format!("and {skipped} more until {}", time(later[skipped].start_ms)));
    }
    evidence.extend(later[skipped..].iter().flat_map(dated));
    Some(v1::CompliancePeriod { end_ms: last.end_ms, evidence, ..first.clone() })
}

fn dated(state: &v1::CompliancePeriod) -> Vec<String> {
    let start = time(state.start_ms);
    let end = time(state.end_ms);
    state.evidence.iter().map(|line| format!("{line} (from {start} to {end})")).collect()
}

/// Adds a period, or lengthens the last if it continues that with the same evidence.
fn append(periods: &mut Vec<v1::CompliancePeriod>, period: v1::CompliancePeriod) {
    match periods.last_mut() {
        Some(last) if is_continued_by(last, &period) && last.evidence == period.evidence => {
            last.end_ms = period.end_ms
        }
        _ => periods.push(period),
    }
}

/// Gives the pass that resumes after an outage the evidence of the next results, because its own is from before the outage.
fn cite_recovery(periods: &mut [v1::CompliancePeriod], recovered_ms: i64) {
    let index = periods.partition_point(|period| period.start_ms < recovered_ms);
    let (earlier, later) = periods.split_at_mut(index);
    let [resumed, next, ..] = later else { return };
    let is_stale = earlier.iter().any(|period| period.event_id == resumed.event_id);
    if is_stale && resumed.status == PASS && is_continued_by(resumed, next) {
        resumed.evidence.clone_from(&next.evidence);
        resumed.event_id.clone_from(&next.event_id);
    }
}

/// Puts a lapse in the place of the better results of its time.
fn overlay(periods: &mut Vec<v1::CompliancePeriod>, lapse: &v1::CompliancePeriod) {
    let first = periods.partition_point(|period| period.end_ms <= lapse.start_ms);
    let end = periods.partition_point(|period| period.start_ms < lapse.end_ms).max(first);
    let mut parts = Vec::new();
    for period in &periods[first..end] {
        if !is_worse(&lapse.status, &period.status) {
            parts.push(period.clone());
            continue;
        }
        let start_ms = period.start_ms.max(lapse.start_ms);
        let end_ms = period.end_ms.min(lapse.end_ms);
        if period.start_ms < start_ms {
            parts.push(v1::CompliancePeriod { end_ms: start_ms, ..period.clone() });
        }
        parts.push(v1::CompliancePeriod { start_ms, end_ms, ..lapse.clone() });
        if end_ms < period.end_ms {
            parts.push(v1::CompliancePeriod { start_ms: end_ms, ..period.clone() });
        }
    }
    if parts.is_empty() {
        parts.push(lapse.clone());
    }
    periods.splice(first..end, parts);
}
