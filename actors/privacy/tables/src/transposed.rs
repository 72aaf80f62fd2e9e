//! Tables whose keys are in the first column: "Field | Value", or one person a column.

use std::ops::Range;

use aesp_record_model::{
    Container, Records, Vocabulary,
    words::{has_digit, is_among},
};

use super::{
    margin, shape, stacked,
    table::{Cell, Row, SAMPLE_ROWS, Table},
};

/// Headings of columns that describe fields, as in a manual or a schema.
#[rustfmt::skip]
const DESCRIBING_HEADINGS: [&str; 29] = [
    "type", "data type", "data_type", "datatype", "dtype", "description", "meaning", "purpose", "definition", "required", "optional", "null",
    "nullable", "default", "format", "constraints", "validation", "label", "count", "status", "missing", "nulls", "non-null", "distinct", "unique",
    "filled", "retention", "classification", "sensitivity",
];

/// Headings of columns that have the settings of one system.
#[rustfmt::skip]
const STAGES: [&str; 12] = ["current", "local", "dev", "development", "test", "qa", "uat", "stage", "staging", "prod", "production", "live"];
/// Headings of columns beside those that have no settings.
const REMARKS: [&str; 6] = ["note", "notes", "comment", "comments", "owner", "source"];

/// What a table of permissions has for each field and role.
#[rustfmt::skip]
const ACCESS: [&str; 12] = [
    "view", "edit", "read", "write", "read-only", "read only", "read/write", "masked", "visible", "allow", "deny", "full",
];

/// The key of a column's own heading. It names no field, so the heading counts only if it is evidently a person's name.
const HEADING: &str = "heading";

pub(super) fn describes_fields(heading: &str) -> bool {
    is_among(&DESCRIBING_HEADINGS, heading)
}

/// A table that has a record in each of some columns.
pub(super) struct Transposed<'a, 't> {
    table: &'a Table<'t>,
    /// For each column, whether it is a record.
    is_record: Vec<bool>,
    /// Whether the first line is a key with its values too.
    is_headless: bool,
}

impl<'a, 't> Transposed<'a, 't> {
    /// Returns the table as one with its keys in the first column, if it is one.
    pub(super) fn of(table: &'a Table<'t>, vocabulary: &dyn Vocabulary) -> Option<Self> {
        let (corner, headings) = table.keys.split_first()?;
        let has_key =
            |row: &&Row<'_>| row.cells.first().is_some_and(|cell| shape::is_key(&cell.key(), vocabulary));
        let has_default_secret = has_default_secret(table, vocabulary);
        let has_values = |heading: &str| {
            let is_stage = is_among(&STAGES, heading) && shape::is_key_heading(corner);
            shape::is_value_heading(heading) || is_stage || (has_default_secret && is_default(heading))
        };
        if headings.iter().any(|heading| has_values(heading)) {
            // The first column then says whose the field is: `customers,last_name,…`.
            if !shape::is_key_heading(corner) && table.has_pairs(vocabulary) {
                return None;
            }
            let has_stages = headings.iter().any(|heading| is_among(&STAGES, heading))
                && !headings.iter().any(|heading| shape::is_value_heading(heading));
            let is_other_stage = |key: &str| has_stages && !describes_fields(key) && !is_among(&REMARKS, key);
            let mut is_record: Vec<_> =
                table.keys.iter().map(|key| has_values(key) || is_other_stage(key)).collect();
            is_record[0] = false;
            let has_keys = table.rows.iter().any(|row| has_key(&row));
            return has_keys.then_some(Self { table, is_record, is_headless: false });
        }
        if headings.is_empty() || headings.iter().any(|heading| describes_fields(heading)) {
            return None;
        }
        let is_remark = |heading: &str| is_among(&REMARKS, heading) || is_date_of_field(heading);
        if is_among(&["field", "column", "attribute"], corner)
            && headings.iter().all(|heading| is_remark(heading))
        {
            return None;
        }
        if table.is_short_form(vocabulary) && margin::width(&table.header, &table.rows) == 0 {
            let is_record = (0..table.width()).map(|column| column == 1).collect();
            return Some(Self { table, is_record, is_headless: true });
        }
        let is_headless = shape::is_key(corner, vocabulary);
        // Below a known heading, a few cells of a long column may look like keys by chance.
        let searched = if is_headless { SAMPLE_ROWS } else { table.rows.len() };
        let mut keyed: Vec<_> = table.rows.iter().take(searched).filter(has_key).collect();
        // `Ann Street` only ends like a key.
        let is_heading =
            |text: &str| shape::is_key(text, vocabulary) && !(text.contains(' ') && shape::is_data(text));
        if is_headless
            && table.rows.len() <= SAMPLE_ROWS / 2
            && !headings.iter().any(|heading| is_heading(heading))
            && !table.rows.iter().any(|row| !has_key(&row) && has_keyed_address(table, row, vocabulary))
        {
            keyed.push(&table.header);
        }
        // pandas numbers the columns of a transposed frame.
        let is_numbered = corner.is_empty() && headings.iter().all(|heading| heading.parse::<u32>().is_ok());
        let has_secret =
            |row: &&Row<'_>| vocabulary.is_secret(row.first()) && row.texts().skip(1).any(has_digit);
        let is_of_settings = shape::is_key_heading(corner) && keyed.iter().any(has_secret);
        let is_of_people = !is_headless
            && headings.iter().any(|heading| vocabulary.is_name(heading))
            && keyed.iter().any(|row| row.texts().skip(1).any(has_digit));
        if keyed.len() < if is_numbered || is_of_settings || is_of_people { 1 } else { 2 } {
            return None;
        }
        let is_record = if is_numbered {
            (0..table.width()).map(|column| column > 0).collect()
        } else {
            columns_of_data(&keyed, table.width(), vocabulary)
        };
        is_record.contains(&true).then_some(Self { table, is_record, is_headless })
    }

    /// Returns whether some headings are keys too, so that the rows must also be read as records.
    pub(super) fn leaves_keys(&self, known_columns: &[bool]) -> bool {
        let names_keys = self.is_headless || shape::is_key_heading(&self.table.keys[0]);
        known_columns[usize::from(names_keys)..].contains(&true)
    }

    /// Adds the records. `text` is the whole text.
    pub(super) fn emit(&self, text: &str, vocabulary: &dyn Vocabulary, records: &mut Records<'t>) {
        let header = self.is_headless.then_some(&self.table.header);
        let rows: Vec<_> = header.into_iter().chain(&self.table.rows).collect();
        for own in stacked::records(&rows, text, vocabulary) {
            let first = if own.start == 0 { &self.table.header } else { rows[own.start] };
            let rows = &rows[own];
            self.emit_rows(rows, first.span.start..rows.last().unwrap_or(&first).span.end, records);
        }
    }

    /// Adds one record, or a list of several.
    fn emit_rows(&self, rows: &[&Row<'t>], span: Range<usize>, records: &mut Records<'t>) {
        let mut columns: Vec<Vec<(&Cell<'t>, &Cell<'t>)>> = vec![Vec::new(); self.is_record.len()];
        for row in rows {
            for (column, cell) in columns.iter_mut().zip(&row.cells) {
                column.push((&row.cells[0], cell));
            }
        }
        let depth = records.depth();
        if self.is_record.iter().filter(|is_record| **is_record).count() > 1 {
            records.open(None, Container::List, span.start);
        }
        let has_headings = !self.is_headless && span.start == self.table.header.span.start;
        for (at, column) in columns.iter().enumerate().filter(|(at, _)| self.is_record[*at]) {
            records.open(None, Container::Record, span.start);
            if has_headings
                && let Some(heading) = self.table.header.cells.get(at)
                && may_be_full_name(heading.text())
            {
                heading.emit(HEADING.into(), records);
            }
            for (heading, cell) in column {
                cell.emit(heading.key(), records);
            }
            records.close(span.end);
        }
        records.close_to(depth, span.end);
    }
}

/// Returns whether a heading says when a field was looked at: `last_checked`.
fn is_date_of_field(heading: &str) -> bool {
    let verb = heading.rsplit([' ', '_']).next().unwrap_or(heading);
    is_among(&["checked", "reviewed", "updated", "modified", "added"], verb)
}

fn is_default(heading: &str) -> bool {
    heading.eq_ignore_ascii_case("default")
}

/// Returns whether a list of settings gives a secret a default with a letter and a digit. Other defaults are mostly types and remarks.
fn has_default_secret(table: &Table<'_>, vocabulary: &dyn Vocabulary) -> bool {
    let Some(column) = table.keys.iter().position(|key| is_default(key)) else { return false };
    let is_made_up = |cell: &Cell<'_>| {
        let text = cell.text();
        has_digit(text) && text.contains(char::is_alphabetic) && !text.contains([' ', '('])
    };
    let is_secret = |row: &Row<'_>| row.cells.first().is_some_and(|cell| vocabulary.is_secret(&cell.key()));
    table.rows.iter().any(|row| row.cells.get(column).is_some_and(is_made_up) && is_secret(row))
}

/// Returns whether a row has a mail address below a known heading.
fn has_keyed_address(table: &Table<'_>, row: &Row<'_>, vocabulary: &dyn Vocabulary) -> bool {
    row.texts()
        .zip(&table.keys)
        .skip(1)
        .any(|(text, key)| text.contains('@') && shape::is_key(key, vocabulary))
}

/// Returns whether a cell is what a report has beside `Email` and `Phone`. A shorter amount may be a day and its month.
fn is_figure(text: &str) -> bool {
    text.len() > "31.12".len() && aesp_record_model::words::is_amount(text)
}

fn may_be_full_name(heading: &str) -> bool {
    heading.contains(' ') && !shape::is_value_heading(heading)
}

/// Returns for each column whether at least half of its cells in these rows are data.
fn columns_of_data(rows: &[&Row<'_>], width: usize, vocabulary: &dyn Vocabulary) -> Vec<bool> {
    let mut data = vec![0_usize; width];
    let mut other = vec![0_usize; width];
    for row in rows {
        for (column, text) in row.texts().enumerate().take(width).skip(1) {
            if !shape::is_null(text) {
                let counts =
                    if shape::is_value(text, vocabulary) && !is_figure(text) && !is_among(&ACCESS, text) {
                        &mut data
                    } else {
                        &mut other
                    };
                counts[column] += 1;
            }
        }
    }
    data.iter().zip(other).map(|(data, other)| *data >= other.max(1)).collect()
}
