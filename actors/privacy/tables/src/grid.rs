//! Forms with several labels and values in a row: `Last name:,Byron,Date of birth:,1815-12-10`.

use std::{collections::HashSet, iter::once};

use aesp_record_model::{Container, Records, Vocabulary, words::has_digit};

use super::{
    dialect::Dialect,
    lines::Lines,
    shape,
    table::{Cell, Row, SAMPLE_ROWS, Table},
};

/// How many different keys show a form whose labels have no colons.
const MIN_BARE_KEYS: usize = 3;

/// Returns whether a colon ends a cell of a delimited line.
pub(super) fn has_label(line: &str) -> bool {
    let ends_cell =
        |at: usize| matches!(line.as_bytes()[at + 1..], [b',' | b';' | b'\t', ..] | [b'"', b',' | b';', ..]);
    memchr::memchr_iter(b':', line.as_bytes()).any(ends_cell)
}

fn has_colon(cell: &Cell<'_>) -> bool {
    cell.text().strip_suffix(':').is_some_and(shape::is_label)
}

/// Returns whether two cells of a row end with a colon, and have no such cell after them.
pub(super) fn has_pairs(row: &Row<'_>) -> bool {
    let is_pair = |cells: &&[Cell<'_>]| has_colon(&cells[0]) && !has_colon(&cells[1]);
    // Headings may have colons too, but one of them then follows another.
    let has_headings = row.cells.windows(2).any(|cells| cells.iter().all(has_colon));
    !has_headings && row.cells.windows(2).filter(is_pair).count() > 1
}

/// Returns a delimited form, which ends before the first line without a label. A line above a row of values alone is a header instead.
pub(super) fn read<'t>(first: &Row<'t>, dialect: Dialect, mut lines: Lines<'t>) -> Option<Table<'t>> {
    let mut table = Table::new(first.clone());
    while let Some(line) = lines.next() {
        let row = dialect.row(line, &mut lines);
        let labels = row.cells.iter().filter(|cell| has_colon(cell)).count();
        if labels > 0 && labels < row.cells.len() {
            table.rows.push(row);
        } else if row.filled().next().is_some() {
            let is_header = table.rows.is_empty() && row.cells.len() == table.width();
            return (!is_header || has_data(&table.header)).then_some(table);
        }
    }
    Some(table)
}

/// Returns whether a row has a date, a number or an address, as a header rarely does.
fn has_data(row: &Row<'_>) -> bool {
    row.texts().any(|text| {
        text.contains('@') || text.starts_with(|first: char| first.is_ascii_digit() || first == '+')
    })
}

/// A table that is such a form.
pub(super) struct Grid<'a, 't> {
    rows: Vec<&'a Row<'t>>,
    /// Whether the first line has values too.
    is_headless: bool,
    has_colons: bool,
}

impl<'a, 't> Grid<'a, 't> {
    pub(super) fn of(table: &'a Table<'t>, vocabulary: &dyn Vocabulary) -> Option<Self> {
        if table.width() < 4 {
            return None;
        }
        let all = once(&table.header).chain(&table.rows);
        let has_labels_below = || {
            table.rows.iter().all(|row| row.cells.len() != table.width())
                || table.rows.iter().any(|row| row.cells.iter().any(has_colon))
        };
        let begins_with_pairs = has_pairs(&table.header) && (has_data(&table.header) || has_labels_below());
        let has_colons = begins_with_pairs || table.rows.iter().any(has_pairs);
        if !has_colons && !has_bare_labels(table, vocabulary) {
            return None;
        }
        let is_headless = !has_colons || begins_with_pairs;
        Some(Self { rows: all.skip(usize::from(!is_headless)).collect(), is_headless, has_colons })
    }

    /// Returns whether the rows must also be read under the table's headings.
    pub(super) fn leaves_keys(&self, table: &Table<'_>, known_columns: &[bool]) -> bool {
        let is_field = |(key, is_known): (&str, &bool)| *is_known && !shape::is_key_heading(key);
        !self.is_headless && table.keys.iter().map(AsRef::as_ref).zip(known_columns).any(is_field)
    }

    /// Adds a record, and another whenever the first known label comes again.
    pub(super) fn emit(&self, vocabulary: &dyn Vocabulary, records: &mut Records<'t>) {
        let Some(top) = self.rows.first() else { return };
        let mut end = top.span.end;
        let mut first_key = None;
        records.open(None, Container::Record, top.span.start);
        for row in &self.rows {
            let key = row.texts().find(|text| text.ends_with(':') && shape::is_key(text, vocabulary));
            if key.is_some() && key == first_key {
                records.close(end);
                records.open(None, Container::Record, row.span.start);
            }
            first_key = first_key.or(key);
            self.emit_row(row, vocabulary, records);
            end = row.span.end;
        }
        records.close(end);
    }

    /// Adds each cell under the last label before it.
    fn emit_row(&self, row: &Row<'t>, vocabulary: &dyn Vocabulary, records: &mut Records<'t>) {
        let mut label = None;
        for (column, cell) in row.cells.iter().enumerate() {
            let follows_colon = column > 0 && has_colon(&row.cells[column - 1]);
            let may_be_bare = column.is_multiple_of(2) && !follows_colon;
            let is_bare = may_be_bare && (!self.has_colons || shape::is_key(cell.text(), vocabulary));
            if is_bare || has_colon(cell) {
                label = Some(cell.key());
            } else {
                cell.emit(label.clone().unwrap_or_default(), records);
            }
        }
    }
}

/// Returns whether every other column has labels, which all differ, and the columns between them have no keys.
fn has_bare_labels(table: &Table<'_>, vocabulary: &dyn Vocabulary) -> bool {
    let mut keys = HashSet::new();
    let mut keyed_rows = 0;
    for row in once(&table.header).chain(&table.rows).take(SAMPLE_ROWS) {
        let is_label = |text: &str| text.is_empty() || (shape::is_label(text) && !has_digit(text));
        if !row.texts().step_by(2).all(is_label) {
            return false;
        }
        let own: Vec<_> = row.texts().step_by(2).filter(|text| shape::is_key(text, vocabulary)).collect();
        keyed_rows += usize::from(own.len() > 1);
        if !own.into_iter().all(|key| keys.insert(key)) {
            return false;
        }
    }
    let has_headings = table
        .header
        .texts()
        .skip(1)
        .step_by(2)
        .any(|text| !has_digit(text) && shape::is_key(text, vocabulary));
    // A name or a street may end like a key, but not in every row.
    let is_keyed = |row: &Row<'_>| shape::is_key(row.first(), vocabulary);
    let sample = &table.rows[..table.rows.len().min(SAMPLE_ROWS)];
    let has_keys_below = if has_data(&table.header) || table.header.count_keys(vocabulary) == 0 {
        sample.iter().any(is_keyed)
    } else {
        sample.len() > 1 && sample.iter().all(is_keyed)
    };
    keys.len() >= MIN_BARE_KEYS && keyed_rows > 0 && has_keys_below && !has_headings
}
