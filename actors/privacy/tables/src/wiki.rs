//! MediaWiki's tables, in which `|-` begins a row, `!` a heading and `|` a cell.

use std::iter::once;

use super::{
    Candidate,
    slice::Slice,
    table::{Cell, Row, Table},
};

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    if !candidate.previous.starts_with("{|")
        || !candidate.line.text.trim_ascii_start().starts_with(['|', '!'])
    {
        return None;
    }
    let mut rows = Vec::new();
    let mut row = Row { span: candidate.line.span(), cells: Vec::new() };
    for line in once(candidate.line).chain(candidate.rest.clone()).map(Slice::trim) {
        match line.text.as_bytes() {
            [b'|', b'}', ..] | [b'{', b'|', ..] => break,
            // A caption.
            [b'|', b'+', b' ' | b'A'..=b'Z', ..] if rows.is_empty() => {}
            [b'|', b'-', ..] => {
                rows.push(row);
                row = Row { span: line.span(), cells: Vec::new() };
            }
            [b'|' | b'!', ..] => {
                row.cells.extend(cells(line));
                row.span.end = line.end();
            }
            // A cell's further line.
            _ => {}
        }
    }
    let mut rows = rows.into_iter().chain([row]).filter(|row| !row.cells.is_empty());
    let mut table = Table::new(rows.next()?);
    table.is_drawn = true;
    table.rows.extend(rows);
    Some(table)
}

/// Returns the cells of a line that begins with `!` or `|`.
fn cells(line: Slice<'_>) -> Vec<Cell<'_>> {
    let separator = if line.text.starts_with('!') && line.text.contains("!!") { "!!" } else { "||" };
    let mut cells = Vec::new();
    let mut start = 1;
    for text in line.text[start..].split(separator) {
        cells.push(cell(line.skip(start).take(text.len())));
        start += text.len() + separator.len();
    }
    cells
}

/// Returns a cell without its attributes, its emphasis and the brackets of its link.
fn cell(written: Slice<'_>) -> Cell<'_> {
    let mut content = match written.text.split_once('|') {
        Some((attributes, rest)) if attributes.contains('=') && !attributes.contains(['[', '{']) => {
            written.keep_end(rest).trim()
        }
        _ => written.trim(),
    };
    for [open, close] in [["'''", "'''"], ["''", "''"], ["[[", "]]"]] {
        content = content.between(open, close).unwrap_or(content);
    }
    Cell::plain(content)
}
