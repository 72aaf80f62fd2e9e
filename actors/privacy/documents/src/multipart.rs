//! The fields of a form that is sent as `multipart/form-data`.
//!
//! Source: RFC 7578 §4.2.

use std::sync::LazyLock;

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value};
use memchr::memmem::Finder;

static DISPOSITION: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new("form-data; name="));

/// Adds one record with the fields that are no files.
pub fn fields<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = input.text;
    let depth = records.depth();
    let mut at = input.start;
    while let Some(found) = DISPOSITION.find(&text.as_bytes()[at..]) {
        let start = at + found + DISPOSITION.needle().len();
        at = text[start..].find("\n--").map_or(text.len(), |length| start + length);
        let part = &text[start..at];
        let mut lines = part.split_inclusive('\n');
        let name = lines.next().unwrap_or_default();
        let headers: usize = lines.take_while(|line| !line.trim_ascii().is_empty()).map(str::len).sum();
        let body = part[name.len() + headers..].trim_ascii_start();
        if name.contains("filename") {
            continue;
        }
        if records.depth() == depth {
            records.open(None, Container::Record, start);
        }
        let key = Some(name.trim_ascii_end().trim_matches('"').into());
        let span = at - body.len()..at - body.len() + body.trim_ascii_end().len();
        records.value(Value { key, span, form: Form::Data, escapes: Escapes::None });
    }
    records.close_to(depth, at);
}
