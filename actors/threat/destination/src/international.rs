//! Finds mail addresses in scripts beyond Latin, Greek and Cyrillic. Some have no spaces, so an address can have several readings.

use unicode_normalization::char::is_combining_mark;

use super::{Destination, Found, Kind, is_unspaced};

/// Source: RFC 5321 §4.5.3.1, which counts bytes.
const MAX_NAME_CHARS: usize = 64;
const MAX_DOMAIN_CHARS: usize = 255;
/// In a script without spaces, a name may begin at any of so many letters before the `@`.
const MAX_UNSPACED_CHARS: usize = 12;

/// Calls `found` with each reading of each such address.
pub(super) fn in_text<'a>(text: &'a str, found: &mut impl FnMut(Found<'a>)) {
    if text.is_ascii() {
        return;
    }
    for (at, _) in text.match_indices('@') {
        let Some(length) = domain_length(&text[at + 1..]) else { continue };
        let readings = starts(&text[..at]).into_iter().map(|start| &text[start..=at + length]);
        for written in readings.filter(|written| written.contains(|c| c > '\u{52f}')) {
            if let Some(destination) = Destination::parse(written).filter(|one| one.kind == Kind::Email) {
                found(Found { destination, written, before: "", after: "" });
            }
        }
    }
}

/// Returns where a name that ends with this text may begin.
fn starts(before: &str) -> Vec<usize> {
    let name = before
        .char_indices()
        .rev()
        .take(MAX_NAME_CHARS)
        .take_while(|(_, c)| is_part(*c) || "_+".contains(*c));
    let mut starts = Vec::new();
    let mut first = None;
    for (count, (at, c)) in name.enumerate() {
        if is_unspaced(c) && (starts.is_empty() || count < MAX_UNSPACED_CHARS) {
            starts.extend(first);
        }
        if c.is_alphanumeric() {
            first = Some(at);
        }
    }
    starts.extend(first);
    starts.dedup();
    starts
}

/// Returns the length of the domain with which a text begins, if it does. Words without spaces after an ASCII ending are no part of it.
fn domain_length(after: &str) -> Option<usize> {
    let length = after.chars().take(MAX_DOMAIN_CHARS).take_while(|c| is_part(*c)).map(char::len_utf8).sum();
    let domain = after[..length].trim_end_matches(['.', '-']);
    let bare = domain.trim_end_matches(is_unspaced);
    let domain = if bare.ends_with('.') { domain } else { bare };
    domain.contains('.').then_some(domain.len())
}

fn is_part(c: char) -> bool {
    c.is_alphanumeric() || is_combining_mark(c) || ".-".contains(c)
}
