//! Tables with one space between their cells, as `awk` and Python's `print` write them.

use aesp_record_model::words::has_digit;

use super::{
    Candidate, shape,
    slice::Slice,
    table::{Cell, Row, SAMPLE_ROWS, Table},
};

/// How many more words than headings a row may have.
const MAX_FURTHER_WORDS: usize = 12;

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    let line = candidate.line.trim();
    if !may_be_header(line.text) || candidate.continues_code() {
        return None;
    }
    let header = Row { span: line.span(), cells: words(line) };
    if header.count_keys(candidate.vocabulary) < 2 {
        return None;
    }
    let mut table = Table::new(header);
    let known = table.known_columns(candidate.vocabulary);
    for line in candidate.rest.clone() {
        let Some(row) = row(line, &known) else { break };
        table.rows.push(row);
        if table.rows.len() == SAMPLE_ROWS && !table.holds_data(candidate.vocabulary) {
            return None;
        }
    }
    let is_confirmed = table.rows.len() >= SAMPLE_ROWS || table.holds_data(candidate.vocabulary);
    (is_confirmed && !table.is_list_of_statements()).then_some(table)
}

fn may_be_header(line: &str) -> bool {
    line.len() <= shape::MAX_HEADING_BYTES
        && line.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b' ' | b'_'))
        && line.contains(' ')
        && line.split(' ').all(|word| word.starts_with(char::is_alphabetic) && !shape::is_keyword(word))
        && shape::is_plain_heading(line)
}

/// Splits a line at each space, so two spaces stand around a null.
fn words(line: Slice<'_>) -> Vec<Cell<'_>> {
    let mut cells = Vec::new();
    let mut start = 0;
    for word in line.text.split(' ') {
        cells.push(Cell::plain(line.skip(start).take(word.len())));
        start += word.len() + 1;
    }
    cells
}

/// Reads a row. Its further words go to the first known column that begins like a name, or else to the last.
fn row<'t>(line: Slice<'t>, known: &[bool]) -> Option<Row<'t>> {
    let mut cells = words(line);
    let further = cells.len().checked_sub(known.len())?;
    if further > MAX_FURTHER_WORDS || line.text.trim_ascii().is_empty() {
        return None;
    }
    let is_name =
        |text: &str| text.starts_with(char::is_uppercase) && !has_digit(text) && !text.contains('@');
    let named = cells.iter().zip(known).position(|(cell, is_known)| *is_known && is_name(cell.text()));
    let column = named.unwrap_or(known.len() - 1);
    let start = cells[column].content.start - line.start;
    let end = cells[column + further].content.end() - line.start;
    cells.splice(column..=column + further, [Cell::plain(line.take(end).skip(start))]);
    Some(Row { span: line.span(), cells })
}
