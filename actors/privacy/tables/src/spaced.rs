//! Tables with one space between their cells, as `awk` and Python's `print` write them.

mod dates;
mod word_counts;

use std::borrow::Cow;

use aesp_record_model::words::is_among;

use self::word_counts::Column;
pub(super) use self::word_counts::{Kind, has_date_or_mail};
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
    let header = Row { span: line.span(), cells: headings(line) };
    if header.count_keys(candidate.vocabulary) < 2 {
        return None;
    }
    let mut table = Table::new(header);
    let intact = intact_row(candidate, table.width()).unwrap_or_default();
    let column = |(at, key): (usize, &Cow<'_, str>)| Column::new(key, intact.get(at), candidate.vocabulary);
    let columns: Vec<_> = table.keys.iter().enumerate().map(column).collect();
    for line in candidate.rest.clone() {
        let Some(row) = row(line, &columns) else { break };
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
        && line.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b' ' | b'_' | b'-'))
        && line.contains(' ')
        && line.split(' ').all(|word| word.starts_with(char::is_alphabetic) && !shape::is_keyword(word))
        && !line.split(' ').skip(1).any(shape::has_inner_digit)
        && (shape::is_plain_heading(line) || is_in_title_case(line))
}

/// A long line of other words is a sentence.
fn is_in_title_case(line: &str) -> bool {
    line.contains(char::is_lowercase)
        && line.split(' ').all(|word| {
            word.starts_with(char::is_uppercase)
                || matches!(word, "of" | "name" | "number" | "address" | "birth")
        })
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

/// Splits a header at each space that lies in no heading.
fn headings(line: Slice<'_>) -> Vec<Cell<'_>> {
    // Where each heading begins with a capital, a word in lower case continues one.
    let is_capitalised = line.text.split(' ').filter(|word| word.starts_with(char::is_uppercase)).count() > 1;
    let mut cells = Vec::<Cell<'_>>::new();
    let mut previous = "";
    for word in words(line) {
        let is_lower = is_capitalised && word.text().bytes().all(|byte| byte.is_ascii_lowercase());
        match cells.last_mut() {
            Some(last) if is_lower || continues_heading(previous, word.text()) => {
                *last = Cell::plain(
                    line.take(word.content.end() - line.start).skip(last.content.start - line.start),
                );
            }
            _ => cells.push(word),
        }
        previous = word.text();
    }
    cells
}

/// Returns whether two capitalised words are one heading. Programs that print headings in lower case join their words.
fn continues_heading(word: &str, next: &str) -> bool {
    let has_number = is_among(&["number", "no"], next)
        || (next == "ID" && is_among(&["customer", "employee", "patient", "member"], word));
    let is_date = next == "Date" && is_among(&["birth", "start", "hire", "end"], word);
    word.starts_with(char::is_uppercase) && (shape::is_compound_heading(word, next) || has_number || is_date)
        || word == "of"
}

/// Returns the first row that has one word for each column.
fn intact_row<'t>(candidate: &Candidate<'t, '_>, width: usize) -> Option<Vec<Cell<'t>>> {
    candidate.rest.clone().take(SAMPLE_ROWS).map(words).find(|cells| cells.len() == width)
}

fn row<'t>(line: Slice<'t>, columns: &[Column]) -> Option<Row<'t>> {
    let words = words(line);
    let further = words.len().checked_sub(columns.len())?;
    if further > MAX_FURTHER_WORDS || line.text.trim_ascii().is_empty() {
        return None;
    }
    if further == 0 {
        return Some(Row { span: line.span(), cells: words });
    }
    let words = dates::joined(line, &words, further);
    let mut cells = Vec::with_capacity(columns.len());
    let mut first = 0;
    for count in word_counts::of(&words, columns) {
        let start = words[first].content.start - line.start;
        let end = words[first + count - 1].content.end() - line.start;
        cells.push(Cell::plain(line.take(end).skip(start)));
        first += count;
    }
    Some(Row { span: line.span(), cells })
}
