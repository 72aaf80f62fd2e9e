//! Reads the lines of notes that have a dash between a label and its value: `Surname – Byron`.

use std::{ops::Range, sync::LazyLock};

use aesp_record_model::{
    Container, Escapes, Form, Input, Records, Value,
    bytes::line_end,
    words::{has_digit, is_particle},
};
use memchr::memmem::Finder;

use crate::leaders::is_value;

static DASHES: LazyLock<[Finder<'static>; 3]> = LazyLock::new(|| [" - ", " – ", " — "].map(Finder::new));

const MAX_LABEL_BYTES: usize = 40;
const MAX_VALUE_BYTES: usize = 120;

/// Adds a record for each group of such lines.
pub(crate) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    for dash in &*DASHES {
        let found = dash.find_iter(&input.text.as_bytes()[input.start..]).map(|at| input.start + at);
        let lines = Vec::from_iter(found.filter_map(|at| Line::of(input, at..at + dash.needle().len())));
        let is_next = |above: &Line<'_>, line: &Line<'_>| line.start <= above.value.end + "**\r\n".len();
        for group in lines.chunk_by(is_next) {
            add(group, records);
        }
    }
}

/// Begins another record where the first label comes again.
fn add<'t>(group: &[Line<'t>], records: &mut Records<'t>) {
    for record in group.chunk_by(|_, line| line.label != group[0].label) {
        records.open(None, Container::Record, record[0].start);
        for line in record {
            let key = Some(line.label.into());
            records.value(Value { key, span: line.value.clone(), form: Form::Prose, escapes: Escapes::None });
        }
        records.close(record[record.len() - 1].value.end);
    }
}

struct Line<'t> {
    start: usize,
    label: &'t str,
    value: Range<usize>,
}

impl<'t> Line<'t> {
    fn of(input: Input<'t, '_>, dash: Range<usize>) -> Option<Self> {
        let text = input.text;
        let near = text.ceil_char_boundary(dash.start.saturating_sub(MAX_LABEL_BYTES)).max(input.start);
        let start = match text[near..dash.start].rfind('\n') {
            Some(at) => near + at + 1,
            None if near == input.start => near,
            None => return None,
        };
        let label = text[start..dash.start].trim_matches([' ', '\t', '-', '+', '*', '_', '•']);
        let is_label = label.starts_with(char::is_uppercase)
            && label.chars().all(|sign| sign.is_alphabetic() || " .-".contains(sign));
        if !is_label || !input.vocabulary.is_field(label) {
            return None;
        }
        let limit = text.floor_char_boundary(dash.end + MAX_VALUE_BYTES);
        let value = text[dash.end..line_end(&text.as_bytes()[..limit], dash.end)].trim_ascii_end();
        let is_action = input.vocabulary.is_secret(label) && !has_digit(value);
        (is_value(value) && !is_action && !describes(input, value)).then(|| Self {
            start,
            label,
            value: dash.end..dash.end + value.len(),
        })
    }
}

/// Returns whether a text explains a field or lists the next, as a manual and a menu do.
fn describes(input: Input<'_, '_>, text: &str) -> bool {
    let mut words = text.split([',', '(']).next().unwrap_or_default().split_ascii_whitespace();
    let is_plain =
        |word: &str| word.starts_with(char::is_lowercase) && !is_particle(word) && !word.contains('@');
    words.any(is_plain) || text.contains(" - ") || (!has_digit(text) && input.vocabulary.is_field(text))
}
