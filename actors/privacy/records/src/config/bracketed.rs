//! Reads a value without quotes that begins with a bracket.

use std::ops::ControlFlow::{self, Break, Continue};

use aesp_record_model::{Escapes, Input, Value};

use super::{
    heads::{Head, Sign},
    markup,
    scalars::{BRACKET_BYTES, angle_brackets, data, first_word, has_scheme, is_in_connection, length},
};
use crate::in_angle_brackets;

/// Breaks if the brackets show where the value ends, or that there is none. The next pair begins at `limit`.
pub(super) fn read(
    input: Input<'_, '_>,
    head: &Head<'_>,
    limit: usize,
) -> ControlFlow<Option<Value<'static>>> {
    let text = input.text;
    let start = head.value;
    if let Some(bracketed) = angle_brackets(markup::after(text, start, BRACKET_BYTES)) {
        if in_angle_brackets(bracketed).is_some() {
            return Break(Some(data(start..start + bracketed.len())));
        }
        // A placeholder of several words.
        if bracketed.contains(' ') && !bracketed.contains(['=', '@', '"']) {
            return Break(None);
        }
    }
    if head.sign == Sign::TightEquals && text[start..].starts_with('{') {
        if let Some(secret) = braced_secret(input, head) {
            return Break(Some(secret));
        }
        // An expression of JSX.
        let tag = markup::before(text, 0, head.start, BRACKET_BYTES).rsplit_once('<');
        if tag.is_some_and(|(_, tag)| tag.starts_with(char::is_alphabetic) && !tag.contains(['>', ';'])) {
            return Break(None);
        }
    }
    if let Some(closer) = closer_of(&text[start..]) {
        match markup::after(text, start + 1, BRACKET_BYTES).split_once(closer) {
            Some((inside, rest)) if continues_secret(input, head, inside, rest) => {
                let word = first_word(&text[start..limit.max(start)]);
                return Break(Some(data(start..start + length(word))));
            }
            Some((inside, _)) => {
                return Break(is_bracketed_value(inside).then(|| data(start + 1..start + 1 + inside.len())));
            }
            None if text[start + 1..limit.max(start + 1)].trim_end().contains(['"', '\'', ' ']) => {
                return Break(None);
            }
            None => {}
        }
    }
    Continue(())
}

/// Returns a password in ODBC's braces, which may have any sign, and doubles the closing one.
fn braced_secret(input: Input<'_, '_>, head: &Head<'_>) -> Option<Value<'static>> {
    let start = head.value + 1;
    let near = markup::after(input.text, start, BRACKET_BYTES).lines().next()?;
    let mut length = near.find('}')?;
    while let Some(rest) = near[length..].strip_prefix("}}") {
        length += "}}".len() + rest.find('}')?;
    }
    let has_signs = near[..length].contains([';', '}', '=', ',', '!', '@', '#']) && !near.starts_with('{');
    let is_secret = has_signs && input.vocabulary.is_secret(head.key) && is_in_connection(input.text, head);
    is_secret.then(|| Value { escapes: Escapes::Doubled(b'}'), ..data(start..start + length) })
}

/// Returns whether the brackets that a secret begins with are a part of it: `[Zx81]=ok`.
fn continues_secret(input: Input<'_, '_>, head: &Head<'_>, inside: &str, rest: &str) -> bool {
    let goes_on = rest.starts_with(|next: char| next.is_alphanumeric() || "=!@#$%^+-_?~".contains(next));
    goes_on && is_bracketed_value(inside) && input.vocabulary.is_secret(head.key)
}

fn closer_of(value: &str) -> Option<char> {
    match value.as_bytes() {
        [b'[', ..] => Some(']'),
        [b'{', ..] if !has_scheme(value) => Some('}'),
        _ => None,
    }
}

/// Returns whether brackets quote one value, as in logs, ODBC and Markdown's links, and don't hold a collection, a placeholder or a mask.
fn is_bracketed_value(inside: &str) -> bool {
    let is_word = |case: fn(&u8) -> bool| inside.bytes().all(|byte| case(&byte) || b"_.".contains(&byte));
    let is_placeholder =
        is_word(u8::is_ascii_lowercase) || is_word(u8::is_ascii_uppercase) || inside.len() < 3;
    !is_placeholder
        && !inside.starts_with(['%', ' ', '$'])
        && !inside.contains(['"', '\'', '=', ':', ',', '{', '[', '(', '_'])
}
