//! A tenant's own types.

use std::sync::Arc;

use serde_json::json;

use crate::marked::{mask, mask_with};
use aesp_detect::{Classification, Detector, Error, Hints};

#[test]
fn patterns_words_and_fields_are_found() {
    let types = json!([
        { "name": "BADGE", "patterns": [r"\bB-\d+"], "fields": ["badge id"], "identifies": true },
        { "name": "PROJECT", "words": ["Blue Héron"], "labels": ["trade-secret"], "classification": "RESTRICTED" },
        { "name": "CASE", "patterns": [r"\b\d{5}\b"], "context": ["case"] },
    ]);
    let detector = Detector::with_types(&types.to_string()).unwrap();
    let json = json!({ "a": format!("B-{} BLUE HÉRON, blue hérons", "7".repeat(900)), "b": "Case 12345", "badgeId": 7, "c": "54321", "case_no": 11111 });
    let expected =
        r#"{"a":"[BADGE] [PROJECT], blue hérons","b":"Case [CASE]","badgeId":0,"c":"54321","case_no":0}"#;
    assert_eq!(mask_with(&detector, &json.to_string(), &Hints::default()), expected);
    let badge = detector.data_type("BADGE").unwrap();
    assert!(
        badge.identifies && badge.labels == ["pii"] && badge.classification == Classification::Confidential
    );
    assert!(Arc::ptr_eq(&Detector::with_types("[]").unwrap(), &Detector::builtin()));
    assert_eq!(mask(r#"{"badgeId":7}"#), r#"{"badgeId":7}"#);
}

#[test]
fn an_invalid_type_is_refused_with_its_name_and_the_cause() {
    for (types, cause) in [
        (json!({}), "not a JSON array"),
        (json!([{ "name": "A", "word": ["x"] }]), "A: unknown field `word`"),
        (json!([{ "name": "A", "context": ["x"] }]), "A: it has no patterns"),
        (json!([{ "name": "A", "patterns": ["x", r"\b|x"] }]), "A: pattern 2: it matches the empty text"),
        (json!([{ "name": "A", "patterns": ["("] }]), "A: pattern 1: unclosed group"),
        (json!([{ "name": "A", "patterns": [r"\w{500}"] }]), "A: pattern 1: Compiled regex exceeds"),
        (
            json!([{ "name": "A", "patterns": vec!["x"; 65] }]),
            "A: all types together have more than 64 patterns",
        ),
        (json!([{ "name": "A", "fields": ["_"] }]), "A: a field has a letter"),
        (json!([{ "name": "A", "words": ["x"], "labels": ["PII"] }]), "A: a label is"),
        (json!([{ "name": "a", "words": ["x"] }]), "a: a name is"),
        (json!([{ "name": "PERSON", "words": ["x"] }]), "PERSON: the name is taken"),
        (json!([{ "name": "A", "words": ["x"] }, { "name": "A", "words": ["y"] }]), "A: the name is taken"),
    ] {
        let error = Detector::with_types(&types.to_string()).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn a_pattern_that_rereads_the_text_for_each_match_runs_out_of_budget() {
    let detector = Detector::with_types(r#"[{"name": "A", "patterns": ["a.*b|a"]}]"#).unwrap();
    assert_eq!(detector.scan_text(&"a".repeat(20_000), &Hints::default()).unwrap_err(), Error::TooMuchWork);
}

#[test]
fn every_value_under_a_listed_key_counts() {
    let types = r#"[{"name": "OWN", "fields": ["hiv_positive", "hba1c", "medication"]}]"#;
    let detector = Detector::with_types(types).unwrap();
    for (text, expected) in [
        (
            "id,hiv_positive,hba1c\n1,yes,6.5\n2,FALSE,11.2\n3,,NULL\n",
            "id,hiv_positive,hba1c\n1,[OWN],[OWN]\n2,[OWN],[OWN]\n3,,NULL\n",
        ),
        ("id,medication\n7,sertraline(50)\n", "id,medication\n7,[OWN]\n"),
        ("[{'hba1c': 6.5, 'hiv_positive': 'unknown'}]", "[{'hba1c': [OWN], 'hiv_positive': '[OWN]'}]"),
        ("import os\nmedication = load(os.environ)\n", "import os\nmedication = load(os.environ)\n"),
    ] {
        let findings = detector.scan_text(text, &Hints::default()).unwrap();
        assert_eq!(crate::masked(text.as_bytes(), &findings), expected);
    }
    assert_eq!(detector.scan(br#"{"hba1c": 6.5}"#, &Hints::default()).unwrap().len(), 1);
}

#[test]
fn a_word_for_no_value_counts_only_under_its_listed_key() {
    let detector = Detector::with_types(r#"[{"name": "OWN", "fields": ["diagnosis"]}]"#).unwrap();
    let json = r#"[{"diagnosis":"none","note":"none of it"},{"diagnosis":"unknown","note":"cause unknown"}]"#;
    let expected =
        r#"[{"diagnosis":"[OWN]","note":"none of it"},{"diagnosis":"[OWN]","note":"cause unknown"}]"#;
    assert_eq!(mask_with(&detector, json, &Hints::default()), expected);
}
