//! What whoever answers a subject's request should know before relying on the answer. Pure.

use std::collections::{BTreeMap, BTreeSet};

use aesp_detect::{Detector, phones::split_country_code};
use aesp_proto::v1::{ExportDataSubjectResponse, SubjectReview};
use serde_json::Value;

use crate::{
    erasure::{EXPIRY, OMITTED, UNDER_OTHER_IDENTIFIERS},
    naming::{has_other_text, is_mask_or_link, token_in},
    people::{has_different_names, is_name},
    phone::other_spelling,
};

const NOTHING: &str = "The Host held nothing under this identifier. Check its spelling, and try the person's other identifiers. \
     An earlier erasure also gives this result.";
const ERASED_BEFORE: &str = "The Host held nothing under this identifier since an earlier erasure. That erasure's certificate says whether it found anything.";
const NAME: &str = "This looks like a person's name, and the Host doesn't find data by name. Give an e-mail address, phone number, IBAN, card \
     or national number, the token of one of these, or the id that a tool's data-subject tag points to.";
const AMID_TEXT: &str = "This is not an identifier alone, so it reaches nothing that tools returned. Give the number or the address alone, without a name, brackets, mailto: or tel:.";
const NO_SESSION: &str = "No stored call had this identifier, so this covers only records such as consents. If tools know the person by \
     another, such as an e-mail address, export and erase by that too.";
const SEVERAL: &str = "The export has different names or e-mail addresses. Check that all are this person's before you pass it on: people may share an identifier.";
const OTHER_SPELLING: &str = "The Host also has data under this number's other spelling, with or without (0). Erase the number again to reach it.";
const REPEATED: &str = "The subject was erased before, so this erasure can't count all that is still reversible. Keep the earlier certificate with this one, \
     and erase the person's other identifiers too.";
const CAPTURED: &str = "Captured content of calls that lacked this identifier wasn't erased, and may name the person. \
     It goes when its retention rule expires: aesp audit retention --help";
const NO_RECIPIENTS: &str = "The export names no recipients, although a session had the subject's data. An erasure destroys them, \
     also if a hold keeps values. Look up the sessions of the export's values: aesp audit search --session ID";
const REVIEW: &str = "Review needs_review before you pass the export on. It has what is linked to this person but may be somebody else's: remove what is.";

/// Returns a warning if a subject is named in a way that misses data: by a person's name, an address amid other text, or one form of a phone number.
#[must_use]
pub fn identifier_warning(named: &str) -> Option<String> {
    let plain = crate::pasted::plain(named);
    let named = plain.trim();
    if is_full_name(named) {
        return Some(NAME.to_owned());
    }
    if is_amid_text(named) {
        return Some(AMID_TEXT.to_owned());
    }
    let other = other_phone_form(named)?;
    let mut warning = format!(
        "A phone number's national and international forms are different subjects. Also try {other}."
    );
    if let Some(spelling) = other_spelling(named) {
        warning.push_str(&format!(" If tools write it both with and without (0), also try {spelling}."));
    }
    Some(warning)
}

/// Returns whether a subject is named by an address with a name, a link or a mask.
#[must_use]
pub fn is_amid_text(named: &str) -> bool {
    match named.trim().split_once('@') {
        Some((before, _)) => token_in(before).is_none() && has_other_text(named.trim()),
        None => is_mask_or_link(named.trim()),
    }
}

/// Returns whether a subject is named by several words, as no identifier is.
pub(crate) fn is_full_name(named: &str) -> bool {
    named.contains(' ') && named.chars().all(|letter| letter.is_alphabetic() || " -.,'’".contains(letter))
}

fn other_phone_form(named: &str) -> Option<String> {
    let digits: String = named.chars().filter(char::is_ascii_digit).collect();
    let is_number = named.chars().all(|letter| letter.is_ascii_digit() || " -.()+/".contains(letter));
    if !is_number || !(9..=15).contains(&digits.len()) {
        return None;
    }
    if !named.starts_with('+') {
        if let Some(international) = digits.strip_prefix("00") {
            return Some(format!("+{international}"));
        }
        let is_phone = digits.starts_with('0') || digits.len() == 10;
        return is_phone.then(|| format!("+ and the country code before {}", digits.trim_start_matches('0')));
    }
    let (_, national) = split_country_code(&digits);
    let national = national.trim_start_matches('0');
    Some(format!("0{national} or {national}"))
}

/// Returns the warnings about an answer that has nothing.
fn nothing_found(named: &str, cause: &str) -> Vec<String> {
    let is_one_name = named.starts_with(char::is_uppercase) && named.chars().all(char::is_alphabetic);
    let hint = if is_one_name { Some(NAME.to_owned()) } else { identifier_warning(named) };
    std::iter::once(cause.to_owned()).chain(hint).collect()
}

/// Returns the warnings about an erasure with this certificate's statement.
#[must_use]
pub fn erasure_warnings(named: &str, statement: &Value) -> Vec<String> {
    let has_keys = statement["destroyed_keys"].as_array().is_some_and(|keys| !keys.is_empty());
    let held = hold_warning(&statement["kept_for_holds"]);
    let mut warnings = match statement["result"].as_str() {
        _ if held.is_some() => Vec::from_iter(held.into_iter().chain(identifier_warning(named))),
        Some("nothing_found") => nothing_found(named, NOTHING),
        Some("already_erased") => nothing_found(named, ERASED_BEFORE),
        None if !has_keys => nothing_found(named, NOTHING),
        _ => Vec::from_iter(identifier_warning(named)),
    };
    if statement["remains"]["no_session"].is_string() {
        warnings.push(NO_SESSION.to_owned());
    }
    if statement["remains"]["other_spelling"].is_string() {
        warnings.push(OTHER_SPELLING.to_owned());
    }
    if statement["remains"]["captured_content"].is_string() {
        warnings.push(CAPTURED.to_owned());
    }
    if statement["remains"]["earlier_erasure"].is_string() {
        warnings.push(REPEATED.to_owned());
    }
    let reversible = statement["still_reversible"].as_array().into_iter().flatten();
    let (unlinked, linked): (Vec<_>, Vec<_>) = reversible.partition(|entry| entry["reason"] == "unlinked");
    let mut by_reason = BTreeMap::<_, Vec<_>>::new();
    for entry in linked {
        by_reason.entry(entry["reason"].as_str()).or_default().push(entry);
    }
    warnings.extend(by_reason.iter().map(|(reason, entries)| reversible_warning(*reason, entries)));
    warnings.extend(unlinked_warning(&unlinked));
    let exports = statement["open_export_requests"].as_array().into_iter().flatten();
    for id in exports.filter_map(Value::as_str) {
        warnings.push(format!(
            "The subject's export request {id} is still open, and what was erased can't be exported. Answer it, then close it: aesp privacy request close {id} --reason TEXT"
        ));
    }
    warnings
}

fn hold_warning(kept: &Value) -> Option<String> {
    let holds = Vec::from_iter(kept["hold_ids"].as_array()?.iter().filter_map(Value::as_str)).join(", ");
    Some(format!(
        "Some of the subject's data stay, because a legal hold on another identifier keeps the calls that had both: {holds}. \
         That identifier may be the same person's. The certificate's kept_for_holds counts them. Erase the subject again after the release."
    ))
}

/// Returns how many values an entry of a certificate's `still_reversible` has: `2 PERSON values`.
fn counted(entry: &Value) -> String {
    let count = entry["values"].as_u64().unwrap_or_default();
    let noun = if count == 1 { "value" } else { "values" };
    format!("{count} {} {noun}", entry["data_type"].as_str().unwrap_or_default())
}

fn unlinked_warning(entries: &[&Value]) -> Option<String> {
    let values = Vec::from_iter(entries.iter().copied().map(counted)).join(", ");
    (!entries.is_empty()).then(|| {
        format!(
            "The tokens of {values} that may be the subject's can still be reversed: the Host couldn't tell whose they are. \
             They expire {EXPIRY}. The certificate's unlinked_tokens lists the sessions; to end one that is still open, as an administrator or operator \
             of this tenant and not of the platform: aesp session destroy SESSION. If it answers that the session has ended, its 24 hours have begun"
        )
    })
}

fn reversible_warning(reason: Option<&str>, entries: &[&Value]) -> String {
    let why = match reason {
        Some("other_record") => {
            "also in a record without this identifier. If that is somebody else's, as in a household, nothing is left to do. If it may be the subject's, export by its identifier, such as a phone number, and erase by that too if the export shows the subject alone"
        }
        Some("legal_hold") => "kept by a legal hold on another identifier (aesp audit hold list)",
        Some("other_identifier") => {
            "held only under the subject's other identifiers, which the export before an erasure names; export by each to check that nobody shares it, then erase those too, and a phone number in both its national and its international form"
        }
        Some("shared_identifier") => {
            "in a record with another name, so somebody else seems to share one of the subject's other identifiers; erase by that identifier only if its export shows the same person"
        }
        _ => "see the certificate",
    };
    let values = Vec::from_iter(entries.iter().copied().map(counted)).join(", ");
    format!("The tokens of {values} linked to the subject can still be reversed: {why}.")
}

/// Returns the warnings about a whole export.
#[must_use]
pub fn export_warnings(named: &str, export: &ExportDataSubjectResponse) -> Vec<String> {
    let review = export.needs_review.as_ref().filter(|part| **part != SubjectReview::default());
    let mut warnings = Vec::from_iter(review.map(|_| REVIEW.to_owned()));
    for omission in export.left_out.iter().filter(|omission| omission.what.starts_with(OMITTED)) {
        warnings
            .push(format!("The export lacks {}. Ask the tools for the subject's records.", omission.what));
    }
    for omission in
        export.left_out.iter().filter(|omission| omission.what.starts_with(UNDER_OTHER_IDENTIFIERS))
    {
        warnings.push(format!("The export lacks {}. Export each that is this person's.", omission.what));
    }
    if export.account.is_some() {
        return warnings;
    }
    let counts = [
        export.values.len(),
        export.results.len(),
        export.consents.len(),
        export.recipients.len(),
        export.events.len(),
        export.connections.len(),
    ];
    if review.is_none() && counts.iter().all(|count| *count == 0) {
        return nothing_found(named, NOTHING);
    }
    if review.is_none()
        && export.values.is_empty()
        && export.results.is_empty()
        && export.recipients.is_empty()
    {
        warnings.push(NO_SESSION.to_owned());
    }
    let mut names = BTreeSet::new();
    let mut addresses = BTreeSet::new();
    for found in &export.values {
        if is_name(&found.data_type) {
            names.insert(found.value.as_str());
        } else if found.data_type == "EMAIL_ADDRESS" {
            addresses.insert(found.value.to_lowercase());
        }
    }
    warnings.extend(identifier_warning(named));
    warnings.extend(other_identifiers_warning(named, export));
    if export.recipients.is_empty() && export.values.iter().any(|value| !value.session_id.is_empty()) {
        warnings.push(NO_RECIPIENTS.to_owned());
    }
    if addresses.len() > 1 || has_different_names(names) {
        warnings.push(SEVERAL.to_owned());
    }
    warnings
}

/// Returns a warning if an export has identifiers of several types, or one of another type than an address that it was asked by.
fn other_identifiers_warning(named: &str, export: &ExportDataSubjectResponse) -> Option<String> {
    let detector = Detector::builtin();
    let identifies = |name: &&str| detector.data_type(name).is_some_and(|data| data.identifies);
    let values = export.values.iter().chain(export.needs_review.iter().flat_map(|review| &review.values));
    let types = BTreeSet::from_iter(values.map(|one| one.data_type.as_str()).filter(identifies));
    let has_other =
        types.len() > 1 || (named.contains('@') && types.iter().any(|name| *name != "EMAIL_ADDRESS"));
    let types = Vec::from_iter(types).join(", ");
    has_other.then(|| {
        format!(
            "The export has several identifiers ({types}); those in needs_review may be somebody else's. A call that had only one \
             is recorded under that one, with its recipients, so export each that is this person's."
        )
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_name_and_a_phone_number_get_a_hint() {
        for (named, hint) in [
            ("Ida O'Brekke", "by name"),
            ("Ida <ida@example.org>", "address alone"),
            ("tel:+442079460958", "address alone"),
            ("+31 6 55512987", "0655512987"),
            ("+49 30 901820", "+49 (0)30901820"),
            ("+353 21 5550132", "0215550132"),
            ("06-55512987", "before 655512987"),
            ("0031655512987", "+31655512987"),
        ] {
            assert!(identifier_warning(named).unwrap().contains(hint), "{named}");
        }
        for named in [
            "ada@example.org",
            "C-17",
            "assistant",
            "4111 1111 1111 1111",
            "<EMAIL_ADDRESS_7f3a09c41be2d865>@ses_1",
        ] {
            assert_eq!(identifier_warning(named), None, "{named}");
        }
    }

    #[test]
    fn an_export_or_erasure_of_nothing_but_consents_says_so() {
        let export = ExportDataSubjectResponse { consents: vec![Default::default()], ..Default::default() };
        assert_eq!(export_warnings("C-17", &export), [NO_SESSION]);
        let statement = json!({ "result": "erased", "remains": { "no_session": "" } });
        assert_eq!(erasure_warnings("C-17", &statement), [NO_SESSION]);
    }

    #[test]
    fn a_part_to_review_warns() {
        let values = vec![aesp_proto::v1::SubjectValue::default()];
        let needs_review = Some(SubjectReview { values, ..SubjectReview::default() });
        let export = ExportDataSubjectResponse { needs_review, ..ExportDataSubjectResponse::default() };
        assert_eq!(export_warnings("C-17", &export), [REVIEW]);
    }

    #[test]
    fn values_of_a_session_without_recipients_warn() {
        let values = vec![aesp_proto::v1::SubjectValue { session_id: "ses_1".into(), ..Default::default() }];
        let mut export = ExportDataSubjectResponse { values, ..ExportDataSubjectResponse::default() };
        assert_eq!(export_warnings("C-17", &export), [NO_RECIPIENTS]);
        export.recipients.push(Default::default());
        assert!(export_warnings("C-17", &export).is_empty());
    }

    #[test]
    fn an_empty_answer_warns() {
        assert_eq!(export_warnings("Brekke", &ExportDataSubjectResponse::default()), [NOTHING, NAME]);
        assert_eq!(erasure_warnings("C-17", &json!({ "result": "nothing_found" })), [NOTHING]);
        assert!(erasure_warnings("C-17", &json!({ "result": "erased" })).is_empty());
    }

    #[test]
    fn an_export_names_the_other_identifiers_that_may_have_recipients() {
        let value = |data_type: &str| aesp_proto::v1::SubjectValue {
            data_type: data_type.into(),
            ..Default::default()
        };
        let warnings = |values| {
            export_warnings("ada@example.org", &ExportDataSubjectResponse { values, ..Default::default() })
                .concat()
        };
        assert!(warnings(vec![value("EMAIL_ADDRESS"), value("PHONE_NUMBER")]).contains("PHONE_NUMBER"));
        assert_eq!(warnings(vec![value("EMAIL_ADDRESS"), value("LOCATION")]), "");
        let needs_review =
            Some(SubjectReview { values: vec![value("PHONE_NUMBER")], ..SubjectReview::default() });
        let export = ExportDataSubjectResponse { needs_review, ..Default::default() };
        assert!(export_warnings("ada@example.org", &export).concat().contains("export each"));
    }
}
