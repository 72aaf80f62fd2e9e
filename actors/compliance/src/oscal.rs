//! A report as OSCAL: a component definition, and assessment results.
//!
//! Source: NIST's OSCAL 1.2 model reference.

use aesp_merkle::sha256;
use aesp_proto::v1;
use data_encoding::HEXLOWER;
use serde_json::{Value, json};

use crate::{
    Framework,
    check::{FAIL, NOT_APPLICABLE, PASS},
    render::time,
};

const NAMESPACE: &str = "urn:aesp:compliance";

/// Returns a control's id as a token, which begins with a letter or an underscore. NIST's ids stay as they are.
pub(crate) fn control_id(id: &str) -> String {
    let id = id.to_lowercase();
    let words =
        id.split(|letter: char| !letter.is_alphanumeric() && letter != '.').filter(|word| !word.is_empty());
    let token = Vec::from_iter(words).join("-");
    if token.starts_with(char::is_alphabetic) { token } else { format!("_{token}") }
}

/// Derives the id of a part of a report, in the form of version 4.
fn uuid(report: &v1::ComplianceReport, part: &str) -> String {
    let name = format!("{} {} {} {part}", report.tenant_id, report.framework, report.generated_at_ms);
    let hex = HEXLOWER.encode(&sha256(&[name.as_bytes()]));
    format!("{}-{}-4{}-8{}-{}", &hex[..8], &hex[8..12], &hex[12..15], &hex[15..18], &hex[18..30])
}

/// A title is one line.
fn line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

fn property(name: &str, value: &str) -> Value {
    json!({ "name": name, "ns": NAMESPACE, "value": line(value) })
}

fn metadata(report: &v1::ComplianceReport, title: &str) -> Value {
    json!({
        "title": line(&format!("{title}: {}", report.name)),
        "last-modified": time(report.generated_at_ms),
        "version": env!("CARGO_PKG_VERSION"),
        "oscal-version": "1.2.0",
        "remarks": report.notice,
    })
}

/// Removes the empty lists, which OSCAL forbids.
fn pruned(mut value: Value) -> Value {
    match &mut value {
        Value::Object(members) => {
            members.retain(|_, member| member.as_array().is_none_or(|list| !list.is_empty()));
            members.values_mut().for_each(|member| *member = pruned(member.take()));
        }
        Value::Array(list) => list.iter_mut().for_each(|item| *item = pruned(item.take())),
        _ => {}
    }
    value
}

pub(crate) fn component(report: &v1::ComplianceReport, framework: &Framework) -> Value {
    let requirements = report.controls.iter().map(|control| {
        let mut props =
            vec![property("label", &control.id), property("responsibility", &control.responsibility)];
        props.extend(control.checks.iter().map(|check| property("check", check)));
        json!({
            "uuid": uuid(report, &format!("requirement {}", control.id)),
            "control-id": control_id(&control.id),
            "description": format!("{}. {}", control.title, control.note).trim(),
            "props": props,
        })
    });
    let source = uuid(report, "framework");
    pruned(json!({ "component-definition": {
        "uuid": uuid(report, "component definition"),
        "metadata": metadata(report, "AESP Host"),
        "components": [{
            "uuid": uuid(report, "component"),
            "type": "software",
            "title": "AESP Host",
            "description": "Authenticates, authorises, validates and records the tool calls of AI agents.",
            "control-implementations": [{
                "uuid": uuid(report, "implementation"),
                "source": framework.catalog.clone().unwrap_or_else(|| format!("#{source}")),
                "description": report.name,
                "implemented-requirements": Vec::from_iter(requirements),
            }],
        }],
        "back-matter": { "resources": [{ "uuid": source, "title": line(&report.name) }] },
    } }))
}

/// Evidence goes into properties, whose values are plain text. A description is Markdown.
fn evidence(description: &str, limit: &str, lines: &[String]) -> Value {
    let texts = [("limit", limit)].into_iter().chain(lines.iter().map(|line| ("evidence", line.as_str())));
    let props = texts.filter(|(_, text)| !text.trim().is_empty()).map(|(name, text)| property(name, text));
    json!({ "description": description, "props": Vec::from_iter(props) })
}

fn relevant_evidence(check: &v1::ComplianceHistory) -> Vec<Value> {
    let mut all = vec![evidence(&format!("{} over the period", check.status), &check.limit, &check.evidence)];
    for period in &check.periods {
        let description =
            format!("{} from {} to {}", period.status, time(period.start_ms), time(period.end_ms));
        all.push(evidence(&description, &period.limit, &period.evidence));
    }
    all
}

/// OSCAL has no state for what is undecided, so the reason distinguishes it from a failure.
fn objective_status(status: &str) -> Value {
    match status {
        PASS => json!({ "state": "satisfied", "reason": "pass" }),
        FAIL => json!({ "state": "not-satisfied", "reason": "fail" }),
        _ => json!({ "state": "not-satisfied", "reason": "other" }),
    }
}

pub(crate) fn results(report: &v1::ComplianceReport) -> Value {
    let checked = Vec::from_iter(report.controls.iter().filter(|control| !control.checks.is_empty()));
    let observations = report.checks.iter().map(|check| {
        let periods = check.periods.iter().chain(&report.gaps).map(|period| {
            format!(
                "\n- {} from {} to {} {}",
                period.status,
                time(period.start_ms),
                time(period.end_ms),
                period.event_id
            )
        });
        json!({
            "uuid": uuid(report, &format!("observation {}", check.id)),
            "title": check.id,
            "description": format!("{}.\n{}", check.title, String::from_iter(periods)).trim(),
            "props": [property("status", &check.status)],
            "methods": ["TEST"],
            "relevant-evidence": relevant_evidence(check),
            "collected": time(report.end_ms),
        })
    });
    let findings = checked.iter().filter(|control| control.status != NOT_APPLICABLE).map(|control| {
        let observed = control.checks.iter().map(|check| json!({ "observation-uuid": uuid(report, &format!("observation {check}")) }));
        json!({
            "uuid": uuid(report, &format!("finding {}", control.id)),
            "title": line(&format!("{} {}", control.id, control.title)),
            "description": format!("The Host's part of the control. {}", control.note).trim(),
            "props": [property("status", &control.status), property("responsibility", &control.responsibility)],
            "target": {
                "type": "objective-id",
                "target-id": format!("{}_obj", control_id(&control.id)),
                "status": objective_status(&control.status),
            },
            "related-observations": Vec::from_iter(observed),
        })
    });
    let selected = checked.iter().map(|control| json!({ "control-id": control_id(&control.id) }));
    let plan = uuid(report, "plan");
    pruned(json!({ "assessment-results": {
        "uuid": uuid(report, "assessment results"),
        "metadata": metadata(report, &format!("Checks of {}", report.tenant_name)),
        "import-ap": { "href": format!("#{plan}") },
        "results": [{
            "uuid": uuid(report, "result"),
            "title": line(&report.name),
            "description": format!("Recorded results: {}. Gaps: {}.", report.runs, report.gaps.len()),
            "start": time(report.start_ms),
            "end": time(report.end_ms),
            "reviewed-controls": { "control-selections": [{ "include-controls": Vec::from_iter(selected) }] },
            "observations": Vec::from_iter(observations),
            "findings": Vec::from_iter(findings),
        }],
        "back-matter": { "resources": [{ "uuid": plan, "title": "The Host's checks, daily and after changes" }] },
    } }))
}
