//! The parameters that SQL Server and EF Core log with a statement: `@p0=N'Byron'`. Their keys are the columns that they are bound to.

use std::{borrow::Cow, collections::HashMap, ops::Range};

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value, bytes::run_end};

use crate::database_logs::column_name;

/// How far from its parameters a statement reaches at most.
const STATEMENT_BYTES: usize = 8_192;
const MAX_NAME_BYTES: usize = 64;
const MAX_VALUE_BYTES: usize = 1_024;

struct Parameter<'t> {
    /// With its `@`.
    name: &'t str,
    start: usize,
    value: Range<usize>,
}

/// Adds a record for each line with parameters. Their statement stands before them in that line, or below it.
pub(crate) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = input.text;
    let signs = memchr::memchr_iter(b'@', &text.as_bytes()[input.start..]).map(|at| input.start + at);
    let mut parameters = Vec::from_iter(signs.filter_map(|at| parameter_at(text, at)));
    parameters.dedup_by(|next, kept| next.start < kept.value.end);
    let is_in_line =
        |last: &Parameter<'_>, next: &Parameter<'_>| !text[last.value.end..next.start].contains('\n');
    let mut lines = parameters.chunk_by(is_in_line).peekable();
    let mut floor = input.start;
    while let Some(line @ [first, ..]) = lines.next() {
        let end = line[line.len() - 1].value.end;
        let near = text.ceil_char_boundary(floor.max(first.start.saturating_sub(STATEMENT_BYTES)));
        let next = lines.peek().map_or(text.len(), |next| next[0].start);
        let mut columns = columns_in(text[near..first.start].rsplit('\n').next().unwrap_or_default());
        if columns.is_empty() {
            columns = columns_in(&text[end..text.floor_char_boundary(next.min(end + STATEMENT_BYTES))]);
        }
        if line.iter().any(|parameter| columns.contains_key(parameter.name)) {
            records.open(None, Container::Record, first.start);
            for parameter in line {
                let key = columns.get(parameter.name).map(|column| Cow::Borrowed(*column));
                let span = parameter.value.clone();
                records.value(Value { key, span, form: Form::Data, escapes: Escapes::Doubled(b'\'') });
            }
            records.close(end + 1);
        }
        floor = end;
    }
}

fn is_in_name(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

/// Returns the name of a parameter whose `@` is at an offset.
fn name_at(text: &str, at: usize) -> &str {
    &text[at..run_end(&text.as_bytes()[..text.len().min(at + MAX_NAME_BYTES)], at + 1, is_in_name)]
}

fn parameter_at(text: &str, start: usize) -> Option<Parameter<'_>> {
    let name = name_at(text, start);
    let rest = text[start + name.len()..].strip_prefix('=')?;
    let inside = rest.strip_prefix('N').unwrap_or(rest).strip_prefix('\'')?;
    let near = &inside.as_bytes()[..inside.len().min(MAX_VALUE_BYTES)];
    let mut length = memchr::memchr(b'\'', near)?;
    while near.get(length + 1) == Some(&b'\'') {
        length += 2 + memchr::memchr(b'\'', &near[length + 2..])?;
    }
    let first = text.len() - inside.len();
    (length > 0).then_some(Parameter { name, start, value: first..first + length })
}

/// Returns the column of each parameter in an `INSERT`'s first row, an assignment or a comparison.
fn columns_in(statement: &str) -> HashMap<&str, &str> {
    let mut columns = HashMap::new();
    if let Some(at) = statement.to_ascii_lowercase().find("values")
        && let Some(head) = statement[..at].trim_ascii_end().strip_suffix(')')
    {
        let names = head.rsplit('(').next().unwrap_or(head).split(',');
        for (column, item) in names.zip(statement[at..].split(',')) {
            let column = column_name(column).trim_ascii().trim_matches(['"', '`', '[', ']']);
            columns.extend(item.find('@').map(|sign| (name_at(item, sign), column)));
        }
    }
    for (sign, _) in statement.match_indices('@') {
        let Some(before) = statement[..sign].trim_ascii_end().strip_suffix('=') else { continue };
        let before = before.trim_end_matches([' ', ']', '"', '`']);
        let length = before.bytes().rev().take(MAX_NAME_BYTES).take_while(|byte| is_in_name(*byte)).count();
        columns.insert(name_at(statement, sign), &before[before.len() - length..]);
    }
    columns
}
