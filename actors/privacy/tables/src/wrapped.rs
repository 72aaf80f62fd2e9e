//! Rows that stand in quotes as a whole. Excel saves a CSV file so when it expected another delimiter, and read each line as one cell.

use aesp_record_model::Escapes;

use super::{
    dialect::Dialect,
    slice::Slice,
    table::{Cell, Row},
};

/// A quote of the inner row.
const QUOTE: &str = "\"\"";

/// Returns the row in a line that is one quoted cell, if that has all columns.
pub(super) fn row<'t>(dialect: &Dialect, line: Slice<'t>) -> Option<Row<'t>> {
    if !line.text.starts_with('"') || dialect.delimiter == b' ' {
        return None;
    }
    let delimiter = char::from(dialect.delimiter);
    // Empty cells of the outer table may follow.
    let outer =
        line.text.trim_end_matches(|sign| sign != delimiter && matches!(sign, ';' | ',' | '\t' | ' '));
    let inside = line.take(outer.len()).between("\"", "\"")?;
    if inside.text.split(QUOTE).any(|part| part.contains('"')) {
        return None;
    }
    // `"Surname, first name"` is one heading.
    let width = dialect.width.unwrap_or(if dialect.is_spaced { 3 } else { 2 });
    if width < 2 || dialect.count_delimiters(inside.text) + 1 < width {
        return None;
    }
    let mut cells = Vec::new();
    let mut start = 0;
    let mut quotes = 0_usize;
    for (at, byte) in inside.text.bytes().enumerate() {
        quotes += usize::from(byte == b'"');
        if byte == dialect.delimiter && quotes.is_multiple_of(2 * QUOTE.len()) {
            cells.push(cell(inside.take(at).skip(start)));
            start = at + 1;
        }
    }
    cells.push(cell(inside.skip(start)));
    Some(Row { span: line.span(), cells })
}

fn cell(written: Slice<'_>) -> Cell<'_> {
    let written = written.trim();
    let content = written.between(QUOTE, QUOTE).unwrap_or(written).trim();
    Cell { content, escapes: Escapes::Doubled(b'"') }
}
