//! Forms of two columns, in which one label may be all that is known: `Employee name,Ada Byron` above `Department,Finance`.

use std::iter::once;

use aesp_record_model::{Vocabulary, words::has_digit};

use super::{
    shape,
    table::{Row, Table},
};

/// A longer table is a list.
const MAX_ROWS: usize = 64;

/// Returns whether each line of a table, also the first, is a label and its value.
pub(super) fn is_short_form(table: &Table<'_>, vocabulary: &dyn Vocabulary) -> bool {
    let rows = || once(&table.header).chain(&table.rows);
    let is_pair = |row: &Row<'_>| {
        shape::is_label(row.first()) && !has_digit(row.first()) && row.texts().skip(2).all(str::is_empty)
    };
    let has_two_headings =
        shape::is_key(value_of(&table.header), vocabulary) && !has_digit(value_of(&table.header));
    if table.rows.len() > MAX_ROWS || has_two_headings || !rows().all(is_pair) {
        return false;
    }
    let (known, others): (Vec<_>, Vec<_>) = rows().partition(|row| shape::is_key(row.first(), vocabulary));
    let is_label = |row: &&&Row<'_>| row.first().ends_with(':') || vocabulary.is_usual_label(row.first());
    let labels = others.iter().filter(is_label).count();
    if others.iter().any(|row| vocabulary.is_name(row.first())) {
        return false;
    }
    known.iter().any(|row| {
        let value = value_of(row);
        // Words may as well be a second heading, and the labels people.
        let has_labels = 2 * labels > others.len() || (labels > 0 && vocabulary.is_name(value));
        vocabulary.has_form(row.first().trim_end_matches(':'), value)
            || (has_labels
                && !has_digit(value)
                && shape::is_value(value, vocabulary)
                && !vocabulary.is_usual_label(value))
    })
}

fn value_of<'t>(row: &Row<'t>) -> &'t str {
    row.texts().nth(1).unwrap_or_default()
}
