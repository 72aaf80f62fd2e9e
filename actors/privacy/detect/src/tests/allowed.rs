//! The allow-list.

use std::sync::Arc;

use serde_json::{Value, json};

use crate::{AllowList, Allowance, Detector, Hints};

fn entry(written: &Value) -> Result<Allowance, String> {
    let list = |name: &str| serde_json::from_value::<Vec<String>>(written[name].clone()).unwrap_or_default();
    Allowance::new(list("types"), list("values"), &list("patterns"), list("pointers"))
}

/// Returns the values that are still findings. The value `protected@example.org` is protected.
fn left(written: &Value, document: &Value) -> Vec<String> {
    let json = document.to_string().into_bytes();
    let mut findings = Detector::builtin().scan(&json, &Hints::default()).unwrap();
    let list = AllowList::from_iter([Arc::new(entry(written).unwrap())]);
    list.apply(&json, &mut findings, |value| value == "protected@example.org");
    findings.into_iter().map(|finding| finding.value).collect()
}

#[test]
fn values_and_patterns_match_whole_findings_of_their_types() {
    let document = json!(["help@example.org", "selfhelp@example.org", "protected@example.org", "10.1.2.3"]);
    let by_value = json!({ "values": ["help@example.org", "10.1.2.3"], "types": ["EMAIL_ADDRESS"] });
    assert_eq!(left(&by_value, &document), ["selfhelp@example.org", "protected@example.org", "10.1.2.3"]);
    let by_pattern = json!({ "patterns": [r"(help|protected)@example\.org", r"10\..+"] });
    assert_eq!(left(&by_pattern, &document), ["selfhelp@example.org", "protected@example.org"]);
}

#[test]
fn a_pointer_covers_both_copies_of_an_mcp_result_and_its_value_is_not_spread() {
    let own = json!({ "books": [{ "writer": { "last_name": "Quillon" } }], "note": "by Quillon", "last_name": "Renner" });
    let result =
        json!({ "content": [{ "type": "text", "text": own.to_string() }], "structuredContent": own });
    let written = json!({ "pointers": ["/books/*/writer"] });
    assert_eq!(left(&written, &result), ["Renner"; 2]);
    let also_a_customer = json!({ "books": [{ "writer": { "last_name": "Quillon" } }], "note": "by Quillon", "surname": "Quillon" });
    assert_eq!(left(&written, &also_a_customer), ["Quillon"; 2]);
}

#[test]
fn an_entry_that_allows_nothing_or_everything_is_refused() {
    for (written, why) in [
        (json!({ "types": ["PERSON"] }), "no values, patterns or pointers"),
        (json!({ "values": [" Ada"] }), "value 1"),
        (json!({ "patterns": [".*"] }), "every value"),
        (json!({ "patterns": [r"\S+"] }), "every value"),
        (json!({ "patterns": ["a", "("] }), "pattern 2"),
        (json!({ "patterns": ["a)|(b"] }), "pattern 1"),
        (json!({ "pointers": [""] }), "every place"),
        (json!({ "pointers": ["/*/*"] }), "every place"),
        (json!({ "pointers": ["/structuredContent"] }), "every place"),
        (json!({ "pointers": ["author.name"] }), "no JSON pointer"),
        (json!({ "pointers": ["/auth*"] }), "no JSON pointer"),
    ] {
        let refusal = entry(&written).unwrap_err();
        assert!(refusal.contains(why), "{written}: {refusal}");
    }
}
