//! Evidence, places and limits in JSON documents.

use std::sync::Arc;

use proptest::prelude::*;
use serde_json::json;

use super::{check_marked, drawn, mask, mask_with, tricky_text};
use crate::{Detector, Error, Finding, Hints, MAX_DEPTH, MAX_FINDINGS, MAX_NESTING, Place, fuzzing, texts};

fn scan(json: &str) -> Result<Vec<Finding>, Error> {
    Detector::builtin().scan(json.as_bytes(), &Hints::default())
}

#[track_caller]
fn check(cases: &[&str], hints: &Hints<'_>) {
    check_marked(cases, |json| mask_with(&Detector::builtin(), json, hints));
}

#[test]
fn keys_and_neighbours_are_evidence() {
    check(
        &[
            r#"{"FirstName":"«PERSON Ada»","LAST-NAME":"«PERSON Li»","customerSSN":«0 536904399»,"size":536904398}"#,
            r#"{"name":"«PERSON Ada Byron»","email":"«EMAIL_ADDRESS a@example.org»","city":"«LOCATION Leeds»"}"#,
            r#"{"users":{"u1":{"name":"«PERSON Ada»"}},"repository":{"name":"Engine","email":"«EMAIL_ADDRESS a@example.org»"}}"#,
            r#"{"name":"Lamp","file_name":"Notes","city":"Paris","owner":{"email":"«EMAIL_ADDRESS a@example.org»"}}"#,
            r#"{"name":{"first":"«PERSON Ada»"},"address":{"line1":"«LOCATION 1 Mill Lane»","city":"«LOCATION Leeds»"}}"#,
            r#"{"phones":["«PHONE_NUMBER 5550132»"],"phone":{"home":"«PHONE_NUMBER 5550133»","extension":"5550134"}}"#,
            r#"[{"name":"DB_PASSWORD","value":"«PASSWORD hunter22»"},{"name":"PORT","value":"5432"}]"#,
            r#"{"«EMAIL_ADDRESS ada@example.org»":{"order_id":"4111111111111111","version":"1.2.3.4","total_tokens":123456789012}}"#,
            r#"{"password":"","token":null,"email_verified":"yes","first_name":"N/A"}"#,
        ],
        &Hints::default(),
    );
}

#[test]
fn a_value_found_by_its_key_is_found_everywhere_in_its_document() {
    check(
        &[
            r#"{"content":[{"text":"«PERSON Ada» («US_SSN 536904399») likes Adams"}],"structuredContent":{"first_name":"«PERSON Ada»","ssn":«0 536904399»,"n":«0 536904399»}}"#,
            r#"{"last_name":"«PERSON Page»","Page":1,"cvv":"«CARD_SECURITY_CODE 123»","text":"123 items"}"#,
        ],
        &Hints::default(),
    );
    let known = [(Arc::clone(Detector::builtin().data_type("PERSON").unwrap()), "Zoë Q.".to_owned())];
    check(
        &[r#"["«PERSON Zo\u00eb Q.» and McZoë Q.",{"«PERSON Zoë Q.»":1}]"#],
        &Hints { schema: None, known: &known },
    );
}

#[test]
fn tokens_and_masks_are_left_alone() {
    check(
        &[
            r#"{"first_name":"«TOKEN \u003cPERSON_0123456789abcdef\u003e»","password":"«TOKEN <PASSWORD_0123456789abcdef>»"}"#,
            r#"{"address":"«TOKEN <LOCATION_0123456789abcdef>» or «EMAIL_ADDRESS a@example.org»"}"#,
            r#"{"password":"[PASSWORD]","secret":"[SECRET:4111111111111111]","pin":"************1111","email":"a***@example.org"}"#,
        ],
        &Hints::default(),
    );
}

#[test]
fn binary_content_is_one_finding() {
    let image = drawn(r#"{"data":"«BINARY {a20}/AKIA{B16}/{a22}»","type":"image"}"#);
    check(
        &[
            &image,
            r#"{"resource":{"blob":"«BINARY AAE=»","uri":"file:///a"},"data":"aGk="}"#,
            r#"{"type":"audio","data":"to «EMAIL_ADDRESS a@example.org»"}"#,
            r#"{"type":"image","data":"«CREDIT_CARD 4111111111111111»"}"#,
        ],
        &Hints::default(),
    );
    assert_eq!(
        texts(&[br#"[{"data":"aGk=","type":"image"},"{\"a\":\"x\\ny\"}",1]"#]).unwrap(),
        ["image", "x\ny"]
    );
}

#[test]
fn schemas_are_evidence() {
    let schema = json!({
        "allOf": [{ "$ref": "#" }, { "properties": { "who": { "items": { "$ref": "#/$defs/who" } } } }],
        "properties": {
            "a": { "writeOnly": true }, "b": { "format": "email" }, "c": { "contentEncoding": "base64" }, "email": { "x-data-type": "NONE" },
            "map": { "additionalProperties": { "x-data-type": "MEDICAL_RECORD_NUMBER" } },
        },
        "$defs": { "who": { "anyOf": [{ "type": "null" }, { "x-data-type": "PERSON" }] } },
    });
    let case = r#"{"a":"«PASSWORD x»","b":"«EMAIL_ADDRESS a@lan»","c":"«BINARY AAE=»","email":"help@example.org","map":{"k":«0 7»},"who":["«PERSON r2d2»"],"z":"«PERSON r2d2»!"}"#;
    check(&[case], &Hints { schema: Some(&schema), known: &[] });
}

#[test]
fn a_finding_says_where_it_is() {
    let json = r#"{"a/b":["\ud83d\ude00 é a\u0040x.org","{\"k\":\"é b\\u0040x.org\",\"ssn\":536904399}"],"c@x.org":1}"#;
    let findings = scan(json).unwrap();
    let places: Vec<_> = findings
        .iter()
        .map(|one| {
            (&*one.value, &json[one.span.clone()], one.depth, one.place, &*one.pointer, one.start..one.end)
        })
        .collect();
    let expected = [
        ("a@x.org", r"a\u0040x.org", 1, Place::Text, "/a~1b/0", 4..11),
        ("b@x.org", r"b\\u0040x.org", 2, Place::Text, "/a~1b/1", 8..20),
        ("536904399", "536904399", 1, Place::Number, "/a~1b/1", 28..37),
        ("c@x.org", "c@x.org", 1, Place::Name, "/c@x.org", 0..7),
    ];
    assert_eq!(places, expected);
}

#[test]
fn records_are_elements_and_entries_of_maps() {
    for json in [
        r#"[{"e":"a@x.org","more":{"e":"b@x.org"}},{"e":"c@x.org"}]"#,
        r#"{"u1":{"e":"a@x.org","address1":{"e":"b@x.org"}},"u2":{"f":"c@x.org"}}"#,
        r#"{"ada":{"e":"a@x.org","f":"b@x.org"},"bo":{"e":"c@x.org"}}"#,
        r#""{\"e\":\"a@x.org\",\"f\":\"b@x.org\"}\n{\"e\":\"c@x.org\"}""#,
    ] {
        let found = scan(json).unwrap();
        assert!(found[0].record == found[1].record && found[1].record != found[2].record, "{json}");
    }
}

#[test]
fn what_cannot_be_scanned_is_an_error() {
    assert!(scan("").unwrap().is_empty());
    for json in
        ["{", "[1,]", "01", "1.", "-", "\"a\nb\"", r#""\x""#, r#""\u12""#, "{} {}", "nul", r#"{"a" 1}"#]
    {
        assert!(matches!(scan(json), Err(Error::Malformed { .. })), "{json}");
    }
    let nested = |levels| "[".repeat(levels) + &"]".repeat(levels);
    assert!(scan(&nested(MAX_NESTING)).is_ok());
    assert_eq!(scan(&nested(MAX_NESTING + 1)).unwrap_err(), Error::TooDeep);
    let quoted = |levels| (0..levels).fold("a@x.org".to_owned(), |inner, _| json!([inner]).to_string());
    assert!(mask(&quoted(MAX_DEPTH)).contains("[EMAIL_ADDRESS]"));
    assert_eq!(scan(&quoted(MAX_DEPTH + 1)).unwrap_err(), Error::TooDeep);
    assert_eq!(
        scan(&json!("a@x.cc ".repeat(MAX_FINDINGS + 1)).to_string()).unwrap_err(),
        Error::TooManyFindings
    );
    let long_pointers = json!({ "k".repeat(20_000): "a@x.cc ".repeat(2_000) });
    assert_eq!(scan(&long_pointers.to_string()).unwrap_err(), Error::TooMuchWork);
}

proptest! {
    #[test]
    fn masking_leaves_valid_json(text in tricky_text(), key in tricky_text()) {
        fuzzing::detect(text.as_bytes());
        fuzzing::detect(json!({ &key: text, "address": key }).to_string().as_bytes());
    }
}

#[test]
fn a_model_gets_a_streams_running_text_joined_and_its_messages_apart() {
    let chunks: [&[u8]; 2] = [
        br#"{"message":"Looking at Bo Quist","text":"Ask Ing"}"#,
        br#"{"message":"Looking further","text":"rid Solheim"}"#,
    ];
    assert_eq!(texts(&chunks).unwrap(), ["Looking at Bo Quist", "Looking further", "Ask Ingrid Solheim"]);
}
