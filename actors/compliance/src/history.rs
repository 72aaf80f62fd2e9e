//! Results as fields of an audit event, and what a series of them says about a period. Pure.

use std::collections::BTreeMap;

use aesp_proto::v1;

use crate::check::{EXCEPTED, FAIL, GAP, NOT_APPLICABLE, NOT_ASSESSED, PASS};

/// Results are recorded daily. They count for two hours more, so that a restart is no gap.
pub(crate) const COVERS_MS: i64 = 26 * 3_600_000;
const PERIODS: usize = 100;
const CHECK: &str = "check.";
const EXCEPTION: &str = "exception.";

/// The status and limit of each check.
pub(crate) type Results = BTreeMap<String, (String, String)>;

pub(crate) fn results(checks: &[v1::ComplianceCheck]) -> Results {
    checks.iter().map(|check| (check.id.clone(), (check.status.clone(), check.limit.clone()))).collect()
}

pub(crate) fn fields(results: &Results, exceptions: &[v1::ComplianceException]) -> Vec<(String, String)> {
    let results = results
        .iter()
        .map(|(id, (status, limit))| (format!("{CHECK}{id}"), format!("{status} {limit}").trim().into()));
    let exceptions = exceptions.iter().map(|one| {
        (format!("{EXCEPTION}{}", one.check), format!("{} {} {}", one.until_ms, one.owner_id, one.reason))
    });
    results.chain(exceptions).collect()
}

/// Recorded results, and the time that they cover.
#[derive(Debug)]
pub(crate) struct Run {
    pub(crate) start_ms: i64,
    pub(crate) end_ms: i64,
    pub(crate) event: v1::AuditEvent,
}

impl Run {
    fn result(&self, check: &str) -> (&str, &str) {
        let field = self.event.metadata.get(&format!("{CHECK}{check}"));
        field.map_or((GAP, ""), |field| field.split_once(' ').unwrap_or((field, "")))
    }

    pub(crate) fn exceptions(&self) -> impl Iterator<Item = v1::ComplianceException> {
        self.event.metadata.iter().filter_map(|(name, value)| {
            let check = name.strip_prefix(EXCEPTION)?.into();
            let (until, rest) = value.split_once(' ')?;
            let (owner, reason) = rest.split_once(' ')?;
            Some(v1::ComplianceException {
                check,
                owner_id: owner.into(),
                reason: reason.into(),
                until_ms: until.parse().ok()?,
            })
        })
    }
}

/// The runs that cover some of a period, in order, and the rest of it.
#[derive(Debug, Default)]
pub(crate) struct Timeline {
    pub(crate) runs: Vec<Run>,
    pub(crate) gaps: Vec<v1::CompliancePeriod>,
}

/// Returns the worst of some statuses.
pub(crate) fn worst<'a>(statuses: impl Iterator<Item = &'a str>) -> &'static str {
    const ORDER: [&str; 6] = [FAIL, GAP, NOT_ASSESSED, EXCEPTED, PASS, NOT_APPLICABLE];
    let rank = statuses.map(|status| ORDER.iter().position(|one| *one == status).unwrap_or(1)).min();
    ORDER[rank.unwrap_or(1)]
}

impl Timeline {
    /// `events` are in the order of the log. One whose fields retention has erased covers nothing.
    pub(crate) fn of(events: Vec<v1::AuditEvent>, start_ms: i64, end_ms: i64) -> Self {
        let mut timeline = Self::default();
        let mut covered = start_ms;
        let mut events = events.into_iter().peekable();
        while let Some(event) = events.next() {
            let next = events.peek().map_or(end_ms, |next| next.timestamp_ms.min(end_ms));
            let run = Run {
                start_ms: event.timestamp_ms.max(covered),
                end_ms: next.min(event.timestamp_ms + COVERS_MS),
                event,
            };
            // Results that the next replace at once, also by another node's clock, count all the same.
            let is_inside = run.start_ms < run.end_ms || (start_ms..end_ms).contains(&run.event.timestamp_ms);
            if is_inside && run.event.metadata.keys().any(|name| name.starts_with(CHECK)) {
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

    pub(crate) fn history(&self, id: &str, title: &str) -> v1::ComplianceHistory {
        let mut periods = Vec::<v1::CompliancePeriod>::new();
        for run in &self.runs {
            let (status, limit) = run.result(id);
            match periods.last_mut().filter(|last| last.status == status && last.limit == limit) {
                Some(last) => last.end_ms = run.end_ms,
                None => periods.push(v1::CompliancePeriod {
                    status: status.into(),
                    start_ms: run.start_ms,
                    end_ms: run.end_ms,
                    limit: limit.into(),
                    event_id: run.event.event_id.clone(),
                }),
            }
        }
        let status = worst(periods.iter().chain(&self.gaps).map(|period| period.status.as_str())).into();
        let further_periods = periods.len().saturating_sub(PERIODS).try_into().unwrap_or(u32::MAX);
        periods.truncate(PERIODS);
        v1::ComplianceHistory { id: id.into(), title: title.into(), status, periods, further_periods }
    }
}
