//! Finds whole addresses amid a text by their form: a street of a usual form, then a town with its postcode.
//!
//! Firms have such addresses too, so the caller decides whether a person stands near one.

use std::{ops::Range, sync::LazyLock};

use regex::bytes::Regex;

use super::{MAX_BYTES, is_address};
use crate::patterns::ascii;

/// How many parts, such as a flat and a town, stand between a street and its postcode at most.
const MAX_BETWEEN: usize = 3;
const MAX_STREET_WORDS: usize = 6;

/// A postcode after its state, one of Britain or Canada, or one before its town.
static POSTCODE: LazyLock<Regex> = LazyLock::new(|| {
    ascii(
        r"(?x) \ [A-Z]{2,3}\ \d{4,5}(?:-\d{4})?\b
      | \b(?:[A-Z]{1,2}\d[A-Z\d]?\ \d[A-Z]{2}|[A-Z]\d[A-Z]\ \d[A-Z]\d)\b
      | (?:,\ |\n)\d{4,5}(?:\ [A-Z]{2})?\ [A-Z\xC3-\xC5][a-z\x80-\xC5-]+",
    )
});

/// Returns the addresses of a text, in order. One may have several lines.
pub fn in_text(text: &str) -> Vec<Range<usize>> {
    let mut addresses: Vec<Range<usize>> = Vec::new();
    for postcode in POSTCODE.find_iter(text.as_bytes()) {
        let end = text.floor_char_boundary(postcode.end());
        let floor = addresses.last().map_or(0, |last| last.end).max(end.saturating_sub(MAX_BYTES));
        let near = &text[text.ceil_char_boundary(floor)..end];
        addresses.extend(address_length(near).map(|length| end - length..end));
    }
    addresses
}

/// Returns the length of the address that a text ends with.
fn address_length(text: &str) -> Option<usize> {
    let mut rest = text;
    for _ in 0..=MAX_BETWEEN {
        let (before, part) = rest.rsplit_once([',', '\n'])?;
        // A comma without a space parts cells.
        let is_cell = rest[before.len()..].starts_with(',') && !part.starts_with([' ', '\r', '\n']);
        if is_cell || !is_capitalised(part) {
            return None;
        }
        rest = before.trim_end_matches(['\r', ',']);
        if let Some(street) = street_ending(rest) {
            return Some(text.len() - rest.len() + street.len());
        }
    }
    None
}

fn is_capitalised(part: &str) -> bool {
    let is_word = |word: &str| {
        word.starts_with(|first: char| first.is_uppercase() || first.is_ascii_digit() || first == '#')
    };
    !part.trim_ascii().is_empty()
        && !part.contains([':', '|', '"', '@'])
        && part.split_ascii_whitespace().all(is_word)
}

/// Returns the shortest street that a text ends with.
fn street_ending(text: &str) -> Option<&str> {
    let part = text.rsplit(|sign| ",\n([{<>\"`=:;|".contains(sign)).next()?;
    let starts = part.rmatch_indices(' ').map(|(at, _)| at + 1).chain([0]);
    starts
        .take(MAX_STREET_WORDS)
        .map(|start| part[start..].trim_start_matches(|first: char| !first.is_alphanumeric()))
        .find(|street| is_address(street))
}
