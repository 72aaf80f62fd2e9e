//! The allow-list.

use std::sync::Arc;

use serde_json::{Value, json};

use aesp_detect::{AllowList, Allowance, Detector, Hints};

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
fn a_pointer_reaches_the_records_of_a_text() {
    for (pointer, text) in [
        ("/*/author", "[{'author': 'Ada Quillon', 'last_name': 'Renner'}]"),
        ("/0/author", "author,last_name\nAda Quillon,Renner\n"),
        ("/author", "| author | last_name |\n|---|---|\n| Ada Quillon | Renner |\n"),
        ("/*/desk", "desk,last_name\nhelp@example.org,Renner\n"),
        ("/*/2", "[(1, None, 'help@example.org', 'x', {'last_name': 'Renner'})]"),
        ("/books/*/author", "INSERT INTO books (author, last_name) VALUES ('Ada O''Quillon', 'Renner');"),
        ("/*/author", "INSERT INTO books (author, last_name) VALUES ('Ada Quillon', 'Renner');"),
        ("/books/*/author", "books:\n  - author: Ada Quillon\nlast_name: Renner\n"),
        ("/books", "books:\n  - author: Ada Quillon\n    note: ask help@example.org\nlast_name: Renner\n"),
        ("/site/help/email", "last_name = \"Renner\"\n[site.help]\nemail = \"help@example.org\"\n"),
        ("/*/app.help/email", "- app.help:\n    email: help@example.org\n  last_name: Renner\n"),
        ("/help/email", "help.email=help@example.org\nlast_name=Renner\n"),
        ("/book/author", "<book><author>Ada Quillon</author><last_name>Renner</last_name></book>"),
    ] {
        let result = json!({ "content": [{ "type": "text", "text": text }], "structuredContent": { "content": text } });
        assert_eq!(left(&json!({ "pointers": [pointer] }), &result), ["Renner"; 2], "{text}");
        assert!(left(&json!({ "pointers": ["/*/other"] }), &result).len() > 2, "{text}");
    }
}

#[test]
fn a_pointer_allows_no_other_row_and_nothing_after_a_label() {
    let rows = json!("author,title\nAda Quillon,Tides\nTobias Renner,Dunes\n");
    assert_eq!(left(&json!({ "pointers": ["/0/author"] }), &rows), ["Tobias Renner"]);
    let prose = json!("Author: Ada Quillon wrote to marit@example.org about it.");
    assert_eq!(left(&json!({ "pointers": ["/Author"] }), &prose), ["marit@example.org"]);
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

#[test]
fn an_allowed_name_is_not_sought_in_other_spellings() {
    let allowed = json!({ "values": ["Acme Widgets"] });
    let note = "see acme_widgets, ACME WIDGETS and Widgets";
    assert_eq!(left(&allowed, &json!({ "customer_name": "Acme Widgets", "note": note })), [""; 0]);
    let document = json!({ "customer_name": "Acme Widgets", "last_name": "Widgets", "note": "ask Widgets" });
    assert_eq!(left(&allowed, &document), ["Widgets", "Widgets"]);
}
