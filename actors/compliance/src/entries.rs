//! Results, their evidence and lapses as events of the audit log. Pure.

use std::collections::{BTreeMap, HashMap};

use aesp_audit::Event;
use aesp_identity::Snapshot;
use aesp_proto::{
    Entropy, Timestamp, actions,
    v1::{self, EventType, Outcome},
};

use crate::{
    check::{CHECKS, Check, EXCEPTED, FAIL, GAP, Present},
    evaluation::Evaluation,
    exceptions::{self, HAS_ENDS},
    finding::Finding,
    lapse::Lapse,
    recorded::Step,
};

const CHECK: &str = "check.";
const EXCEPTION: &str = "exception.";
/// The fields of evidence that say when a check's new exception began.
const EXCEPTED_FROM: &str = "excepted_from_ms.";
/// The field of evidence that says when the evaluation before began.
const PREVIOUS: &str = "previous_ms";
/// The field of evidence that names the event of its results.
const RESULTS: &str = "results";
/// The fields that the log keeps of an event.
const MAX_FIELDS: usize = 64;
/// Of an event's fields, which leaves room within a leaf's 64 KiB.
const MAX_BYTES: usize = 56 << 10;

pub(crate) type Field = (String, String);

/// The fields of some results' evidence, by name.
pub(crate) type Evidence = BTreeMap<String, String>;

/// Returns the events of a step.
pub(crate) fn events(step: &Step, evaluation: &Evaluation, entropy: &Entropy) -> Vec<Event> {
    let new = |action: actions::Action, outcome: Outcome, resource: String| {
        let mut event = Event::new(entropy, evaluation.tenant, EventType::SystemEvent, action, outcome);
        event.details.resource = resource;
        event
    };
    let mut events = Vec::new();
    if step.logs_results {
        let mut results = new(actions::COMPLIANCE_RESULTS, Outcome::Success, "compliance".into());
        let link = (RESULTS.to_owned(), results.id.to_string());
        let mut fields = result_fields(step, evaluation);
        results.details.fields = take_fitting(&mut fields);
        events.push(results);
        // Exceptions for which the results had no room go with the evidence.
        fields.extend(evaluation.findings.iter().map(|(id, one)| (format!("{CHECK}{id}"), one.to_field())));
        fields.extend(time_fields(step, evaluation));
        fields.push((HAS_ENDS.to_owned(), "true".to_owned()));
        fields.extend(step.exception_ends.iter().cloned());
        while !fields.is_empty() {
            let mut evidence = new(actions::COMPLIANCE_EVIDENCE, Outcome::Success, "compliance".into());
            fields.insert(0, link.clone());
            evidence.details.fields = take_fitting(&mut fields);
            events.push(evidence);
        }
    }
    for lapse in &step.lapses {
        let (outcome, what) = verdict(lapse, evaluation);
        let mut event = new(actions::COMPLIANCE_LAPSE, outcome, format!("check:{}", lapse.check.id));
        event.details.reason = format!("The check {} {what}.", lapse.check.id);
        event.details.fields.push(("from_ms".into(), lapse.from.to_string()));
        event.details.fields.extend(lapse.until.map(|until| ("until_ms".to_owned(), until.to_string())));
        event.details.fields.push(("finding".into(), lapse.finding.to_field()));
        events.push(event);
    }
    for (check, finding) in evaluation.each() {
        if step.failed.iter().any(|failed| failed.id == check.id) {
            let mut event = new(actions::COMPLIANCE_FAILED, Outcome::Failure, format!("check:{}", check.id));
            let limit = evaluation.scope.strictest(check, finding);
            let evidence = finding.evidence(check, finding.limit, &Snapshot::empty(evaluation.tenant));
            event.details.reason = check.title.clone();
            let present = Present { status: finding.bare_status(check, finding.limit), evidence: &evidence };
            let remedy = check.remedy_of_failure(evaluation.tenant, &evidence, present, limit);
            event.details.fields.push(("remedy".into(), remedy));
            events.push(event);
        }
    }
    events
}

/// Returns the outcome of a lapse's event, and what its reason says of the check. Time that is only not assessed is no failure.
fn verdict(lapse: &Lapse, evaluation: &Evaluation) -> (Outcome, &'static str) {
    let finding = &lapse.finding;
    let limits = evaluation.scope.limits(lapse.check, finding);
    let statuses = Vec::from_iter(limits.into_iter().map(|limit| finding.status(lapse.check, limit)));
    if finding.status(lapse.check, finding.limit) == FAIL {
        (Outcome::Failure, "failed between two evaluations")
    } else if statuses.contains(&FAIL) {
        (Outcome::Failure, "failed a framework's limit between two evaluations")
    } else if statuses.contains(&EXCEPTED) {
        (Outcome::Failure, "failed between two evaluations, while it had an exception")
    } else {
        (Outcome::Success, "was not assessed for some time between two evaluations")
    }
}

fn result_fields(step: &Step, evaluation: &Evaluation) -> Vec<Field> {
    let mut fields = Vec::new();
    for (id, (status, limit)) in &step.next.results {
        fields.push((format!("{CHECK}{id}"), format!("{status} {limit}").trim().to_owned()));
    }
    for one in evaluation.settings.to_wire(evaluation.at).exceptions {
        let value = format!("{} {} {}", one.until_ms, one.owner_id, one.reason);
        fields.push((format!("{EXCEPTION}{}", one.check), value));
    }
    for (check, until) in exceptions::of_platform(evaluation) {
        fields.push((format!("{EXCEPTION}{check}"), exceptions::platform_value(until)));
    }
    fields
}

/// Returns what a report needs to tell when the earlier results ceased to hold.
fn time_fields(step: &Step, evaluation: &Evaluation) -> Vec<Field> {
    let Some(previous) = step.previous else { return Vec::new() };
    let mut fields = vec![(PREVIOUS.to_owned(), previous.to_string())];
    for check in CHECKS.iter() {
        if let Some(period) = evaluation.settings.exception_period(check)
            && period.start >= previous
            && period.contains(&evaluation.at)
        {
            fields.push((format!("{EXCEPTED_FROM}{}", check.id), period.start.to_string()));
        }
    }
    fields
}

/// Returns when the last stored evaluation before these results began.
pub(crate) fn previous_ms(evidence: &Evidence) -> Option<i64> {
    evidence.get(PREVIOUS)?.parse().ok()
}

/// Returns when the check's exception began, if that was after the evaluation before.
pub(crate) fn excepted_from_ms(check: &Check, evidence: &Evidence) -> Option<i64> {
    evidence.get(&format!("{EXCEPTED_FROM}{}", check.id))?.parse().ok()
}

/// Removes as many of the first fields as one event holds.
fn take_fitting(fields: &mut Vec<Field>) -> Vec<Field> {
    let mut bytes = 0;
    let fitting = fields.iter().take(MAX_FIELDS).take_while(|(name, value)| {
        bytes += name.len() + value.len();
        bytes <= MAX_BYTES
    });
    let count = fitting.count();
    fields.drain(..count).collect()
}

/// Returns whether an event of results can still be read. Retention erases its fields.
pub(crate) fn has_results(event: &v1::AuditEvent) -> bool {
    event.metadata.keys().any(|name| name.starts_with(CHECK))
}

/// Returns the evidence by the id of its results' event.
pub(crate) fn evidence(events: Vec<v1::AuditEvent>) -> HashMap<String, Evidence> {
    let mut all = HashMap::<String, Evidence>::new();
    for mut event in events {
        if let Some(results) = event.metadata.remove(RESULTS) {
            all.entry(results).or_default().extend(event.metadata);
        }
    }
    all
}

/// Reads what was recorded of a check. The results of release 0.2.0 have no evidence.
pub(crate) fn finding(check: &Check, results: &v1::AuditEvent, evidence: &Evidence) -> Finding {
    let name = format!("{CHECK}{}", check.id);
    if let Some(finding) = evidence.get(&name).and_then(|text| serde_json::from_str(text).ok()) {
        return finding;
    }
    let result = results.metadata.get(&name).map_or(GAP, String::as_str);
    let (status, limit) = result.split_once(' ').unwrap_or((result, ""));
    Finding::summary(check, status, limit, "recorded without evidence")
}

pub(crate) fn exceptions(results: &v1::AuditEvent, evidence: &Evidence) -> Vec<v1::ComplianceException> {
    let fields = results.metadata.iter().chain(evidence);
    fields.filter_map(|(name, value)| exception(name.strip_prefix(EXCEPTION)?, value)).collect()
}

/// Reads an exception's end, owner and reason.
pub(crate) fn exception(check: &str, value: &str) -> Option<v1::ComplianceException> {
    let (until, rest) = value.split_once(' ')?;
    let (owner, reason) = rest.split_once(' ')?;
    Some(v1::ComplianceException {
        check: check.into(),
        owner_id: owner.into(),
        reason: reason.into(),
        until_ms: until.parse().ok()?,
    })
}

/// Reads a lapse, unless retention has erased it.
pub(crate) fn lapse(event: &v1::AuditEvent) -> Option<Lapse> {
    let time = |name: &str| event.metadata.get(name)?.parse().ok().map(Timestamp);
    Some(Lapse {
        check: Check::find(event.resource.strip_prefix("check:")?).ok()?,
        from: time("from_ms")?,
        until: time("until_ms"),
        finding: serde_json::from_str(event.metadata.get("finding")?).ok()?,
    })
}
