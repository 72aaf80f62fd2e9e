//! Recognises the signs before the numbers in a postal address, which elsewhere begin a comment or a pair: `Apt # 4`, `Flat No: 12`.

use aesp_record_model::words::{begins_with, is_among};

use super::{heads::Head, markup};

#[rustfmt::skip]
const NUMBERED: [&str; 17] = [
    "no", "nr", "apt", "apartment", "unit", "suite", "ste", "flat", "floor", "house", "street", "plot", "block", "d", "daire", "k", "kat",
];
/// How the words for an address begin in several languages.
const ADDRESS_STEMS: [&str; 4] = ["addr", "adres", "direcc", "endere"];
const WORD_BYTES: usize = 16;

fn last_word(text: &str) -> &str {
    let near = markup::before(text, 0, text.len(), WORD_BYTES);
    near.rsplit([' ', '.', ',']).find(|word| !word.is_empty()).unwrap_or_default()
}

/// Returns whether the `#` at an offset stands before a number of an address: `Apt # 4`, `Carrera 7 # 71-21`.
pub(super) fn has_hash_at(value: &str, at: usize) -> bool {
    let Some(number) = value[at..].strip_prefix("# ") else { return false };
    let rest = number.trim_start_matches(|sign: char| sign.is_ascii_digit());
    let word = last_word(&value[..at]);
    let is_crossing = word.len() <= "100A".len() && matches!(rest.as_bytes(), [b'-', b'0'..=b'9', ..]);
    rest.len() < number.len() && (is_among(&NUMBERED, word) || is_crossing)
}

/// Returns whether a head is a part of the address that follows the head `open`.
pub(super) fn is_in_address(text: &str, open: &Head<'_>, head: &Head<'_>) -> bool {
    text[head.value..].starts_with(|first: char| first.is_ascii_digit())
        && is_among(&NUMBERED, last_word(head.key))
        && !text[..head.start].ends_with("  ")
        && open.key.split(' ').any(|word| ADDRESS_STEMS.iter().any(|stem| begins_with(word, stem)))
}
