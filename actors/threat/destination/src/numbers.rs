//! Finds IBANs and phone numbers, however their characters are grouped or wrapped.

use std::{ops::RangeInclusive, sync::LazyLock};

use regex::Regex;

use super::{Destination, Found, PHONE_DIGITS, is_separator};

/// The most characters between two groups: a line break with the indent or the quotation marks of the next line.
const MAX_GAP_CHARS: usize = 8;
/// Source: ISO 13616.
const IBAN_LENGTHS: RangeInclusive<usize> = 15..=34;
/// Source: ITU-T E.164, by which a number has at most 15 digits; `00` may precede them.
const PHONE_LENGTHS: RangeInclusive<usize> = PHONE_DIGITS..=17;

/// A country with check digits; a country code, trunk prefix or area code.
static STARTS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?-u:\b)(?:[a-zA-Z]{2}[0-9]{2}|0[0-9]|[0-9]{3}/[0-9]{3}-)|\+[0-9]|\([0-9]{3}\)")
        .expect("the pattern is valid")
});

/// Calls `found` with each number. The next word may look like one more group, so each end of a group counts.
pub(super) fn in_text<'a>(text: &'a str, found: &mut impl FnMut(Found<'a>)) {
    for start in STARTS.find_iter(text) {
        let (before, rest) = text.split_at(start.start());
        let is_fraction = before.strip_suffix('.').is_some_and(|whole| whole.ends_with(char::is_numeric));
        if is_fraction {
            continue;
        }
        each_end(rest, &mut |compact, end| {
            let (written, after) = rest.split_at(end);
            let sign = if written.starts_with('+') { "+" } else { "" };
            if let Some(destination) = Destination::number(&[sign, compact].concat().to_ascii_lowercase()) {
                found(Found { destination, written, before, after });
            }
        });
    }
}

/// Calls `found` with the number that a text starts with, up to each end of a group, and with the position of that end.
fn each_end(text: &str, found: &mut impl FnMut(&str, usize)) {
    let is_iban = text.starts_with(char::is_alphabetic);
    let lengths = if is_iban { IBAN_LENGTHS } else { PHONE_LENGTHS };
    let mut compact = String::new();
    let mut gap = 0;
    for (at, c) in text.char_indices().chain([(text.len(), '\0')]) {
        if c.is_ascii_digit() || (is_iban && c.is_ascii_alphabetic()) {
            // Text from a PDF may lack the space before the next label.
            if gap == 0
                && lengths.contains(&compact.len())
                && ["BIC", "SWIFT"].iter().any(|label| text[at..].starts_with(label))
            {
                found(&compact, at);
            }
            compact.push(c);
            gap = 0;
            if compact.len() > *lengths.end() {
                return;
            }
            continue;
        }
        if gap == 0 && lengths.contains(&compact.len()) && !c.is_ascii_alphabetic() {
            found(&compact, at);
        }
        gap += 1;
        if gap > MAX_GAP_CHARS || !(is_separator(c) || matches!(c, '/' | '>')) {
            return;
        }
    }
}
