//! The literals that a program binds to a statement: `execute("INSERT INTO c (dob) VALUES (?)", ("1984-03-09",))`.

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value, words::begins_with};
use aesp_tables::tuples;

use crate::statement_logs::bound_columns;

const VERBS: [&str; 4] = ["insert ", "update ", "delete from ", "select "];
/// Each with the sign before it, which a message's format seldom has.
const PLACEHOLDERS: [&str; 9] = ["(?", "=?", "= ?", "(%s", "=%s", "= %s", "($1", "=$1", "= $1"];

/// Adds a record for each row of arguments after a string, if that is a statement.
pub(crate) fn read<'t>(input: Input<'t, '_>, string: Range<usize>, records: &mut Records<'t>) {
    let text = input.text;
    let statement = text[string.clone()].trim_ascii_start();
    let has_placeholder = || PLACEHOLDERS.iter().any(|placeholder| statement.contains(placeholder));
    if !VERBS.iter().any(|verb| begins_with(statement, verb)) || !has_placeholder() {
        return;
    }
    let Some(rest) = text[string.end..].trim_start_matches(['"', '\'', '`']).strip_prefix(',') else {
        return;
    };
    let columns = bound_columns(statement);
    let first = rest.trim_ascii_start();
    if add_rows(text, text.len() - first.len(), &columns, records).is_none() {
        // Without brackets of their own, the arguments follow the comma.
        let opener = if first.starts_with(['(', '[']) { first.len() } else { rest.len() + 1 };
        add_row(text, text.len() - opener, &columns, records);
    }
}

/// Adds the rows of the list that begins at an offset. Returns where the last one ends, if it is a list of rows.
pub(crate) fn add_rows<'t>(
    text: &'t str,
    start: usize,
    columns: &[&'t str],
    records: &mut Records<'t>,
) -> Option<usize> {
    let mut next = text[start..].strip_prefix('[')?.trim_ascii_start();
    let mut end = None;
    while next.starts_with(['(', '['])
        && let Some(row_end) = add_row(text, text.len() - next.len(), columns, records)
    {
        end = Some(row_end);
        next = text[row_end..].trim_start_matches([',', ' ', '\t', '\r', '\n']);
    }
    end
}

/// Adds the arguments after a bracket as one record. Returns where they end.
pub(crate) fn add_row<'t>(
    text: &'t str,
    opener: usize,
    columns: &[&'t str],
    records: &mut Records<'t>,
) -> Option<usize> {
    let row = tuples::arguments(text, opener)?;
    records.open(None, Container::Record, row.span.start);
    for (column, span) in columns.iter().zip(row.cells) {
        let key = Some(Cow::Borrowed(*column));
        records.value(Value { key, span, form: Form::Literal, escapes: Escapes::Backslash });
    }
    records.close(row.span.end);
    Some(row.span.end)
}
