//! Recognises what validators write under a field's key: `can't be blank`, `This field is required.`, `too_short`
//!
//! Every word must be a known one, so a message that quotes a value isn't recognised.

use aesp_records::is_among;

use crate::{key_words::words, plausible::is_digits};

/// A message has one of these, or one of [`VERBS`].
const VERDICTS: [&str; 9] =
    ["chars", "characters", "required", "invalid", "missing", "mandatory", "expected", "please", "cannot"];
/// These count only in lower case, because `Must` and `Too` are surnames.
const VERBS: [&str; 10] = ["is", "are", "be", "not", "must", "should", "has", "too", "match", "valid"];
/// A small number after one of these is a limit.
const BOUNDS: [&str; 15] = [
    "max", "min", "maximum", "minimum", "is", "be", "least", "most", "than", "of", "to", "between", "and",
    "exceed", "exactly",
];
#[rustfmt::skip]
const OTHER_WORDS: &[&str] = &[
    "a", "an", "the", "this", "for", "in", "or", "at", "no", "with", "can", "may", "does", "doesn", "isn", "t", "s", "have", "been", "already",
    "only", "more", "less", "fewer", "greater", "longer", "shorter", "equal", "long", "short", "small", "big", "weak", "common", "wrong",
    "incorrect", "blank", "empty", "null", "none", "undefined", "present", "taken", "unique", "exists", "use", "allowed", "included", "reserved",
    "provided", "received", "filled", "contain", "contains", "enter", "provide", "ensure", "fill", "out", "length", "size",
    "format", "type", "pattern", "character", "letter", "letters", "digit", "digits", "field", "value", "input", "data", "property",
    "list", "string", "number", "integer", "date", "past", "future", "confirmation", "first", "last", "full", "name", "address", "phone", "code",
];
/// The rules of Laravel and of Go's validator that a list of them has at least one of.
const RULES: [&str; 6] = ["required", "nullable", "sometimes", "confirmed", "omitempty", "bail"];
const MAX_LIMIT_DIGITS: usize = 3;

/// Returns whether a value lists a field's rules: `required|min:8|confirmed`.
pub fn is_rule_list(value: &str) -> bool {
    let is_rule = |rule: &str| {
        let name = rule.split([':', '=']).next().unwrap_or_default();
        !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
    };
    let separator = if value.contains('|') { '|' } else { ',' };
    let is_list = value.contains(separator)
        && value.split(separator).any(|rule| RULES.contains(&rule))
        && value.split(separator).all(is_rule);
    is_list || value.starts_with("current_password:")
}

/// Returns whether a value says what is wrong with the field that `key` names.
pub fn is_message(key: &str, value: &str) -> bool {
    let is_known = |word: &str| {
        [&VERDICTS[..], &VERBS, &BOUNDS, OTHER_WORDS].iter().any(|list| is_among(list, word))
            || words(key).any(|own| own.eq_ignore_ascii_case(word))
    };
    let parts = || value.split(|sign: char| !sign.is_alphanumeric()).filter(|word| !word.is_empty());
    if !value.contains([' ', '_']) || !parts().any(|word| is_among(&VERDICTS, word) || VERBS.contains(&word))
    {
        return false;
    }
    let mut previous = "";
    for word in parts() {
        let fits = if word.contains(char::is_numeric) {
            let is_limit = is_digits(word) && word.len() <= MAX_LIMIT_DIGITS && is_among(&BOUNDS, previous);
            is_limit || word == key
        } else {
            words(word).all(is_known)
        };
        if !fits {
            return false;
        }
        previous = word;
    }
    true
}
