//! One value in which a query has joined several people's columns.

use std::collections::BTreeSet;

use aesp_detect::{Detector, Hints};

use crate::marked::check_texts;

/// Returns the values of each record in the answer to a query.
fn records(columns: &str, value: &str) -> Vec<Vec<String>> {
    let builtin = Detector::builtin();
    let detector = builtin.with_aliases(&builtin.aliases_in(&format!("select {columns} j from people")));
    let findings = detector.scan_text(&format!("[{{'j': '{value}'}}]"), &Hints::default()).unwrap();
    let records = findings.chunk_by(|one, next| one.record == next.record);
    records.map(|record| record.iter().map(|finding| finding.value.clone()).collect()).collect()
}

#[test]
fn each_joined_row_is_a_record_and_its_signs_stay() {
    let expected = [["Angove", "an@example.org", "TR1 2HX"], ["Bolitho", "bo@example.org", "TR9 9ZZ"]];
    for (columns, value) in [
        (
            "json_group_array(json_array(last_name, email, zip))",
            r#"[["Angove","an@example.org","TR1 2HX"],["Bolitho","bo@example.org","TR9 9ZZ"]]"#,
        ),
        (
            "json_group_object(email, json_array(last_name, zip))",
            r#"{"an@example.org":["Angove","TR1 2HX"],"bo@example.org":["Bolitho","TR9 9ZZ"]}"#,
        ),
        (
            "group_concat(last_name || ': ' || email || ', ' || zip, '; ')",
            "Angove: an@example.org, TR1 2HX; Bolitho: bo@example.org, TR9 9ZZ",
        ),
        (
            "group_concat(last_name || ',' || email || ',' || zip, char(10))",
            r"Angove,an@example.org,TR1 2HX\nBolitho,bo@example.org,TR9 9ZZ",
        ),
    ] {
        let found = Vec::from_iter(records(columns, value).into_iter().map(BTreeSet::from_iter));
        assert_eq!(found, expected.map(|record| BTreeSet::from(record.map(String::from))), "{columns}");
    }
}

#[test]
fn a_list_ends_with_its_string() {
    let value = "Angove,Bolitho,Carlyon', 'e': 'an@example.org,bo@example.org,ca@example.org', 'd': '1961-02-03,1962-03-04,1963-04-05";
    assert_eq!(records("group_concat(last_name)", value)[0][0], "Angove,Bolitho,Carlyon");
}

#[test]
fn a_date_of_python_is_a_cell_of_its_tuple() {
    check_texts(&[
        "[(1, '«PERSON John»', '«PERSON Smith»', '«EMAIL_ADDRESS js@example.org»', datetime.date(«DATE_OF_BIRTH 1955, 2, 9»), datetime.datetime(2024, 1, 2, 10, 3)), (2, '«PERSON Mary»', '«PERSON Jones»', '«EMAIL_ADDRESS mj@example.org»', datetime.datetime(«DATE_OF_BIRTH 1965, 1, 9», 0, 0), None)]",
    ]);
}
