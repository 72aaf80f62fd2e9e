//! Binary files that a tool returns as text.

use aesp_detect::{Detector, Hints, with_covered};
use serde_json::json;

fn types(text: &str) -> Vec<String> {
    let json = json!({ "text": text }).to_string();
    let findings = Detector::builtin().scan(json.as_bytes(), &Hints::default()).unwrap();
    with_covered(&findings).map(|finding| finding.data_type.name.clone()).collect()
}

#[test]
fn a_database_is_binary_and_covers_what_is_found_in_it() {
    let database = "SQLite format 3\0\u{10}\0\u{1}\u{1}\0\0\0\0\0\u{2}\u{17}Eluned\u{1} ep@example.org \u{4}";
    assert_eq!(types(database), ["BINARY", "EMAIL_ADDRESS"]);
}

#[test]
fn a_log_with_a_hole_and_a_list_of_files_are_text() {
    for text in [
        "\u{1b}[1mstarted\u{1b}[0m\n\0\0\0\0\0\0\0\0started\n",
        "a.txt\0b.txt\0\u{1}c.txt\0",
        "ok\u{1}\0\0\0\0",
    ] {
        assert_eq!(types(text), [""; 0], "{text:?}");
    }
}
