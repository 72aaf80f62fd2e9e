//! Text that a link carries in base64, base32 or hexadecimal. An id looks the same, but doesn't decode to text.

use std::collections::HashSet;

use aesp_destination::decoded;
use data_encoding::{BASE32_NOPAD, BASE64URL_NOPAD, Encoding, HEXLOWER_PERMISSIVE};

use super::{arguments::Arguments, fact::Fact, link::Link};
use crate::{Seen, Standing};

/// Fewer random bytes would pass for text too often.
const MIN_TEXT_BYTES: usize = 12;
const MIN_ENCODED_BYTES: usize = MIN_TEXT_BYTES / 3 * 4;
/// So much of a word is decoded.
const MAX_ENCODED_BYTES: usize = 256;

/// Returns the words of a call that decode to text, in lower case as a link has them.
pub(super) fn find(arguments: &Arguments) -> HashSet<String> {
    let mut found = HashSet::new();
    for text in &arguments.texts {
        found.extend(long_words(&decoded(&text.text)).filter(|word| is_text(word)).map(str::to_lowercase));
    }
    found
}

/// Returns the words in any part of a link that are long enough for encoded text.
pub(super) fn candidates(link: &Link) -> impl Iterator<Item = &str> {
    [&link.destination.value, &link.fragment, &link.user].into_iter().flat_map(|part| long_words(part))
}

/// Returns whether no result or earlier call had a word, as one would have had a cursor or an id.
pub(super) fn is_new(seen: &Seen<'_>, word: &str) -> bool {
    seen.standing(word) == Standing::Unknown && Fact::Linked.standing(seen, word) == Standing::Unknown
}

fn long_words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '+' | '-' | '_'));
    words.filter(|word| word.len() >= MIN_ENCODED_BYTES)
}

fn is_text(word: &str) -> bool {
    let word = &word[..word.len().min(MAX_ENCODED_BYTES)];
    decodes_to_text(&BASE64URL_NOPAD, 4, &word.replace('+', "-"))
        || decodes_to_text(&BASE32_NOPAD, 8, &word.to_ascii_uppercase())
        || decodes_to_text(&HEXLOWER_PERMISSIVE, 2, word)
}

/// Only whole blocks are decoded, so the last character may be cut.
fn decodes_to_text(encoding: &Encoding, block: usize, word: &str) -> bool {
    let Ok(bytes) = encoding.decode(&word.as_bytes()[..word.len() / block * block]) else { return false };
    let text = String::from_utf8_lossy(&bytes);
    let text = text.strip_suffix(char::REPLACEMENT_CHARACTER).unwrap_or(&text);
    let is_binary =
        |c: char| c == char::REPLACEMENT_CHARACTER || (c.is_control() && !c.is_ascii_whitespace());
    bytes.len() >= MIN_TEXT_BYTES && !text.contains(is_binary)
}
