//! Computes a tool's quality statistics from the audit events of its calls. Does no I/O.

use std::collections::{BTreeMap, BTreeSet};

use aesp_audit::fields::RUN_MS;
use aesp_proto::{
    ErrorCode,
    v1::{AuditEvent, Outcome, ToolAvailability, ToolVersionUsage},
};

const HOUR_MS: i64 = 3_600_000;
/// How calls end that no Runtime answered.
const UNANSWERED: [ErrorCode; 4] = [
    ErrorCode::ResourceUnavailable,
    ErrorCode::TransportError,
    ErrorCode::DeadlineExceeded,
    ErrorCode::OutcomeUnknown,
];

/// The last calls of one tool.
#[derive(Default)]
pub(super) struct Quality {
    versions: BTreeMap<String, Sample>,
    hours: BTreeMap<i64, ToolAvailability>,
}

/// Those of one version.
#[derive(Default)]
struct Sample {
    callers: BTreeSet<String>,
    took_ms: Vec<u64>,
    calls: u32,
    failed: u32,
    off_schema: u32,
    unanswered: u32,
    time_to_approve_ms: Option<u64>,
}

impl Quality {
    pub(super) fn add(&mut self, version: &str, event: &AuditEvent) {
        let code = event.reason.split_once(':').and_then(|(code, _)| ErrorCode::from_str_name(code));
        // These say nothing of the tool.
        if event.external || event.outcome() == Outcome::Denied || code == Some(ErrorCode::Cancelled) {
            return;
        }
        let unanswered = u32::from(code.is_some_and(|code| UNANSWERED.contains(&code)));
        let sample = self.versions.entry(version.to_owned()).or_default();
        sample.callers.insert(event.principal_id.clone());
        // Events of earlier releases have only the whole call's time, with the Host's waits.
        let took = event.metadata.get(RUN_MS).or_else(|| event.metadata.get("duration_ms"));
        sample.took_ms.extend(took.and_then(|took| took.parse::<u64>().ok()));
        sample.calls += 1;
        sample.failed += u32::from(event.outcome() != Outcome::Success);
        sample.off_schema += u32::from(code == Some(ErrorCode::SchemaViolation));
        sample.unanswered += unanswered;
        let start_ms = event.timestamp_ms / HOUR_MS * HOUR_MS;
        let hour =
            self.hours.entry(start_ms).or_insert(ToolAvailability { start_ms, calls: 0, unanswered: 0 });
        hour.calls += 1;
        hour.unanswered += unanswered;
    }

    pub(super) fn approved(&mut self, version: String, took_ms: u64) {
        self.versions.entry(version).or_default().time_to_approve_ms = Some(took_ms);
    }

    pub(super) fn into_wire(self) -> (Vec<ToolVersionUsage>, Vec<ToolAvailability>) {
        let versions = self.versions.into_iter().map(|(version, sample)| version_usage(version, sample));
        (versions.collect(), self.hours.into_values().collect())
    }
}

fn version_usage(version: String, mut sample: Sample) -> ToolVersionUsage {
    sample.took_ms.sort_unstable();
    let at = |percent: usize| {
        sample.took_ms.get(sample.took_ms.len() * percent / 100).copied().unwrap_or_default()
    };
    let percent_without = |bad: u32| (sample.calls.saturating_sub(bad) * 100).checked_div(sample.calls);
    ToolVersionUsage {
        version,
        calls: sample.calls,
        failed: sample.failed,
        schema_violations: sample.off_schema,
        median_ms: at(50),
        p95_ms: at(95),
        callers: u32::try_from(sample.callers.len()).unwrap_or(u32::MAX),
        availability_percent: percent_without(sample.unanswered),
        score: percent_without(sample.failed + sample.off_schema),
        time_to_approve_ms: sample.time_to_approve_ms,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_those_of_the_calls() {
        let sample = Sample { took_ms: (1..=100).rev().collect(), ..Sample::default() };
        let usage = version_usage("1.0.0".into(), sample);
        assert_eq!((usage.median_ms, usage.p95_ms), (51, 96));
    }

    #[test]
    fn a_version_is_judged_by_what_its_runtimes_did() {
        let mut quality = Quality::default();
        for (times, timestamp_ms, who, outcome, reason) in [
            (7, 1, "ada", Outcome::Success, ""),
            (1, 2, "bob", Outcome::Failure, "SCHEMA_VIOLATION: the result"),
            (2, HOUR_MS + 1, "bob", Outcome::Failure, "RESOURCE_UNAVAILABLE: no Runtime"),
            (5, 3, "eve", Outcome::Denied, "AUTHORIZATION_DENIED: revoked"),
            (5, 4, "eve", Outcome::Failure, "CANCELLED: by the caller"),
        ] {
            let event = AuditEvent {
                timestamp_ms,
                principal_id: who.into(),
                outcome: outcome.into(),
                reason: reason.into(),
                ..AuditEvent::default()
            };
            (0..times).for_each(|_| quality.add("1.0.0", &event));
        }
        let (versions, hours) = quality.into_wire();
        let usage = &versions[0];
        assert_eq!((usage.calls, usage.callers, usage.failed, usage.schema_violations), (10, 2, 3, 1));
        assert_eq!((usage.availability_percent, usage.score), (Some(80), Some(60)));
        let hours: Vec<_> = hours.iter().map(|hour| (hour.start_ms, hour.calls, hour.unanswered)).collect();
        assert_eq!(hours, [(0, 8, 0), (HOUR_MS, 2, 2)]);
    }
}
