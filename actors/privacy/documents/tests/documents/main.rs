//! What holds for all documents.
#![cfg(test)]

mod cards;
mod hl7;
mod mail;
mod markup;

use aesp_documents::read;
use aesp_record_model::{
    Event, Input, Records,
    testing::{Common, read_with},
};
use proptest::prelude::*;

/// Compares what is found in each text with its outline, and reports all differences.
#[track_caller]
fn check(cases: &[(&str, &str)]) {
    let mut differences = String::new();
    for (text, expected) in cases {
        let found = read_with(read, text);
        if found != *expected {
            differences += &format!("\n{text:?}\n   found {found:?}\nexpected {expected:?}\n");
        }
        for (at, _) in text.char_indices() {
            check_ranges(&text[..at], 0);
            check_ranges(text, at);
        }
    }
    assert!(differences.is_empty(), "{differences}");
}

/// Returns the parts of a text that are left for other readers.
fn unread(text: &str) -> Vec<&str> {
    let mut ranges = read(Input { text, start: 0, vocabulary: &Common }, &mut Records::default());
    ranges.push(text.len()..text.len());
    let mut start = 0;
    let gaps = ranges.iter().map(|range| text[std::mem::replace(&mut start, range.end)..range.start].trim());
    gaps.filter(|gap| !gap.is_empty()).collect()
}

/// Checks that events are balanced, that containers enclose their values, and that all ranges lie in the part.
fn check_ranges(text: &str, start: usize) {
    let mut records = Records::default();
    let ranges = read(Input { text, start, vocabulary: &Common }, &mut records);
    assert_eq!(records.depth(), 0, "{text:?}");
    let mut end = start;
    for range in ranges {
        assert!(end <= range.start && text.get(range.clone()).is_some(), "{text:?}");
        end = range.end;
    }
    let mut open = Vec::new();
    for event in records.events() {
        match event {
            Event::Open { start, .. } => open.push(*start..*start),
            Event::Value(value) => {
                assert!(start <= value.span.start && text.get(value.span.clone()).is_some(), "{text:?}");
                let container = open.last_mut().unwrap();
                assert!(container.start <= value.span.start, "{text:?}");
                container.end = container.end.max(value.span.end);
            }
            Event::Close { end } => {
                let container = open.pop().unwrap();
                assert!(container.end <= *end && text.get(container.start..*end).is_some(), "{text:?}");
            }
        }
    }
}

#[test]
fn running_text_is_left_for_other_readers() {
    let page =
        "<p class=\"a\">Name: Ada</p>\n<script>token = 'x'</script><!-- pass: y -->\n<a href=\"?token=z\">";
    assert_eq!(unread(page), ["Name: Ada", "token = 'x'", "<!-- pass: y -->", "?token=z"]);
    let settings = "<db>\n <password>a b</password>\n <url>Server=a;Pwd=b</url>\n</db>";
    assert_eq!(unread(settings), ["Server=a;Pwd=b"]);
    assert_eq!(unread("BEGIN:VCARD\nFN:Ada\nNOTE:ssn: 1\nEND:VCARD"), ["NOTE:ssn: 1"]);
    assert_eq!(unread("MSH|^~\\&|A\rPID|1\rNTE|1||dob: 1984"), ["NTE|1||dob: 1984"]);
    let code = "fn f<I, P>(a: Vec<String>, b: Option<I>, c: Box<P>) -> bool { a < b && c > d }";
    assert_eq!(unread(code), [code]);
    let mentions = "run(name='<input>') # <HEADER>, then <style>";
    assert_eq!(unread(mentions), [mentions]);
}

#[test]
fn hostile_text_takes_linear_time() {
    let units = [
        "<a>",
        "<x>",
        "</x>",
        "<x y=\"",
        "<x y='<x y=\"",
        "<!--",
        "<![CDATA[",
        "<script>",
        "<x y={",
        "<table><tr><td>a",
        "<dl><dt>name<dd>a",
        "<label>",
        "<name>a",
        "<x name=\"ssn\"><value>",
        "N:a\n ",
        "To: a,\n",
        "a@",
        "<a@b> ",
        "\"A\" <",
        "PID|\\r",
    ];
    for unit in units {
        check_ranges(&unit.repeat(2_000), 0);
    }
}

#[rustfmt::skip]
const PARTS: &[&str] = &[
    "<name>", "</name>", "<x ", "name=", "\"ssn\"", " value=", "\"", "'", "\\", ">", "/>", "<", "</", "<table>", "<tr>", "<td>", "<th>", "</table>",
    "<dt>", "<dd>", "<b>", "</b>", "<label>", "<input ", "<!--", "-->", "<![CDATA[", "]]>", "<key>", "<value>", "&nbsp;", "{", "\n", "\r\n", "\n ", "\n+",
    " ", ":", ";", ",", "=", "é", "名", "\u{feff}", "Ada", "BEGIN:VCARD\n", "N", "ATTENDEE;CN=", ";QUOTED-PRINTABLE", "From: ", "Subject:",
    "a@b.example", "(", ")", " wrote:", "=?", "MSH|^~\\&|", "PID|", "||", "^",
];

proptest! {
    #[test]
    fn any_mixture_gives_sound_ranges(parts in prop::collection::vec(prop::sample::select(PARTS), 0..40)) {
        check_ranges(&parts.concat(), 0);
    }
}
