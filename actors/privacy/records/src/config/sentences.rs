//! Tells sentences from values.

use aesp_record_model::words::is_among;

#[rustfmt::skip]
const FUNCTION_WORDS: [&str; 34] = [
    "the", "an", "is", "are", "was", "were", "be", "been", "must", "should", "can", "cannot", "will", "not", "to", "for", "if", "in", "of", "and",
    "or", "with", "that", "this", "which", "when", "has", "have", "it", "on", "by", "from", "as", "at",
];
/// The first words of a parameter's description.
const DESCRIPTIONS: [&str; 11] =
    ["the", "a", "an", "your", "this", "optional", "required", "whether", "if", "must", "should"];
/// The first words of a changelog's entry.
const CHANGES: [&str; 8] = ["allow", "allows", "support", "supports", "accept", "accepts", "validate", "fix"];
/// Labels whose values are often words in lower case.
#[rustfmt::skip]
const REMARK_LABELS: [&str; 24] = [
    "note", "notes", "comment", "comments", "details", "description", "subject", "title", "message", "issue", "reason", "request", "result",
    "status", "state", "priority", "type", "role", "plan", "gender", "sex", "diagnosis", "url", "website",
];
/// How much of a value is looked at.
const WORDS: usize = 16;

pub(super) fn is_function_word(word: &str) -> bool {
    FUNCTION_WORDS.contains(&word)
}

/// Returns whether a value has a word that only sentences have.
pub(super) fn is_sentence(value: &str) -> bool {
    value.contains(' ') && value.split(' ').take(WORDS).any(is_function_word)
}

/// Returns whether a value describes its key, as documentation does: `address: The address to bind to.`
pub(super) fn is_description(key: &str, value: &str) -> bool {
    let Some((first, rest)) = value.split_once(' ') else { return false };
    if is_among(&DESCRIPTIONS, first) && rest.starts_with(|sign: char| sign.is_lowercase() || sign == '`') {
        return true;
    }
    let is_limit = is_among(&["max", "max.", "min.", "maximum", "minimum"], first)
        && rest.starts_with(|sign: char| sign.is_ascii_digit());
    let names_address =
        value.ends_with(" address") && value.chars().all(|sign| sign.is_lowercase() || sign == ' ');
    if is_limit || names_address || CHANGES.contains(&first) {
        return true;
    }
    let noun = key.rsplit(['_', ' ', '-', '.']).next().unwrap_or_default();
    let mut words = value.split([' ', ',', '.']).take(3);
    let repeats_key = words.any(|word| {
        word.eq_ignore_ascii_case(noun) && (word == first || word.starts_with(char::is_lowercase))
    });
    repeats_key
        && !first.contains(|sign: char| sign.is_ascii_digit())
        && (is_sentence(value) || value.ends_with('.'))
}

/// Returns whether a text begins as a remark or a link does, and the word before its colon is no usual label.
pub(super) fn is_unlabelled_remark(word: &str, text: &str) -> bool {
    let has_plain_word = text.split(' ').take(2).any(|word| word.starts_with(char::is_lowercase));
    has_plain_word && !is_among(&REMARK_LABELS, word)
}
