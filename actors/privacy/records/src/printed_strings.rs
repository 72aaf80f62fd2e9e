//! A string of several lines that Python has printed on its own: `b'name,dob\n…'`. The caller reads it decoded.

use std::ops::Range;

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value};

/// How far into its line a string begins at most.
const MAX_PREFIX_BYTES: usize = 200;

/// Returns whether a text begins with a string, and has an escape.
pub(crate) fn may_begin(text: &[u8]) -> bool {
    matches!(text, [b'\'', ..] | [b'b', b'\'' | b'"', ..] | [b'(', b'b', b'\'' | b'"', ..])
        && text.contains(&b'\\')
}

/// Adds a value for each such string.
pub(crate) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let bytes = input.text.as_bytes();
    let mut at = input.start;
    while let Some(skipped) = memchr::memchr(b'\\', &bytes[at..]) {
        let escape = at + skipped;
        let start = memchr::memrchr(b'\n', &bytes[at..escape]).map_or(at, |last| at + last + 1);
        at = memchr::memchr(b'\n', &bytes[escape..]).map_or(bytes.len(), |length| escape + length);
        if let Some(inside) = string_in(&input.text[start..at]) {
            let span = start + inside.start..start + inside.end;
            records.open(None, Container::Record, span.start);
            records.value(Value {
                key: None,
                span: span.clone(),
                form: Form::Data,
                escapes: Escapes::Backslash,
            });
            records.close(span.end);
        }
    }
}

/// Returns the inside of a line's first string, if it is printed and has a line break. One that is cut off ends with the line.
fn string_in(line: &str) -> Option<Range<usize>> {
    let opening = line.bytes().take(MAX_PREFIX_BYTES).position(|byte| matches!(byte, b'\'' | b'"'))?;
    if !is_printed_after(&line[..opening]) {
        return None;
    }
    let quote = line.as_bytes()[opening];
    let start = opening + 1;
    let mut is_escaped = false;
    let closes = |byte: u8| {
        let is_closing = byte == quote && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        is_closing
    };
    let end = line[start..].bytes().position(closes).map_or(line.len(), |length| start + length);
    line[start..end].contains("\\n").then_some(start..end)
}

/// Returns whether a line has nothing before a quote but a label, a log's prefix before bytes, or the bracket of a tuple.
fn is_printed_after(prefix: &str) -> bool {
    let is_code = prefix.starts_with([' ', '\t']) || prefix.contains(['=', '{']);
    let label = prefix.strip_suffix('b').unwrap_or(prefix);
    !is_code && (matches!(label, "" | "(") || label.ends_with(": ") || prefix.ends_with(" b"))
}
