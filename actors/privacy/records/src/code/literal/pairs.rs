//! Finds the tuples of a key and its value, as in a list of headers: `[('X-Api-Key', 'k3y')]`.

use std::borrow::Cow;

use aesp_record_model::{Container, Form, Input, Records, Value, bytes::after_spaces};

use super::quoted::{Quoted, quoted};

/// Adds a record for each tuple of two strings in a literal whose first is a known key.
///
/// The tuples that begin at `members`, which are in order, belong to a dictionary's record already.
pub(super) fn read<'t>(input: Input<'t, '_>, members: &[usize], records: &mut Records<'t>) {
    let bytes = input.text.as_bytes();
    let mut at = input.start;
    while let Some(skipped) = memchr::memchr(b'(', &bytes[at..]) {
        let start = at + skipped;
        at = start + 1;
        let Some(key) = quoted(bytes, at) else { continue };
        at = key.end;
        let name = &input.text[key.inside];
        if bytes.get(at) != Some(&b',') || !input.vocabulary.knows(name) {
            continue;
        }
        let Some(Quoted { inside, end, escapes }) = quoted(bytes, after_spaces(bytes, at + 1)) else {
            continue;
        };
        at = end;
        // `('name', 'age')` are headings.
        let value = &input.text[inside.clone()];
        let is_heading = value.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
            || input.vocabulary.knows(value);
        if bytes.get(end) == Some(&b')') && !is_heading && members.binary_search(&start).is_err() {
            records.open(None, Container::Record, start);
            records.value(Value { key: Some(Cow::Borrowed(name)), span: inside, form: Form::Data, escapes });
            records.close(end + 1);
        }
    }
}
