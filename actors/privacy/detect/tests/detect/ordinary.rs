//! Members that are passed give the findings that they give when they are judged.

use std::collections::BTreeMap;

use proptest::{prelude::*, sample::select};

use aesp_detect::{Detector, Hints};

const NAMES: &str = "id|url|name|type|data|blob|uri|code|login|author|email|city|value|key|label|text|price|salary|cpu|department|items|\
    version|order_id|witness_name|passwords|passwords__admin|jwt|offices|address|dob|year|number|columns|rows|kind|created_at|S|user|owner|customer|7|\
    repository|team|home|where do you live|account|reach|full_name|watchers|driver|children|Party|2024-05-16|line1|attributes|wife|sort_code";
const VALUES: &str = r#"null|true|false|42|4111111111111111|"4111111111111111"|"4111111111111112"|"ada@example.org"|"Ada Quill"|"Quill"|"Emma"|"image"|"email"|"Secret"|"Toys"|"10.1.2.3"|"2025-03-03T10:00:00Z"|"1984-02-01"|"aGVsbG8gYWRhQGV4YW1wbGUub3Jn"|"aGk="|"password=hunter22"|"https://example.org/Quill/1"|"hunter22"|"Springfield"|"stainless steel"|"requirepass hunter22"|"run --password hunter22"|"12 Fore St"|"9 Mill Hill"|"TR1 2AB"|"by the mill"|"020 7946 0958"|"[1, 2]"|"git@example.org:a/b.git"|"16:00:00"|"dob:1984-02-01"|"Toys and games"|"Quill/Ada-Web"|"https://example.org/Ada/Quill/issues{/number}"|"git://example.org/Quill.git"|"last_name"|"TREW,ANN"|"44881234"|"Damrak 7"|"--password"|"QuillAda.pdf"|"-phunter22"|"qu**ill**"|"x02079460958"|"ada.quill"|[]|"""#;

/// `@` stands before each name.
fn document() -> impl Strategy<Value = String> {
    let scalar = select(VALUES.split('|').map(String::from).collect::<Vec<_>>());
    scalar.prop_recursive(3, 40, 6, |value| {
        let member = (select(NAMES.split('|').collect::<Vec<_>>()), value.clone());
        let record = prop::collection::vec(member, 0..7).prop_map(|members| {
            let members: Vec<_> =
                members.iter().map(|(name, value)| format!(r#""@{name}": {value}"#)).collect();
            format!("{{{}}}", members.join(", "))
        });
        let list = prop::collection::vec(prop_oneof![2 => record.clone(), 1 => value], 1..4)
            .prop_map(|items| format!("[{}]", items.join(",")));
        prop_oneof![3 => record, 1 => list]
    })
}

/// Writes the first letter of each name as an escape, with which no member is passed.
fn escaped(document: &str) -> String {
    let mut pieces = document.split("\"@");
    let first = pieces.next().unwrap().to_owned();
    pieces.fold(first, |json, piece| format!(r#"{json}"\u{:04x}{}"#, piece.as_bytes()[0], &piece[1..]))
}

/// Writes each name as it is, with spaces that keep all offsets those of [`escaped`].
fn plain(document: &str) -> String {
    document.replace("\"@", "\"").replace("\":", "\":     ")
}

/// Leaves out the opened document, which has the names as they were written.
fn findings(detector: &Detector, json: &str) -> Vec<String> {
    let mut findings = detector.scan(json.as_bytes(), &Hints::default()).unwrap();
    for finding in &mut findings {
        finding.opened = None;
    }
    findings.iter().map(|finding| format!("{finding:?}")).collect()
}

#[test]
fn a_record_under_a_numbered_name_is_judged_alike_with_and_without_the_shortcuts() {
    let json = r#"[{"address": "stainless steel", "line1": {"data": "Ada Quill", "passwords__admin": "12 Fore St"}}]"#;
    let builtin = Detector::builtin();
    assert_eq!(findings(&builtin.with_aliases(&BTreeMap::new()), json), findings(&builtin, json));
}

proptest! {
    #[test]
    fn passing_members_changes_no_finding(document in document()) {
        let detector = Detector::builtin();
        // This scan also has the names kept, as passing needs.
        let judged = findings(&detector, &escaped(&document));
        prop_assert_eq!(findings(&detector, &plain(&document)), judged);
    }

    #[test]
    fn the_shortcuts_for_the_built_in_keys_change_no_finding(document in document()) {
        let builtin = Detector::builtin();
        let with_copied_keys = builtin.with_aliases(&BTreeMap::new());
        let json = plain(&document);
        let judged = findings(&with_copied_keys, &json);
        // The first scan has the names kept.
        for _ in 0..2 {
            prop_assert_eq!(&findings(&builtin, &json), &judged);
        }
    }
}
