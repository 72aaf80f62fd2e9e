//! What PHP's `serialize` writes, as WordPress keeps it in its tables: `a:1:{s:4:"name";s:3:"Ada";}`.
//!
//! Lengths are ignored, because a dump's escapes and earlier replacements make them wrong.

use std::{ops::Range, sync::LazyLock};

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value, bytes::run_end};
use memchr::memmem::Finder;

static FIRST_MEMBER: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(":{s:"));

struct Scalar {
    span: Range<usize>,
    escapes: Escapes,
    /// The offset after its semicolon.
    end: usize,
}

/// Adds a record for each array or object whose first key is a string.
pub fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let mut at = input.start;
    while let Some(found) = FIRST_MEMBER.find(&input.text.as_bytes()[at..]) {
        at = members(input.text, at + found + ":{".len(), records);
    }
}

/// Returns where the record ends, or its damage begins.
fn members<'t>(text: &'t str, mut at: usize, records: &mut Records<'t>) -> usize {
    let depth = records.depth();
    records.open(None, Container::Record, at);
    while records.depth() > depth {
        if text[at..].starts_with('}') {
            at += 1;
            records.close(at);
            continue;
        }
        let Some(name) = scalar(text, at) else { break };
        let key = Some(text[name.span].into());
        at = name.end;
        if text[at..].starts_with(['a', 'O']) {
            records.open(key, Container::Record, at);
            at = text[at..].find('{').map_or(text.len(), |length| at + length + 1);
        } else if let Some(Scalar { span, escapes, end }) = scalar(text, at) {
            records.value(Value { key, span, form: Form::Data, escapes });
            at = end;
        }
    }
    records.close_to(depth, at);
    at
}

fn scalar(text: &str, at: usize) -> Option<Scalar> {
    let up_to = |start: usize, closer: &str, escapes| {
        let end = text[start..].find(closer).map_or(text.len(), |length| start + length);
        Some(Scalar { span: start..end, escapes, end: text.len().min(end + closer.len()) })
    };
    let bytes = text.as_bytes();
    let colon = match bytes[at..] {
        [b'N', b';', ..] => return up_to(at + 1, ";", Escapes::None),
        [b'i' | b'd' | b'b', b':', ..] => return up_to(at + 2, ";", Escapes::None),
        [b's', b':', ..] => run_end(bytes, at + 2, |byte| byte.is_ascii_digit()),
        _ => return None,
    };
    match bytes[colon..] {
        [b':', b'\\', b'"', ..] => up_to(colon + 3, "\\\";", Escapes::Backslash),
        [b':', b'"', b'"', next, ..] if next != b';' => up_to(colon + 3, "\"\";", Escapes::Doubled(b'"')),
        [b':', b'"', ..] => up_to(colon + 2, "\";", Escapes::None),
        _ => None,
    }
}
