//! The cells with quotes or lines of their own, in a CSV file without a known heading. The file hides their records from the readers.

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value};

use super::shape;

/// Adds a value for each such cell.
pub(super) fn read(input: Input<'_, '_>, records: &mut Records<'_>) {
    let text = input.text;
    let Some((header, _)) = text[input.start..].split_once('\n') else { return };
    let Some(delimiter) = [',', ';', '\t'].into_iter().find(|sign| header.contains(*sign)) else { return };
    if !header.split(delimiter).all(|heading| shape::is_label(heading.trim_matches(['"', '\r']))) {
        return;
    }
    let mut at = input.start + header.len();
    while let Some(skipped) = text[at..].find('"') {
        let start = at + skipped + 1;
        let end = start + cell_length(&text[start..]);
        // JSON is read with its doubled quotes.
        let has_lines = end < text.len() && text[start..end].contains('\n');
        let is_hidden =
            (has_lines || text[start..end].contains('"')) && !text[start..].starts_with(['{', '[']);
        if is_hidden && text[..start - 1].ends_with([delimiter, '\n']) {
            records.open(None, Container::Record, start);
            records.value(Value {
                key: None,
                span: start..end,
                form: Form::Data,
                escapes: Escapes::Doubled(b'"'),
            });
            records.close(end);
        }
        at = text.len().min(end + 1);
    }
}

/// Returns the length up to the first quote that isn't doubled.
#[must_use]
pub fn cell_length(text: &str) -> usize {
    let mut length = 0;
    loop {
        length = text[length..].find('"').map_or(text.len(), |skipped| length + skipped);
        if !text[length..].starts_with("\"\"") {
            return length;
        }
        length += 2;
    }
}
