//! A hash as `redis-cli` prints it: numbered strings, of which every other one is a field's name.

use std::{ops::Range, sync::LazyLock};

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value, bytes::line_end};
use aesp_tables::is_value;
use memchr::memmem::Finder;

static FIRST_ITEM: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new("1) \""));

/// Adds a record for each list in which data follows a known key.
pub(crate) fn hashes<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = input.text;
    let mut at = input.start;
    while let Some(distance) = FIRST_ITEM.find(&text.as_bytes()[at..]) {
        let start = at + distance;
        let items = items(text, start);
        at = items.last().map_or_else(|| line_end(text.as_bytes(), start), |last| last.end);
        let pairs = items.as_chunks::<2>().0;
        let is_field = |[key, value]: &[Range<usize>; 2]| {
            input.vocabulary.knows(&text[key.clone()]) && is_value(&text[value.clone()], input.vocabulary)
        };
        // A name that only ends like a key has a space.
        if pairs.iter().any(|[key, _]| text[key.clone()].contains(' ')) || !pairs.iter().any(is_field) {
            continue;
        }
        records.open(None, Container::Record, start);
        for [key, value] in pairs {
            let key = Some(text[key.clone()].into());
            records.value(Value { key, span: value.clone(), form: Form::Data, escapes: Escapes::Backslash });
        }
        records.close(at);
    }
}

/// Returns the insides of the strings that are numbered from 1 on, each on its line.
fn items(text: &str, mut start: usize) -> Vec<Range<usize>> {
    let mut items = Vec::new();
    for line in text[start..].split_inclusive('\n') {
        let Some((number, string)) = line.trim_ascii().split_once(") \"") else { break };
        if number.parse() != Ok(items.len() + 1) || !string.ends_with('"') {
            break;
        }
        let end = start + line.trim_ascii_end().len();
        items.push(end - string.len()..end - 1);
        start += line.len();
    }
    items
}
