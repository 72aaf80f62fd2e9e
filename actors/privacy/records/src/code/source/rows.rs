//! Finds tables in source code: a list of lists whose first row has the headings, and what a program has printed.

use aesp_record_model::{Event, Input, Records, Value, Vocabulary, bytes::window};

use super::{Passage, Reader, Role};
use crate::code::{literal, printed_end};

const MAX_HEADER_BYTES: usize = 1_024;

impl Reader<'_, '_, '_> {
    /// Notes the list that begins at an offset as data, if it is such a table.
    pub(super) fn find_rows(&mut self, start: usize) {
        let input = Input { start, ..self.input };
        if start < self.lists_end {
            return;
        }
        let Some(width) = count_headings(&input.text[start + 1..], input.vocabulary) else { return };
        let mut records = Records::default();
        let Some(end) = literal(input, None, &mut records) else { return };
        self.lists_end = end;
        let values = records.events().iter().filter_map(|event| match event {
            Event::Value(value) => Some(value),
            Event::Open { .. } | Event::Close { .. } => None,
        });
        if start >= self.data_end && values.skip(width).all(|value| is_data(input, value)) {
            self.data_end = end;
            self.passages.push(Passage { range: start..end, role: Role::Data });
        }
    }

    /// Notes the literal that begins a line as data, if no statement leads to it.
    pub(super) fn find_printed(&mut self, start: usize) {
        let is_free =
            self.frame.clause.length == 0 && !self.input.text[..start].trim_ascii_end().ends_with('=');
        if is_free
            && start >= self.data_end
            && let Some(end) = printed_end(Input { start, ..self.input })
        {
            self.data_end = end;
            self.passages.push(Passage { range: start..end, role: Role::Data });
        }
    }
}

/// Returns the length of the list of strings that begins the inside of a list, if one of them is a field.
fn count_headings(inside: &str, vocabulary: &dyn Vocabulary) -> Option<usize> {
    let row = inside.trim_ascii_start().strip_prefix('[')?;
    let length = memchr::memchr2(b']', b'[', window(row.as_bytes(), 0, MAX_HEADER_BYTES))?;
    let cells = row[..length].split(',').map(str::trim_ascii).filter(|cell| !cell.is_empty());
    let headings: Vec<_> = cells.map(unquoted).collect::<Option<_>>()?;
    let has_field = headings.iter().any(|heading| vocabulary.is_field(heading));
    (headings.len() > 1 && has_field).then_some(headings.len())
}

fn unquoted(cell: &str) -> Option<&str> {
    ['"', '\''].into_iter().find_map(|quote| cell.strip_prefix(quote)?.strip_suffix(quote))
}

/// Returns whether a cell is a literal, and no further key as in a list of settings.
fn is_data(input: Input<'_, '_>, cell: &Value<'_>) -> bool {
    let text = &input.text[cell.span.clone()];
    if input.text[..cell.span.start].ends_with(['"', '\'']) {
        let is_identifier = text.starts_with(char::is_lowercase)
            && text.chars().all(|sign| sign.is_alphabetic() || sign == '_');
        return !(is_identifier && input.vocabulary.knows(text));
    }
    text.parse::<f64>().is_ok() || ["true", "false"].iter().any(|word| word.eq_ignore_ascii_case(text))
}

/// Returns whether the first of some lines may head a printed table. It has only words, and gaps or bars between them, or else a row's
/// number or a rule below it.
pub(super) fn may_be_header(lines: &str) -> bool {
    let is_in_header = |sign: char| sign.is_alphanumeric() || " _|.-#".contains(sign);
    let rest = lines.trim_start_matches(is_in_header);
    let header = lines[..lines.len() - rest.len()].trim_ascii();
    let Some(below) = rest.strip_prefix('\n').or(rest.strip_prefix("\r\n")) else { return false };
    let is_above_row =
        below.trim_start_matches(' ').starts_with(|first: char| first.is_ascii_digit() || first == '-');
    header.starts_with(char::is_alphabetic) && (is_above_row || header.contains("  "))
}
