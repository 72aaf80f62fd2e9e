//! What a subject's export has of a result, and of the audit log. Pure.

use std::ops::Range;

use aesp_audit::DATA_SUBJECT;
use aesp_detect::{BINARY, Finding, Place, TOKEN, as_scanned, calendar_entries, is_one_record, with_covered};
use aesp_proto::{
    PrincipalId, actions,
    v1::{AuditEvent, SubjectOmission},
};
use aesp_storage::TenantKeys;
use serde_json::Value;

use crate::{
    CONTENT, CONTENT_IN, LookUp,
    capture::is_capture_of,
    mask::dictated,
    owners::{Link, Owners},
    pseudonym,
};

/// What every export lacks, and why.
const LEFT_OUT: [(&str, &str); 13] = [
    ("credentials in results", "they would give access to whoever reads the export"),
    (
        "values that go with somebody else's identifier, and captured content that is also about them",
        "they seem not to be the subject's; free text, and fields that no type finds, are not checked and may be about others",
    ),
    (
        "records without an identifier of the subject, such as those with only a name or a tool's own id",
        "the Host can't link them to the subject, unless the call named or looked up the subject",
    ),
    (
        "fields that no type finds, in data with a list for each column, a column for each person, or a row for each field",
        "the subject's record isn't one piece of such a result, so it may be missing or stand amid others' rows in needs_review; ask the tool for the rest",
    ),
    (
        "what surrounds the subject's record, such as the mail whose header has her address, or an event in JSON that lists her",
        "the Host can't tell where it ends or whose it is; ask the tool for it",
    ),
    (
        "further lines of the subject's row, in a table that has neither marks for continued cells nor rules between its rows",
        "the Host can't tell them from other rows; ask the tool for the row",
    ),
    (
        "data under the subject's other identifiers, or another form of a phone number",
        "identifiers are linked only within one record; export each",
    ),
    (
        "results and tokens of sessions that ended more than 24 hours ago",
        "they are deleted unless a legal hold keeps them",
    ),
    (
        "results of MCP calls without an idempotency key, results of more than 1 MiB or 10,000 identifiers, and the chunks of streams",
        "the Host keeps the first only during a legal hold, and the others never; the values behind their tokens are here",
    ),
    (
        "stored results and captured content that were also about somebody who has since been erased",
        "that erasure made them unreadable as a whole; ask the tool for them",
    ),
    ("calls that weren't scanned", "the Host doesn't know whom they concerned"),
    (
        "recipients of records that aren't linked to the subject, and of calls before release 0.3.0",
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
        "they are about other people; its events record each call, and needs_review has the captured content in which no data subject was found",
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

/// What an export has of one result.
pub struct SubjectParts<'a> {
    /// The subject's identifier, and the records that have it and can only be about one person.
    pub certain: SubjectPart<'a>,
    /// What else is linked to the subject. It may be somebody else's.
    pub doubtful: SubjectPart<'a>,
}

/// Some values and records of one result.
pub struct SubjectPart<'a> {
    /// The values.
    pub values: Vec<&'a Finding>,
    /// A list of records, or the whole result; nothing if there is neither.
    pub content_json: Option<Vec<u8>>,
    /// Whether that is such a list.
    pub records_only: bool,
}

/// Bytes of a result that are exported together.
struct Excerpt {
    span: Range<usize>,
    /// How many strings may enclose it.
    depth: u8,
}

/// Bytes of a result that are replaced.
struct Cut {
    span: Range<usize>,
    text: String,
}

/// Returns the subject's parts of a result, without credentials and without other people's values and records. `is_named` says whether the
/// call named the subject alone. Text blobs are decoded, if the result has findings.
#[must_use]
pub fn parts_of<'a>(
    keys: &TenantKeys,
    json: &[u8],
    findings: &'a [Finding],
    subject: PrincipalId,
    is_named: bool,
    look_up: &LookUp,
) -> SubjectParts<'a> {
    let json = as_scanned(json, findings);
    let owners = Owners::new(keys, json, findings, is_named.then_some(subject), look_up);
    let link = |finding: &Finding| owners.or_looked_up(owners.of(finding)).link_to(subject);
    let linked: Vec<&Finding> =
        with_covered(findings).filter(|finding| link(finding) != Link::None).collect();
    let cuts = cuts(json, findings, &linked, &owners, subject);
    // The value of a cover spells out all that lies in it.
    let is_clean = |finding: &&Finding| {
        with_covered(&finding.covered).all(|inner| !inner.data_type.is_secret() && link(inner) != Link::None)
    };
    let records = |wanted: Link| {
        let mut members = linked.clone();
        members.retain(|finding| is_value(finding) && link(finding) == wanted);
        members.retain(|finding| owners.of_record(finding).contains(&subject));
        outermost(members.into_iter().map(record_of).collect())
    };
    let is_certain = |finding: &&Finding| {
        link(finding) == Link::Certain || pseudonym(keys, &finding.value).is_ok_and(|id| id == subject)
    };
    let (own, others): (Vec<&Finding>, Vec<&Finding>) =
        linked.iter().copied().filter(|finding| is_value(finding)).filter(is_clean).partition(is_certain);
    // That nobody else was found in a record doesn't make all of it hers: the rows of others may have no findings.
    let (single, mut to_review): (Vec<Excerpt>, Vec<Excerpt>) =
        records(Link::Certain).into_iter().partition(|record| {
            is_one_record(&decoded(json.get(record.span.clone()).unwrap_or_default(), record.depth))
        });
    to_review.extend(records(Link::Doubtful));
    to_review.extend(own.iter().copied().filter(|finding| owners.involves(finding, subject)).map(record_of));
    to_review.extend(with_any(
        calendar_entries(json).into_iter().chain(owners.shared_with(subject).cloned()),
        &own,
    ));
    // Arguments don't prove whom a result is about: a query by her address may select her manager.
    let is_asked_for = is_named || owners.is_answer_about(subject);
    let content_json = if is_asked_for {
        Some(with_cuts(json, 0..json.len(), &cuts))
    } else {
        listed(json, &outermost(to_review), &cuts)
    };
    SubjectParts {
        certain: SubjectPart { values: own, content_json: listed(json, &single, &cuts), records_only: true },
        doubtful: SubjectPart { values: others, content_json, records_only: !is_asked_for },
    }
}

fn record_of(finding: &Finding) -> Excerpt {
    Excerpt { span: finding.record_span.clone(), depth: finding.depth }
}

/// Returns what removes credentials, and the values and records that aren't among the subject's `linked` ones.
fn cuts(
    json: &[u8],
    findings: &[Finding],
    linked: &[&Finding],
    owners: &Owners,
    subject: PrincipalId,
) -> Vec<Cut> {
    let holds_linked = |span: &Range<usize>| {
        let next = linked.partition_point(|one| one.span.start < span.start);
        linked.get(next).is_some_and(|one| span.contains(&one.span.start))
    };
    let mut cuts = Vec::new();
    let mut linked_ahead = linked.iter().peekable();
    for finding in with_covered(findings) {
        let is_linked = linked_ahead.next_if(|next| std::ptr::eq(**next, finding)).is_some();
        let name = &finding.data_type.name;
        if name != TOKEN && (finding.data_type.is_secret() || !is_linked) {
            let text = dictated(finding).map_or_else(|| format!("[{name}]"), str::to_owned);
            cuts.push(Cut { span: finding.span.clone(), text });
        }
        let span = &finding.record_span;
        let about = owners.of_record(finding);
        if !about.is_empty() && !about.contains(&subject) && !span.is_empty() && !holds_linked(span) {
            cuts.push(without_record(json, finding));
        }
    }
    cuts.sort_by_key(|cut| (cut.span.start, std::cmp::Reverse(cut.span.end)));
    cuts
}

/// Returns what removes the record of another person's value. The members of a flattened record leave their first name, so that JSON stays valid.
fn without_record(json: &[u8], finding: &Finding) -> Cut {
    let mut span = finding.record_span.clone();
    let is_json =
        finding.place == Place::Number || matches!(json.get(span.start), Some(b'{' | b'[' | b'"' | b'\\'));
    span.start += json.get(span.clone()).and_then(member_name_length).unwrap_or(0);
    let text = if is_json { "null" } else { "[ANOTHER_PERSON]" };
    Cut { span, text: text.to_owned() }
}

/// Returns the length of the quoted name and the colon that JSON begins with, also in a string.
fn member_name_length(json: &[u8]) -> Option<usize> {
    let escapes = json.iter().take_while(|byte| **byte == b'\\').count();
    let name = json[escapes..].strip_prefix(b"\"")?;
    let quote = name.iter().position(|byte| *byte == b'"')?;
    let value = name[quote + 1..].trim_ascii_start().strip_prefix(b":")?;
    Some(json.len() - value.len())
}

/// Returns the spans that have any of these values, which are in order.
fn with_any(spans: impl Iterator<Item = Range<usize>>, values: &[&Finding]) -> Vec<Excerpt> {
    let with_value = |span: Range<usize>| {
        let next = values.partition_point(|value| value.span.start < span.start);
        let value = values.get(next)?;
        span.contains(&value.span.start).then_some(Excerpt { span, depth: value.depth })
    };
    spans.filter_map(with_value).collect()
}

/// Returns the excerpts in order, without those that are empty or begin inside another.
fn outermost(mut excerpts: Vec<Excerpt>) -> Vec<Excerpt> {
    excerpts.retain(|excerpt| !excerpt.span.is_empty());
    excerpts.sort_by_key(|excerpt| (excerpt.span.start, std::cmp::Reverse(excerpt.span.end)));
    excerpts.dedup_by(|next, kept| next.span.start < kept.span.end);
    excerpts
}

/// Returns a list of the excerpts with their cuts; nothing if there is none.
fn listed(json: &[u8], excerpts: &[Excerpt], cuts: &[Cut]) -> Option<Vec<u8>> {
    let content = |excerpt: &Excerpt| decoded(&with_cuts(json, excerpt.span.clone(), cuts), excerpt.depth);
    let mut records: Vec<Value> = excerpts.iter().map(content).collect();
    // An MCP result may have them all twice, as text and as structured content.
    let (first, second) = records.split_at(records.len() / 2);
    if first == second && String::from_utf8_lossy(json).contains("\"structuredContent\"") {
        records.truncate(first.len());
    }
    (!records.is_empty()).then(|| Value::Array(records).to_string().into_bytes())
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

/// Removes an event's captured content, which only its call links to the subject. Returns the event as it was, if it had any.
pub fn take_content(event: &mut AuditEvent) -> Option<AuditEvent> {
    let has_content = CONTENT.iter().any(|name| event.metadata.contains_key(*name));
    let whole = has_content.then(|| event.clone());
    for name in CONTENT {
        event.metadata.remove(name);
    }
    whole
}

/// Returns what an export lacks.
#[must_use]
pub fn left_out(is_account: bool) -> Vec<SubjectOmission> {
    let more = if is_account { &LEFT_OUT_OF_ACCOUNT[..] } else { &[][..] };
    let omission =
        |(what, why): &(&str, &str)| SubjectOmission { what: (*what).to_owned(), why: (*why).to_owned() };
    LEFT_OUT.iter().chain(more).map(omission).collect()
}
