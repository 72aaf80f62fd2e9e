//! Rows that somebody added with another delimiter than the table's, or with spaces for its tabs.

use crate::{
    shape,
    slice::Slice,
    table::{Cell, Row},
};

/// Returns the row in a line, if another delimiter gives it all columns.
pub(super) fn row(line: Slice<'_>, width: usize) -> Option<Row<'_>> {
    if width < 2 || !line.text.starts_with(char::is_alphanumeric) {
        return None;
    }
    let rows = ["\t", ";", ",", "  "].into_iter().map(|delimiter| split(line, delimiter));
    let mut full = rows.flatten().filter(|row| row.cells.len() == width);
    full.find(|row| row.texts().any(shape::is_data) && !row.texts().any(shape::is_prose))
}

/// Returns `None` if the delimiter is a sentence's punctuation.
fn split<'t>(line: Slice<'t>, delimiter: &str) -> Option<Row<'t>> {
    let mut cells = Vec::new();
    let mut rest = line.trim();
    while let Some(length) = rest.text.find(delimiter) {
        cells.push(Cell::plain(rest.take(length).trim()));
        rest = rest.skip(length + delimiter.len());
        if delimiter == "  " {
            rest = rest.trim();
        } else if rest.text.starts_with(' ') {
            return None;
        }
    }
    cells.push(Cell::plain(rest));
    Some(Row { span: line.span(), cells })
}
