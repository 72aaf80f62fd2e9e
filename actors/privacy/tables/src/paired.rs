//! Forms with several labels in a row, each before its value: `Last name | Byron | First name | Ada`.

use aesp_record_model::{Container, Records, Vocabulary, words::has_digit};

use super::{
    shape,
    table::{Row, Table},
};

/// Returns whether a table is such a form. Its first line then is no header.
pub(super) fn is_form(table: &Table<'_>, vocabulary: &dyn Vocabulary) -> bool {
    let is_key = |text: &str| shape::is_key(text, vocabulary);
    let header = &table.header;
    header.cells.len() >= 4
        && header.cells.len().is_multiple_of(2)
        && header.texts().step_by(2).all(is_key)
        && header.texts().skip(1).step_by(2).all(|text| shape::is_value(text, vocabulary))
        && table.rows.iter().any(|row| has_labels(row, vocabulary))
        && 2 * table.rows.iter().filter(|row| is_key(row.first())).count() >= table.rows.len()
}

/// `Ann Street` only ends like a key, so a number must follow the key, and the row's other labels count too.
fn has_labels(row: &Row<'_>, vocabulary: &dyn Vocabulary) -> bool {
    let is_label = |text: &str| text.is_empty() || (shape::is_label(text) && !has_digit(text));
    let has_number = row.cells.get(1).is_some_and(|value| has_digit(value.text()));
    shape::is_key(row.first(), vocabulary) && has_number && row.texts().step_by(2).all(is_label)
}

/// Adds the form as one record.
pub(super) fn emit<'t>(table: &Table<'t>, records: &mut Records<'t>) {
    let span = table.span();
    records.open(None, Container::Record, span.start);
    for row in [&table.header].into_iter().chain(&table.rows) {
        for [label, value] in row.cells.as_chunks().0 {
            value.emit(label.key(), records);
        }
    }
    records.close(span.end);
}
