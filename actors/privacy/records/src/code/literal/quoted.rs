//! Strings as programs print them, also with their quotes escaped for an outer format.

use std::ops::Range;

use aesp_record_model::{
    Escapes,
    bytes::{is_word_byte, run_end},
};

const ENTITY: &[u8] = b"&quot;";

pub(super) struct Quoted {
    pub(super) inside: Range<usize>,
    /// The offset after the closing quote. A string without one ends with its line.
    pub(super) end: usize,
    pub(super) escapes: Escapes,
}

impl Quoted {
    pub(super) fn is_closed(&self) -> bool {
        self.end > self.inside.end
    }
}

/// Reads the string at an offset.
pub(super) fn quoted(bytes: &[u8], at: usize) -> Option<Quoted> {
    match bytes[at..] {
        [b'b' | b'u' | b'r' | b'@', quote @ (b'"' | b'\''), ..] => Some(escaped(bytes, at + 2, quote, 0)),
        _ if let Some(string) = triple_quoted(bytes, at) => Some(string),
        [b'"', b'"', next, ..] if is_word_byte(next) && is_stray(bytes, at + 1) => {
            Some(escaped(bytes, at + 1, b'"', 0))
        }
        // JSON in a cell of a CSV file.
        [b'"', b'"', next, ..] if is_word_byte(next) || b"\"+(@$#".contains(&next) => {
            Some(delimited(bytes, at, b"\"\"", Escapes::Doubled(b'"')))
        }
        [quote @ (b'"' | b'\'' | b'`'), ..] => Some(escaped(bytes, at + 1, quote, 0)),
        [b'\\', quote @ (b'"' | b'\''), ..] => Some(escaped(bytes, at + 2, quote, 1)),
        [b'\\', b'\\', b'\\', b'"', ..] => Some(escaped(bytes, at + 4, b'"', 3)),
        [b'&', ..] if bytes[at..].starts_with(ENTITY) => {
            Some(delimited(bytes, at, ENTITY, Escapes::References))
        }
        _ => None,
    }
}

/// Reads a string of one line in three quotes after `= `, as TOML has them.
fn triple_quoted(bytes: &[u8], at: usize) -> Option<Quoted> {
    let string = match bytes[at..] {
        [b'"', b'"', b'"', ..] if bytes[..at].ends_with(b"= ") => {
            delimited(bytes, at, b"\"\"\"", Escapes::Backslash)
        }
        [b'\'', b'\'', b'\'', ..] if bytes[..at].ends_with(b"= ") => {
            delimited(bytes, at, b"'''", Escapes::None)
        }
        _ => return None,
    };
    string.is_closed().then_some(string)
}

fn delimited(bytes: &[u8], at: usize, delimiter: &[u8], escapes: Escapes) -> Quoted {
    let start = at + delimiter.len();
    let mut end = start;
    while !matches!(bytes.get(end), None | Some(b'\n' | b'\r')) {
        if bytes[end..].starts_with(delimiter) {
            return Quoted { inside: start..end, end: end + delimiter.len(), escapes };
        }
        end += escape_length(&bytes[end..], delimiter).unwrap_or(1);
    }
    Quoted { inside: start..end, end, escapes }
}

/// Returns the length of the escaped backslash or quote that some bytes begin with.
fn escape_length(bytes: &[u8], delimiter: &[u8]) -> Option<usize> {
    let escaped = bytes.strip_prefix(b"\\")?;
    if escaped.starts_with(b"\\") {
        Some(2)
    } else {
        escaped.starts_with(delimiter).then_some(1 + delimiter.len())
    }
}

/// Reads a string whose quotes each follow so many backslashes.
fn escaped(bytes: &[u8], start: usize, quote: u8, backslashes: usize) -> Quoted {
    let until = |inside_end, end| Quoted { inside: start..inside_end, end, escapes: Escapes::Backslash };
    let mut at = start;
    loop {
        let from = run_end(bytes, at, |byte| byte != quote && !matches!(byte, b'\\' | b'\n' | b'\r'));
        at = run_end(bytes, from, |byte| byte == b'\\');
        let count = at - from;
        match bytes[at..] {
            [] | [b'\n' | b'\r', ..] => return until(at, at),
            [next, ..] if next != quote => {}
            // The outer string ends first.
            _ if count % (backslashes + 1) != backslashes => return until(from, from),
            _ if count % (2 * backslashes + 2) != backslashes => at += 1,
            // `'O'Neil'` from a careless `toString`, and SQL's `'O''Neil'`.
            [b'\'', next, ..] if next.is_ascii_alphabetic() => at += 1,
            [b'\'', b'\'', next, ..] if next.is_ascii_alphabetic() => at += 2,
            _ if let Some(end) = lost_closer(bytes, start, at) => return until(end, end),
            _ if is_stray(bytes, at) => at += 1,
            _ => return until(at - backslashes, at + 1),
        }
    }
}

/// Returns where a string has lost its closing quote, if the quote at an offset rather opens the next item: `"a],["Byron"`.
fn lost_closer(bytes: &[u8], start: usize, quote: usize) -> Option<usize> {
    if !bytes.get(quote + 1).is_some_and(|next| is_word_byte(*next)) {
        return None;
    }
    let separators = ["],[", "], [", "},{", "}, {", ","];
    let separator =
        separators.iter().find(|separator| bytes[start..quote].ends_with(separator.as_bytes()))?;
    Some(quote - separator.len())
}

/// Returns whether only words stand between a quote and another that ends the item: `"the 27" screen",`.
fn is_stray(bytes: &[u8], at: usize) -> bool {
    let end = run_end(bytes, at + 1, |byte| byte.is_ascii_alphanumeric() || byte == b' ');
    bytes[end - 1].is_ascii_alphanumeric()
        && matches!(bytes[end..], [quote, b',' | b']' | b'}', ..] if quote == bytes[at])
}
