use std::time::Duration;

use aesp_proto::{Clock, SystemClock, Timestamp, printable_line};
use serde::Serialize;

use crate::failure::Failure;

/// The result of a check, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Status {
    Ok,
    /// The check could not be made.
    Skipped,
    Warning,
    Failed,
}

/// One row of the report.
#[derive(Debug, Serialize)]
pub(super) struct Check {
    pub(super) name: String,
    pub(super) status: Status,
    pub(super) finding: String,
    /// Empty if nothing needs doing.
    pub(super) remedy: String,
}

impl Check {
    pub(super) fn new(name: &str, status: Status, finding: impl Into<String>, remedy: &str) -> Self {
        Self { name: name.into(), status, finding: finding.into(), remedy: remedy.into() }
    }

    pub(super) fn ok(name: &str, finding: impl Into<String>) -> Self {
        Self::new(name, Status::Ok, finding, "")
    }

    /// Reports a failure with its own remedy, followed by `command` unless that remedy ends in a command.
    pub(super) fn of(name: &str, status: Status, failure: &Failure, command: &str) -> Self {
        let remedy = match failure.next() {
            Some(next) if next.contains(": aesp") => next.to_owned(),
            Some(next) => format!("{next}; then: {command}"),
            None => command.to_owned(),
        };
        Self::new(name, status, failure.message(), &remedy)
    }

    /// Reports a request that the Host did not answer. A refusal or an outage says nothing about the thing checked.
    pub(super) fn unanswered(name: &str, failure: &Failure, command: &str) -> Self {
        if !failure.is_refused_or_unavailable() {
            return Self::of(name, Status::Failed, failure, command);
        }
        if failure.has_code(aesp_proto::ErrorCode::TenantAccessDenied) {
            let remedy = format!("log in as a platform administrator, then: {command}");
            return Self::new(name, Status::Skipped, "not checked: it is outside your tenant", &remedy);
        }
        let finding = format!("not checked: {}", failure.message());
        Self { finding, ..Self::of(name, Status::Skipped, failure, command) }
    }

    /// Merges the problems of one check into a row with the worst status, or returns `otherwise` if there are none.
    pub(super) fn worst(mut problems: Vec<Self>, otherwise: Self) -> Self {
        problems.sort_by_key(|check| std::cmp::Reverse(check.status));
        let findings: Vec<_> = problems.iter().map(|check| check.finding.as_str()).collect();
        let finding = findings.join("; ");
        problems.into_iter().next().map_or(otherwise, |worst| Self { finding, ..worst })
    }
}

/// Lays out the report. A remedy gets a line of its own, since findings are long.
pub(super) fn table(checks: &[Check]) -> String {
    let width = checks.iter().map(|check| check.name.chars().count()).max().unwrap_or(0);
    let row = |name: &str, status: &str, text: &str| {
        format!("{:width$}  {status:7}  {}", printable_line(name), printable_line(text))
    };
    let mut lines = vec![row("CHECK", "STATUS", "FINDING")];
    for check in checks {
        lines.push(row(&check.name, &format!("{:?}", check.status).to_lowercase(), &check.finding));
        if !check.remedy.is_empty() {
            lines.push(row("", "", &format!("next: {}", check.remedy)));
        }
    }
    lines.join("\n")
}

/// Writes a duration in its largest whole unit.
pub(super) fn roughly(span: Duration) -> String {
    let seconds = span.as_secs();
    let units = [(86_400, "day"), (3_600, "hour"), (60, "minute")];
    let (size, unit) = units.into_iter().find(|(size, _)| seconds >= *size).unwrap_or((1, "second"));
    let count = seconds / size;
    format!("{count} {unit}{}", if count == 1 { "" } else { "s" })
}

/// Says when something expires or has expired.
pub(super) fn expiry(end: Timestamp) -> String {
    let now = SystemClock.now();
    if end <= now {
        format!("expired {} ago", roughly(now.since(end)))
    } else {
        format!("expires in {}", roughly(end.since(now)))
    }
}
