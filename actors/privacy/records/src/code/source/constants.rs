//! Decides whether a string or number is a whole value, and not a template, a pattern or a part of an expression.

use std::cell::LazyCell;

use aesp_record_model::bytes::{after_spaces, is_word_byte, run_end, window};

use crate::code::Language;

/// Methods that give a string another type.
#[rustfmt::skip]
const CONVERSIONS: [&str; 16] = [
    "to_string", "to_owned", "into", "to_vec", "as_bytes", "as_ref", "parse", "try_into", "encode", "getBytes", "toCharArray", "toByteArray",
    "freeze", "strip", "trim", "toString",
];
const PATTERN_MARKS: [&str; 9] = ["\\d", "\\w", "\\s", "\\S", "[a-z", "[A-Z", "[0-9", "[^", "(?"];
/// From this [`randomness`] on, a string has the marks of a template by chance.
const RANDOM_TEMPLATE: usize = 3;
/// The same for those of a regular expression, which has many signs itself.
const RANDOM_PATTERN: usize = 6;
/// A sentence has its spaces closer together.
const BYTES_PER_SPACE: usize = 16;

/// What follows a literal.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Next {
    /// A closing bracket, also after a comma.
    Closer,
    /// A comma, or the end of the line.
    Item,
    /// Another string, which continues it.
    Text,
    Colon,
    /// The end of a statement, a keyword, or a logical operator.
    End,
    /// An operator or a method that makes something else of it.
    Operator,
}

pub(super) fn next(bytes: &[u8], end: usize) -> Next {
    let bytes = window(bytes, end, 160);
    let mut at = after_spaces(bytes, end);
    if matches!(bytes[at..], [b'.', b'\r' | b'\n', ..] | [b'.', b'.', b'\r' | b'\n', ..]) {
        return Next::Item;
    }
    if bytes.get(at) == Some(&b'.') {
        let name_end = run_end(bytes, at + 1, is_word_byte);
        if !CONVERSIONS.iter().any(|name| name.as_bytes() == &bytes[at + 1..name_end]) {
            return Next::Operator;
        }
        let has_arguments = bytes.get(name_end) == Some(&b'(');
        at = if has_arguments {
            bytes.len().min(run_end(bytes, name_end, |byte| byte != b')') + 1)
        } else {
            name_end
        };
    }
    let following = run_end(bytes, at, |byte| byte.is_ascii_whitespace() || byte == b',');
    match bytes[at..] {
        _ if matches!(bytes.get(following), Some(b')' | b']' | b'}')) => Next::Closer,
        [] | [b',' | b'\n' | b'\r' | b'#', ..] | [b'/', b'/' | b'*', ..] => Next::Item,
        // The string goes on in the next line.
        [b'&', b' ', b'_', b'\r' | b'\n', ..] | [b'+', b'\r', ..] => Next::Item,
        [b'"' | b'\'', ..] | [b'+', b' ', b'"' | b'\'', ..] | [b'+', b'"' | b'\'' | b'\n', ..] => Next::Text,
        [b':', b':', ..] | [b'&', b'&', ..] | [b'|', b'|', ..] | [b'-', b'-', ..] | [b'/', b'>', ..] => {
            Next::End
        }
        [b':', ..] => Next::Colon,
        [b';' | b'?' | b'>' | b'\\' | b'.' | b'{', ..] => Next::End,
        [byte, ..] if is_word_byte(byte) => Next::End,
        _ => Next::Operator,
    }
}

/// Returns whether a string has no interpolation, no field of a format and no regular expression.
pub(super) fn is_constant(text: &str, is_formatted: bool, quote: u8, language: Language) -> bool {
    let bytes = text.as_bytes();
    let has_variables = quote == b'"' && matches!(language, Language::Php | Language::Shell);
    let last_brace = LazyCell::new(|| text.rfind('}').unwrap_or(0));
    let last_bracket = LazyCell::new(|| text.rfind(')').unwrap_or(0));
    let randomness = LazyCell::new(|| randomness(text));
    let is_replaced = |at: usize| match bytes[at..] {
        [b'{', ..] if is_formatted => true,
        [b'$', b'a'..=b'z' | b'A'..=b'Z' | b'_' | b'{' | b'(', ..] if has_variables => true,
        [b'$' | b'#', b'{', ..] if quote != b'\'' => at < *last_brace,
        [b'$' | b'#' | b'{' | b'%' | b'\\', ..] if *randomness >= RANDOM_TEMPLATE => false,
        [b'$' | b'#' | b'{', b'{', ..] => at < *last_brace,
        [b'$' | b'%' | b'\\', b'(', ..] => at < *last_bracket,
        [b'{', ..] => {
            let end = run_end(bytes, at + 1, |byte| is_word_byte(byte) || b":?.!#".contains(&byte));
            bytes.get(end) == Some(&b'}')
        }
        [b'$', b'0'..=b'9'] => has_variables || at == 0,
        [b'$', ..] => at == 0 && bytes[1..].iter().all(|byte| byte.is_ascii_alphabetic() || *byte == b'_'),
        [b'%', b's' | b'd' | b'r' | b'v' | b'q', ..] => {
            !bytes.get(at + 2).is_some_and(u8::is_ascii_alphanumeric)
        }
        _ => false,
    };
    let is_pattern = (text.starts_with('^') && text.ends_with('$'))
        || (text.contains(['\\', '[', '(']) && PATTERN_MARKS.iter().any(|mark| has_mark(text, mark)));
    (!is_pattern || *randomness >= RANDOM_PATTERN) && !(0..bytes.len()).any(is_replaced)
}

/// Returns whether a string has a regular expression's mark. The `\d` of `Tr0ub\dor` begins a word instead.
fn has_mark(text: &str, mark: &str) -> bool {
    let has_repetition = text.contains(['+', '*', '{', '?']);
    let begins_word = |rest: &str| {
        rest.bytes().take(2).filter(u8::is_ascii_lowercase).count() == 2
            || (!has_repetition && rest.starts_with(char::is_alphanumeric))
    };
    text.split(mark).skip(1).any(|rest| !mark.starts_with('\\') || !begins_word(rest))
}

/// Counts the signs of a random word: each digit beside a letter, and each kind of sign that templates seldom have.
fn randomness(text: &str) -> usize {
    let spaces = text.matches(' ').count();
    // A long key may be drawn from all printable characters.
    if spaces > 0
        && BYTES_PER_SPACE * spaces <= text.len()
        && aesp_record_model::is_generated(&text.replace(' ', ""))
    {
        return RANDOM_TEMPLATE;
    }
    if spaces > 0 || text.contains('\n') || text.contains("://") || text.contains("0-9]") {
        return 0;
    }
    if aesp_record_model::is_generated(text) {
        return RANDOM_PATTERN;
    }
    let is_change =
        |pair: &&[u8]| pair.iter().any(u8::is_ascii_digit) && pair.iter().any(u8::is_ascii_alphabetic);
    let signs = "!@^&*".chars().filter(|sign| text.contains(*sign)).count();
    text.as_bytes().windows(2).filter(is_change).count() + signs
}

/// Returns whether a number can be a PIN, a postcode or an identifier.
pub(super) fn is_telling(number: &str, key: &str) -> bool {
    // Constants such as `ERROR_WRONG_PASSWORD = 1323` number things.
    let is_constant = key.contains('_') && key.starts_with(char::is_uppercase);
    let least = if is_constant { 8 } else { 3 };
    number.len() >= least && number.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-')
}
