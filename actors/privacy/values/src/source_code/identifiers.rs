//! Splits identifiers into words, and compares them with their keys.

use aesp_records::is_among;

/// The last words of the names of credentials.
#[rustfmt::skip]
const CREDENTIALS: [&str; 10] = ["password", "passwd", "passphrase", "pass", "pwd", "pw", "token", "key", "secret", "credentials"];

/// How many words at the end of an identifier are compared.
const MAX_WORDS: usize = 8;
/// A longer run of letters is random, or a passphrase.
const MAX_WORD_LETTERS: usize = 15;
const MAX_IDENTIFIER_BYTES: usize = 64;

/// Returns whether a text is made of words, as `rabbitmq`, `s3_key` and `dbPassword` are, and a random text isn't.
pub fn is_identifier(text: &str) -> bool {
    if text.len() > MAX_IDENTIFIER_BYTES || !is_letters_and(text, b"_-.0123456789") {
        return false;
    }
    let is_mixed = text.contains(char::is_uppercase) && text.contains(char::is_lowercase);
    let is_word = |word: &&str| {
        let letters = word.trim_end_matches(|sign: char| sign.is_ascii_digit());
        let least = if is_mixed { 2 } else { 1 };
        (least..=MAX_WORD_LETTERS).contains(&letters.len())
            && is_letters_and(letters, b"")
            && word.len() - letters.len() <= if is_mixed { 0 } else { 2 }
    };
    let words = words(text);
    !words.is_empty() && words.iter().all(is_word) && text.len() >= 3 * words.len()
}

/// Returns the words of an identifier in snake, kebab or camel case, or of a phrase.
pub(super) fn words(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    for part in text.split(|sign: char| !sign.is_alphanumeric()).filter(|part| !part.is_empty()) {
        let bytes = part.as_bytes();
        let mut start = 0;
        for at in 1..bytes.len() {
            let ends_acronym = bytes.get(at + 1).is_some_and(u8::is_ascii_lowercase);
            if bytes[at].is_ascii_uppercase() && (!bytes[at - 1].is_ascii_uppercase() || ends_acronym) {
                words.push(&part[start..at]);
                start = at;
            }
        }
        words.push(&part[start..]);
    }
    words
}

/// Returns whether the last words of an identifier spell those of another, as in `dbFirstName` and `firstname`.
pub(super) fn ends_with(words: &[&str], ending: &[&str]) -> bool {
    let length = |words: &[&str]| words.iter().map(|word| word.len()).sum::<usize>();
    let is_ending = |tail: &[&str]| {
        length(tail) == length(ending) && tail.concat().eq_ignore_ascii_case(&ending.concat())
    };
    (words.len().saturating_sub(MAX_WORDS)..words.len()).any(|start| is_ending(&words[start..]))
}

/// Returns whether the last word of a name is its key's, or is that of a credential.
pub(super) fn echoes(key: &[&str], name: &[&str]) -> bool {
    name.last().is_some_and(|last| is_among(&CREDENTIALS, last) || is_among(key, last))
}

/// Returns whether a text is like `DB_PASSWORD`.
pub(super) fn is_constant(text: &str) -> bool {
    text.contains('_') && text.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
}

/// Returns whether a text has only ASCII letters and some other bytes.
pub(super) fn is_letters_and(text: &str, others: &[u8]) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphabetic() || others.contains(&byte))
}
