//! Keeps the data in strings and comments. Most of their pairs are messages, formats and descriptions of parameters.

use aesp_record_model::{Event, Form, Input, Records, Value, words::is_particle};

use crate::config;

/// Words that begin a description, and no name or address.
#[rustfmt::skip]
const OPENING_WORDS: [&str; 12] = ["The", "A", "An", "If", "This", "Your", "Optional", "Not", "No", "Invalid", "Unknown", "See"];
/// Lines of documentation that are a doctest or describe a parameter.
const TAGS: [&str; 5] = [">>>", "...", ":", "@", "\\"];

/// Adds the records of strings and comments, without the values that are placeholders or sentences.
pub(super) fn copy_values<'t>(text: &str, from: &Records<'t>, to: &mut Records<'t>) {
    copy(text, from, to, |value, before| match before {
        [.., b'"' | b'\''] | [.., b'A'..=b'Z', b'='] => true,
        // A name with its scope, such as `secrets:read`.
        [.., b':'] if value.bytes().all(|byte| byte.is_ascii_alphabetic()) => false,
        _ => words(value).nth(1).is_none() || is_distinct(value),
    });
}

/// Reads documentation, whose comments may each be one line of it.
#[derive(Default)]
pub(super) struct Documentation {
    is_in_fence: bool,
}

impl Documentation {
    /// Adds the labelled values outside examples.
    pub(super) fn read<'t>(&mut self, input: Input<'t, '_>, records: &mut Records<'t>) {
        let mut inner = Records::default();
        let mut is_in_doctest = false;
        let mut start = input.start;
        for line in input.text[input.start..].split_inclusive('\n') {
            let content = line.trim_ascii().trim_start_matches(['*', ' ']);
            self.is_in_fence ^= content.starts_with("```");
            is_in_doctest = content.starts_with(">>>")
                || content.starts_with("@example")
                || (is_in_doctest && !content.is_empty());
            let is_prose =
                !self.is_in_fence && !is_in_doctest && !TAGS.iter().any(|tag| content.starts_with(tag));
            if is_prose && content.contains([':', '=']) {
                config::pairs(input.part(start..start + line.len()), &mut inner);
            }
            start += line.len();
        }
        copy(input.text, &inner, records, |value, _| is_distinct(value));
    }
}

/// Adds the values that are no placeholders, and pass a test of their text and of the text before them.
fn copy<'t>(text: &str, from: &Records<'t>, to: &mut Records<'t>, test: impl Fn(&str, &[u8]) -> bool) {
    for event in from.events() {
        match event {
            Event::Open { key, container, start } => to.open(key.clone(), *container, *start),
            Event::Value(value) => {
                let before = &text[..value.span.start];
                let written = &text[value.span.clone()];
                let form = if before.ends_with(['"', '\'']) { Form::Literal } else { value.form };
                let is_field =
                    (before.ends_with('{') && !is_quoted_by_braces(written)) || is_placeholder(written);
                let is_reason = value.key.as_deref().is_some_and(|key| is_reason(key, written));
                if value.key.is_none() || (!is_field && !is_reason && test(written, before.as_bytes())) {
                    to.value(Value { form, ..value.clone() });
                }
            }
            Event::Close { end } => to.close(*end),
        }
    }
}

/// Returns whether braces quote a value, as in a connection string. A format's field has a name, and perhaps a conversion: `{pw!r:>8}`.
fn is_quoted_by_braces(value: &str) -> bool {
    let is_word = !value.contains(['.', '_', '(', '[', ' ', '\'', '"']);
    let has = |test: fn(char) -> bool| value.contains(test);
    let is_mixed = has(char::is_numeric) && has(char::is_uppercase) && has(char::is_lowercase);
    (is_word && is_mixed && value.len() >= "Tulp4413".len()) || aesp_record_model::is_generated(value)
}

/// Returns whether a pair is a message with its reason: `failed to read the password: Interrupted`.
fn is_reason(key: &str, value: &str) -> bool {
    key.split(' ').nth(3).is_some() && value.bytes().all(|byte| byte.is_ascii_alphabetic())
}

/// Returns the words of a value up to its first comma.
fn words(value: &str) -> impl Iterator<Item = &str> {
    value.split([',', ';']).next().unwrap_or_default().split_ascii_whitespace()
}

/// Returns whether a value is, or begins with, a field of a format or a parameter of a statement.
fn is_placeholder(value: &str) -> bool {
    match value.as_bytes() {
        [b'{' | b'%' | b'<' | b'[' | b'?' | b'\\' | b'`', ..] | [b'$' | b'#', b'{' | b'(', ..] => true,
        [b'$' | b':' | b'@', name @ ..] => {
            name.len() <= 2 || name.iter().all(|byte| byte.is_ascii_alphabetic() || *byte == b'_')
        }
        _ => words(value)
            .take(4)
            .any(|word| word.contains("{}") || word.contains("${") || word.ends_with("%s")),
    }
}

/// Returns whether a value begins as no description does: with a word that has a digit, or with two capitalised words.
fn is_distinct(value: &str) -> bool {
    let mut words = words(value);
    let first = words.next().unwrap_or_default();
    let second = words.next().unwrap_or_default();
    let has_digit = first.contains(|sign: char| sign.is_ascii_digit()) && !first.contains(['[', '(', '<']);
    let is_name = first.starts_with(char::is_uppercase)
        && (first.contains(char::is_lowercase) || first.ends_with('.'))
        && !OPENING_WORDS.contains(&first);
    let continues =
        second.starts_with(|sign: char| sign.is_uppercase() || sign.is_ascii_digit()) || is_particle(second);
    // `32 bytes of …` describes.
    let is_amount = first.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-') && first.len() < 4;
    (has_digit && (!is_amount || second.is_empty() || continues)) || (is_name && continues)
}
