//! Finds the cells of CSV and its relatives, with or without a header.

use std::ops::Range;

use aesp_record_model::{Escapes, Vocabulary};

use super::{
    Candidate, delimited,
    dialect::Dialect,
    lines::{Lines, Margin},
    shape, single,
    slice::Slice,
    table::{Cell, Row},
};

const DELIMITERS: [u8; 4] = *b"|;\t,";

/// Where a cell is, and how it is written.
pub struct CellPlace {
    /// Without quotes and padding.
    pub content: Range<usize>,
    /// Those of its quotes.
    pub escapes: Escapes,
    /// That of its table.
    pub delimiter: char,
    /// Whether quotes may be put around all of its content.
    pub may_be_quoted: bool,
}

impl CellPlace {
    fn new(text: &str, cell: &Cell<'_>, delimiter: char) -> Self {
        let content = cell.content.span();
        // A quote opens a cell only right after the delimiter.
        let may_be_quoted =
            !text[..content.start].ends_with([' ', '"']) && !text[content.end..].starts_with(' ');
        Self { content, escapes: cell.escapes, delimiter, may_be_quoted }
    }
}

/// Returns the cells of a text. A line outside a table is read as a row only if it `is_wanted`.
pub fn cell_places(
    text: &str,
    vocabulary: &dyn Vocabulary,
    is_wanted: impl Fn(&Range<usize>) -> bool,
) -> Vec<CellPlace> {
    let mut places = Vec::new();
    let mut lines = Lines::new(text, 0, Margin::None);
    let mut previous = "";
    let mut read_to = 0;
    while let Some(line) = lines.next().map(Slice::without_byte_order_mark) {
        let candidate =
            Candidate { line, rest: lines.clone(), previous, above: None, file_start: 0, vocabulary };
        let is_first = previous.is_empty() && candidate.begins_file();
        previous = line.text.trim_ascii();
        if line.start < read_to || previous.is_empty() || previous.starts_with(['{', '}', '<', '|']) {
            continue;
        }
        if let Some(table) = delimited::read(&candidate) {
            read_to = table.span().end;
            let delimiter = delimiter_of(text, &table.header);
            let cells = table.rows.iter().chain([&table.header]).flat_map(|row| &row.cells);
            places.extend(cells.map(|cell| CellPlace::new(text, cell, delimiter)));
        } else if is_first && let Some(table) = single::read(&candidate) {
            // It may as well be a list below a title, so no quotes are added.
            read_to = table.span().end;
            for cell in table.rows.iter().flat_map(|row| &row.cells) {
                places.push(CellPlace { may_be_quoted: false, ..CellPlace::new(text, cell, ',') });
            }
        } else if is_wanted(&line.span()) {
            add_lone_row(text, line, &mut places);
        }
    }
    places
}

fn delimiter_of(text: &str, row: &Row<'_>) -> char {
    let [first, second, ..] = &row.cells[..] else { return ',' };
    let between = text.as_bytes().get(first.content.end()..second.content.start).unwrap_or_default();
    char::from(DELIMITERS.into_iter().rfind(|delimiter| between.contains(delimiter)).unwrap_or(b','))
}

/// Reads a line without a header as a row, unless it is written as a sentence or as code is.
fn add_lone_row(text: &str, line: Slice<'_>, places: &mut Vec<CellPlace>) {
    let split = |delimiter| {
        let dialect = Dialect { delimiter, quote: b'"', is_spaced: false, width: None, max_breaks: 0 };
        dialect.row(line, &mut Lines::new(text, line.end(), Margin::None))
    };
    let Some(row) = DELIMITERS.into_iter().map(split).max_by_key(|row| row.cells.len()) else { return };
    let first = row.first();
    let is_code = !shape::has_balanced_brackets(first)
        || first.contains(['=', '\''])
        || first.contains(": ")
        || first.contains("\":")
        || line.text.starts_with(' ');
    let is_spaced =
        row.cells.iter().any(|cell| text[..cell.content.start].trim_end_matches('"').ends_with(' '));
    // An edit may have one cell with its delimiters. No sentence begins with those.
    let is_one_cell = line.text.starts_with([',', ';']);
    if is_code || is_spaced || (row.filled().count() < 2 && !is_one_cell) {
        return;
    }
    let delimiter = delimiter_of(text, &row);
    // One comma amid words may be that of a number.
    let is_certain = |cell: &&Cell<'_>| {
        row.cells.len() > 2
            || matches!(cell.escapes, Escapes::Doubled(_) | Escapes::Backslash)
            || !cell.text().contains(' ')
    };
    places.extend(row.cells.iter().filter(is_certain).map(|cell| CellPlace::new(text, cell, delimiter)));
}
