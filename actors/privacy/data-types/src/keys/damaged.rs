//! Keys of a file that was decoded in the wrong encoding, which left U+FFFD or several signs for each letter beyond ASCII.

use aesp_decode::charset::windows_bytes;

/// Stands for a run of lost letters. No key has this letter, and U+FFFD itself separates words.
const LOST: char = '\u{294}';

/// Returns a key with its lost letters marked, or as it was before its UTF-8 was read as Windows-1252 (`PrÃ©nom`), if it is damaged so.
pub(super) fn mended(key: &[u8]) -> Option<String> {
    let key = key.utf8_chunks().last()?.valid();
    let is_lost = |character: char| character == char::REPLACEMENT_CHARACTER;
    if key.contains(is_lost) {
        return Some(mark(key, is_lost));
    }
    if key.is_ascii() {
        return None;
    }
    String::from_utf8(windows_bytes(key)?).ok()
}

/// Returns what such a file leaves of a word in Latin letters, if the word loses any.
pub(crate) fn remains(word: &str) -> Option<String> {
    let is_affected = !word.is_ascii() && word.contains(|letter: char| letter.is_ascii_lowercase());
    is_affected.then(|| mark(word, |character| !character.is_ascii()))
}

fn mark(text: &str, is_lost: impl Fn(char) -> bool) -> String {
    let mut marked = String::new();
    for character in text.chars() {
        if !is_lost(character) {
            marked.push(character);
        } else if !marked.ends_with(LOST) {
            marked.push(LOST);
        }
    }
    marked
}
