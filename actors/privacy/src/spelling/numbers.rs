//! The quotes around a masked number, which keep JSON and Python's `repr` well-formed.

use std::ops::Range;

use aesp_detect::{Finding, Place};

use super::QUOTE;

/// What may follow a member's value inside a JSON string. The last one ends that string.
const ENDS: [&str; 5] = [",", "}", "\\n", "\\r", "\""];

/// Returns the quote for the mask of a number in a text: a number of JSON, or an integer after a key in quotes.
pub(crate) fn quote_for_number(raw: &[u8], finding: &Finding) -> Option<char> {
    if finding.place == Place::Number {
        return (finding.depth > 0).then_some('"');
    }
    let written = &raw[finding.span.clone()];
    let is_integer = written.iter().all(u8::is_ascii_digit) && written == finding.value.as_bytes();
    if finding.place != Place::Text || written.is_empty() || !is_integer {
        return None;
    }
    let after = raw[finding.span.end..].trim_ascii_start();
    if !ENDS.iter().any(|end| after.starts_with(end.as_bytes())) {
        return None;
    }
    let before = &raw[..finding.span.start];
    if ends_with_key(before, "'") {
        return Some('\'');
    }
    (finding.depth == 1 && ends_with_key(before, QUOTE)).then_some('"')
}

/// Returns the span of a token with its quotes, if it stands as in `'phone': '…'`.
pub(super) fn in_single_quotes(raw: &[u8], token: &Finding) -> Option<Range<usize>> {
    let before = raw[..token.span.start].strip_suffix(b"'")?;
    let is_closed = raw[token.span.end..].starts_with(b"'");
    (is_closed && ends_with_key(before, "'")).then(|| before.len()..token.span.end + 1)
}

/// Returns whether a text ends with a key in these quotes, and a colon. Doubled or escaped quotes belong to a string inside another.
fn ends_with_key(text: &[u8], quote: &str) -> bool {
    let Some(key) = text.trim_ascii_end().strip_suffix(b":") else { return false };
    let Some(name) = key.strip_suffix(quote.as_bytes()) else { return false };
    name.last().is_some_and(|last| !b"\\\"'".contains(last))
}

/// Returns whether a value stands as an item of a list does, in a piece of JSON. `before` and `after` lie in a JSON string.
pub(super) fn is_item(before: &[u8], after: &[u8]) -> bool {
    let is_opened =
        matches!(before.trim_ascii_end(), [.., b'[' | b','] | [.., b'\\', b'n']) || before.ends_with(b"  ");
    is_opened && matches!(after.trim_ascii_start(), [b']' | b',' | b'"', ..] | [b'\\', b'n' | b'r', ..])
}
