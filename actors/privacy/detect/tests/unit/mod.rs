//! What callers of the detector see.

mod documents;
mod keys;
#[expect(dead_code, reason = "the integration tests use the rest")]
#[path = "../../tests/detect/marked.rs"]
mod marked;
mod streams;
mod tables;

use proptest::prelude::*;

use self::marked::{check_marked, drawn, mask, mask_with};
use crate::{Detector, Hints, fuzzing::masked};

/// Text made of values, keys and the signs that the scan stops at.
fn tricky_text() -> impl Strategy<Value = String> {
    let pieces = "ada@example.org|4111 1111 1111 1111|+44 20 7946 0958|536-90-4399|<PERSON_0123456789abcdef>|Zoë Quill|Quill. Zoë\n|name|email|\
        first_name|password|address|phone|ssn|card|dob|id|badge|B-12|Blue Heron|http://|%40|%2|\\n|\\u00|fe80::1|::|: |=|'|\"|{|}|[|]|,|\n|\r\n| |. |@|\
        [\"password\",\"|{\"name\":\"|\",\"value\":\"|<name>|</name>|BEGIN:VCARD\nFN:|=?UTF-8?Q?|&amp;|''|name,dob\n|\\|é|密|😀|***|-----BEGIN PRIVATE KEY-----|-----END PRIVATE KEY-----|Bearer |password is |(|-|+|\t|.org|\
        \u{a0}|\u{200b}|\u{2011}|４|\x1b[0m|\x1b]8;;|&nbsp;|&#64;|=20|=\n|%C2%A0|\\xa0|_|Cookie: sid=|Authorization: Basic ";
    let pieces: Vec<_> = pieces.split('|').map(String::from).collect();
    let piece = prop_oneof![12 => prop::sample::select(pieces), 2 => "[0-9]{1,11}", 1 => "[A-Za-z0-9]{1,70}", 1 => "\\PC{1,3}"];
    prop::collection::vec(piece, 0..40).prop_map(|pieces| pieces.concat())
}
