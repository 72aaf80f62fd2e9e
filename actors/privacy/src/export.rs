//! What a subject's export has of a result, and of the audit log. Pure.

use std::ops::Range;

use aesp_audit::DATA_SUBJECT;
use aesp_detect::{BINARY, Finding, Place, TOKEN, as_scanned};
use aesp_proto::{
    PrincipalId, actions,
    v1::{AuditEvent, SubjectOmission},
};
use aesp_storage::TenantKeys;
use serde_json::Value;

use crate::{CONTENT, CONTENT_IN, LookUp, capture::is_capture_of, mask::dictated, owners::Owners};

/// What every export lacks, and why.
const LEFT_OUT: [(&str, &str); 9] = [
    ("credentials in results", "they would give access to whoever reads the export"),
    (
        "values that were recognised as other people's, and captured content that is also about them",
        "they are not the subject's; free text, and fields that no type finds, are not checked and may be about others",
    ),
    (
        "values and records that may be the subject's or somebody else's",
        "their record names several people, and its keys don't say whose they are",
    ),
    (
        "records without an identifier of the subject, such as those with only a name or a tool's own id",
        "the Host can't link them to the subject, unless the call named or looked up the subject",
    ),
    (
        "data under the subject's other identifiers, or another form of a phone number",
        "identifiers are linked only within one record; export each",
    ),
    (
        "results and tokens of sessions that ended more than 24 hours ago",
        "they are deleted unless a legal hold keeps them",
    ),
    ("calls that weren't scanned", "the Host doesn't know whom they concerned"),
    (
        "recipients of results about more than 10,000 identifiers, and of calls before release 0.3.0",
        "the Host has no record of them for each subject",
    ),
    ("the tools' own data", "the Host doesn't hold them"),
];
/// What an account's export lacks besides.
const LEFT_OUT_OF_ACCOUNT: [(&str, &str); 7] = [
    (
        "the secrets of API keys, logins, one-time codes, credentials and connections",
        "they would give access to the account",
    ),
    (
        "the arguments, results and tokens of its calls",
        "they are about other people; its events record each call",
    ),
    ("the content of its requests for approval", "it may be about other people; see aesp approval show"),
    ("sums of costs, and budgets", "they are derived from the charges in its events; see aesp cost report"),
    ("its behavioural baseline, and its sessions' history and provenance", "they are derived from its calls"),
    (
        "alerts, incidents, access reviews, delegations and overrides",
        "they are the tenant's records; its events have what it did in them",
    ),
    (
        "the directory's or SCIM client's copy of its entry",
        "the account's persons have the attributes and groups that the Host uses",
    ),
];

/// A subject's part of one result.
#[derive(Default)]
pub struct SubjectPart<'a> {
    /// The subject's values, unless the call named the subject.
    pub values: Vec<&'a Finding>,
    /// The result if the call named or looked up the subject, otherwise a list of the subject's records; nothing if there is none.
    pub content_json: Option<Vec<u8>>,
    /// Whether that is such a list.
    pub records_only: bool,
}

/// Bytes of a result that are replaced.
struct Cut {
    span: Range<usize>,
    text: String,
}

/// Returns the subject's part of a result, without credentials and without other people's values and records. `is_named` says whether the
/// call named the subject alone. Text blobs are decoded, if the result has findings.
#[must_use]
pub fn part_of<'a>(
    keys: &TenantKeys,
    json: &[u8],
    findings: &'a [Finding],
    subject: PrincipalId,
    is_named: bool,
    look_up: &LookUp,
) -> SubjectPart<'a> {
    let json = as_scanned(json, findings);
    let owners = Owners::new(keys, json, findings, is_named.then_some(subject), look_up);
    let is_theirs = |finding: &Finding| owners.of(finding).owners.contains(&subject);
    let theirs: Vec<&Finding> = findings.iter().filter(|finding| is_theirs(finding)).collect();
    let mut cuts = Vec::new();
    for finding in findings {
        let name = &finding.data_type.name;
        if name != TOKEN && (finding.data_type.is_secret() || !is_theirs(finding)) {
            let text = dictated(finding).map_or_else(|| format!("[{name}]"), str::to_owned);
            cuts.push(Cut { span: finding.span.clone(), text });
        }
        let span = &finding.record_span;
        let about = owners.of_record(finding);
        let next = theirs.partition_point(|one| one.span.start < span.start);
        let holds_theirs = theirs.get(next).is_some_and(|one| span.contains(&one.span.start));
        if !about.is_empty() && !about.contains(&subject) && !span.is_empty() && !holds_theirs {
            cuts.push(Cut { span: span.clone(), text: "null".to_owned() });
        }
    }
    cuts.sort_by_key(|cut| (cut.span.start, std::cmp::Reverse(cut.span.end)));
    let mut values = if is_named { Vec::new() } else { theirs.clone() };
    values.retain(|finding| is_value(finding));
    if is_named || owners.is_answer_about(subject) {
        let content_json = Some(with_cuts(json, 0..json.len(), &cuts));
        return SubjectPart { values, content_json, records_only: false };
    }
    let mut in_records = theirs;
    in_records
        .retain(|finding| owners.of_record(finding).contains(&subject) && !finding.record_span.is_empty());
    in_records.sort_by_key(|finding| (finding.record_span.start, std::cmp::Reverse(finding.record_span.end)));
    let mut records = Vec::new();
    let mut end = 0;
    for finding in in_records {
        if finding.record_span.start >= end {
            records.push(decoded(&with_cuts(json, finding.record_span.clone(), &cuts), finding.depth));
            end = finding.record_span.end;
        }
    }
    let content_json = (!records.is_empty()).then(|| Value::Array(records).to_string().into_bytes());
    SubjectPart { values, content_json, records_only: true }
}

fn is_value(finding: &Finding) -> bool {
    let data = &finding.data_type;
    finding.place != Place::Continuation && !data.is_secret() && data.name != TOKEN && data.name != BINARY
}

/// Returns a span of the document with the cuts that lie in it. Of cuts that overlap, the first holds.
fn with_cuts(json: &[u8], span: Range<usize>, cuts: &[Cut]) -> Vec<u8> {
    let first = cuts.partition_point(|cut| cut.span.start < span.start);
    let mut out = Vec::new();
    let mut copied = span.start;
    for cut in cuts[first..].iter().take_while(|cut| cut.span.start < span.end) {
        if cut.span.start >= copied {
            out.extend_from_slice(json.get(copied..cut.span.start).unwrap_or_default());
            out.extend_from_slice(cut.text.as_bytes());
        }
        copied = copied.max(cut.span.end);
    }
    out.extend_from_slice(json.get(copied..span.end).unwrap_or_default());
    out
}

/// Returns a record as JSON or as text, without the escapes of the up to `depth` strings around it.
fn decoded(raw: &[u8], depth: u8) -> Value {
    let mut text = String::from_utf8_lossy(raw).into_owned();
    for _ in 0..depth {
        if let Ok(record) = serde_json::from_str::<Value>(&text) {
            return record;
        }
        let Ok(inner) = serde_json::from_str::<String>(&format!("\"{text}\"")) else { break };
        text = inner;
    }
    let record = serde_json::from_str::<Value>(&text);
    record.unwrap_or(Value::String(text))
}

/// Returns whether an event is about the subject with this id, or the account with this name.
#[must_use]
pub fn is_about(event: &AuditEvent, id_or_name: &str) -> bool {
    let resource = event.resource.split(' ').next().unwrap_or_default();
    ["principal:", DATA_SUBJECT].into_iter().any(|kind| resource.strip_prefix(kind) == Some(id_or_name))
        || is_capture_of(event, id_or_name)
}

/// Removes the captured content about data subjects from an event of the account that made the call.
pub fn remove_subjects_content(event: &mut AuditEvent) {
    if event.action == actions::PRIVACY_ACCESS.as_str() || event.metadata.contains_key(CONTENT_IN) {
        for name in CONTENT {
            event.metadata.remove(name);
        }
    }
}

/// Returns what an export lacks.
#[must_use]
pub fn left_out(is_account: bool) -> Vec<SubjectOmission> {
    let more = if is_account { &LEFT_OUT_OF_ACCOUNT[..] } else { &[][..] };
    let omission =
        |(what, why): &(&str, &str)| SubjectOmission { what: (*what).to_owned(), why: (*why).to_owned() };
    LEFT_OUT.iter().chain(more).map(omission).collect()
}
