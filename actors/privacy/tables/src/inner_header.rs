//! A header that stands amid a sheet's rows: below labels such as `Term: | Autumn`, or below another table.

use aesp_record_model::{Container, Records, Vocabulary, words::has_digit};

use super::{
    shape,
    table::{Row, SAMPLE_ROWS, Table},
};

/// Takes the rows from such a header on out of a table, as tables of their own.
pub(super) fn split<'t>(table: &mut Table<'t>, vocabulary: &dyn Vocabulary) -> Vec<Table<'t>> {
    let starts = Vec::from_iter((0..table.rows.len()).filter(|at| is_header(table, *at, vocabulary)));
    let mut lower = Vec::new();
    for start in starts.into_iter().rev() {
        let mut rows = table.rows.drain(start..);
        let Some(header) = rows.next() else { continue };
        lower.push(Table { rows: rows.collect(), is_drawn: table.is_drawn, ..Table::new(header) });
    }
    lower.reverse();
    lower
}

fn is_header(table: &Table<'_>, at: usize, vocabulary: &dyn Vocabulary) -> bool {
    let [row, next, ..] = &table.rows[at..] else { return false };
    let above = at.checked_sub(1).map_or(&table.header, |before| &table.rows[before]);
    let is_set_apart = above.filled().all(shape::is_null) || above.first().ends_with(':');
    let is_heading = |text: &str| shape::is_label(text) && !has_digit(text) && !text.ends_with(':');
    let is_near_top = at < SAMPLE_ROWS && !table.names_fields() && !table.describes_first_column();
    if !(is_set_apart || is_near_top) || !row.filled().all(is_heading) || table.repeats_header(row) {
        return false;
    }
    let known = row.texts().zip(next.texts()).filter(|(heading, _)| shape::is_key(heading, vocabulary));
    let values = Vec::from_iter(known.map(|(_, value)| value).filter(|value| !shape::is_null(value)));
    // A list of fields has rows such as `email | Email address` too.
    let has_number = values.iter().any(|value| has_digit(value) || value.contains('@'));
    let is_evident = match values.len() {
        0 => false,
        1 => is_set_apart && row.filled().count() > 2 && next.texts().any(has_digit),
        _ => has_number || is_set_apart,
    };
    is_evident && values.iter().any(|value| shape::is_value(value, vocabulary))
}

/// Adds the values beside the labels above such a header.
pub(super) fn emit_labels<'t>(upper: &Table<'t>, records: &mut Records<'t>) {
    let is_pair = |row: &&Row<'_>| row.filled().filter(|text| !shape::is_null(text)).count() == 2;
    for row in [&upper.header].into_iter().chain(&upper.rows).filter(is_pair) {
        if let [label, value, ..] = &row.cells[..] {
            records.open(None, Container::Record, row.span.start);
            value.emit(label.key(), records);
            records.close(row.span.end);
        }
    }
}

/// Returns whether the rows above such a header are labels with their values, and no table.
pub(super) fn has_only_labels(upper: &Table<'_>) -> bool {
    let width = |row: &Row<'_>| row.texts().filter(|text| !shape::is_null(text)).count();
    upper.header.first().ends_with(':')
        || (upper.width() > 2 && [&upper.header].into_iter().chain(&upper.rows).all(|row| width(row) <= 2))
}
