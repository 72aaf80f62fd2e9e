//! The values that databases and their clients put into errors and logs.

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value};
use aesp_tables::tuples;
use memchr::memmem;

use crate::{
    bound_arguments::add_row,
    code,
    statement_logs::{bound_columns, last_statement},
};

const KEY: &str = "Key (";
const EQUALS: &str = ")=(";
/// How far before its values a key's columns begin at most.
const COLUMNS_BYTES: usize = 256;
const BINDS: &str = "  [[\"";
const STATEMENT: &str = "[SQL: ";
const PARAMETERS: &str = "[parameters: ";
/// What SQLAlchemy's log has before the parameters of the statement above.
const ECHOES: [&str; 3] = ["[generated in ", "[cached since ", "[no key "];
/// What TypeORM's log has between a statement and its parameters.
const AFTER_STATEMENT: &str = " -- PARAMETERS: ";
/// How long a logged statement is at most, and the remark before its parameters.
const STATEMENT_BYTES: usize = 8_192;
const REMARK_BYTES: usize = 96;

/// Reads the positional parameters in the logs of SQLAlchemy and TypeORM, and in the former's errors: `[SQL: …]`, then `[parameters: (…)]`.
pub(crate) fn parameters<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = input.text;
    let mut statement = None;
    let mut read_to = input.start;
    for start in memchr::memchr_iter(b'[', &text.as_bytes()[input.start..]).map(|at| input.start + at) {
        let before =
            || &text[text.ceil_char_boundary(read_to.max(start.saturating_sub(STATEMENT_BYTES)))..start];
        if text[start..].starts_with(STATEMENT) {
            statement = Some(start + STATEMENT.len());
        } else if text[start..].starts_with(PARAMETERS)
            && let Some(from) = statement.take()
        {
            parameter_rows(text, start + PARAMETERS.len(), &bound_columns(&text[from..start]), records);
        } else if text[..start].ends_with(AFTER_STATEMENT) {
            let line = before().rsplit('\n').next().unwrap_or_default();
            add_row(text, start, &bound_columns(line), records);
            read_to = start;
        } else if ECHOES.iter().any(|echo| text[start..].starts_with(echo)) {
            let remark = text[start..text.floor_char_boundary(start + REMARK_BYTES)].find("] ");
            if let Some((length, statement)) = remark.zip(last_statement(before())) {
                parameter_rows(text, start + length + "] ".len(), &bound_columns(statement), records);
            }
            read_to = start;
        }
    }
}

fn parameter_rows<'t>(text: &'t str, mut at: usize, columns: &[&'t str], records: &mut Records<'t>) {
    while let Some(tuple) =
        tuples::read(text, text.len() - text[at..].trim_start_matches(['[', ',', ' ']).len())
    {
        // An `INSERT` of several rows has all their values in one tuple.
        for row in tuple.cells.chunks(columns.len().max(1)) {
            records.open(None, Container::Record, row[0].start);
            for (column, span) in columns.iter().zip(row) {
                let key = Some(Cow::Borrowed(*column));
                records.value(Value {
                    key,
                    span: span.clone(),
                    form: Form::Data,
                    escapes: Escapes::Backslash,
                });
            }
            records.close(row[row.len() - 1].end);
        }
        at = tuple.span.end;
    }
}

/// Reads the parameters that Rails logs after a statement: `… VALUES ($1)  [["last_name", "Quill"]]`.
pub(crate) fn binds<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = input.text;
    let mut at = input.start;
    while let Some(skipped) = memmem::find(&text.as_bytes()[at..], BINDS.as_bytes()) {
        let start = at + skipped;
        at = text[start..].find('\n').map_or(text.len(), |length| start + length);
        // Otherwise it is a program's own list.
        if text[..start].ends_with(|last: char| last.is_ascii_alphanumeric() || ")?\"`/".contains(last)) {
            code::literals(input.part(start..at), records);
        }
    }
}

/// Reads the details of PostgreSQL's violations of constraints: `Key (last_name, dob)=(Quill, 1984-03-09) already exists.`
pub(crate) fn violated_keys<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = input.text;
    let mut at = input.start;
    while let Some(skipped) = memmem::find(&text.as_bytes()[at..], EQUALS.as_bytes()) {
        let equals = at + skipped;
        let from = text.ceil_char_boundary(at.max(equals.saturating_sub(COLUMNS_BYTES)));
        at = equals + EQUALS.len();
        let before = &text[from..equals];
        let Some(start) = before.rfind(KEY).or_else(|| before.rfind("key (")) else { continue };
        let columns: Vec<_> = before[start + KEY.len()..].split(", ").map(column_name).collect();
        let values = at..at + values_length(&text[at..]);
        at = values.end;
        if !columns.iter().any(|column| input.vocabulary.knows(column)) {
            continue;
        }
        records.open(None, Container::Record, from + start);
        for (column, span) in columns.iter().zip(split(text, values, &columns)) {
            let key = Some(Cow::Borrowed(*column));
            records.value(Value { key, span, form: Form::Data, escapes: Escapes::None });
        }
        records.close(at);
    }
}

/// Also reads `"lastName"` and `lower(email::text)`.
pub(crate) fn column_name(column: &str) -> &str {
    let inner = column.rsplit('(').next().unwrap_or(column);
    inner.split([':', ')']).next().unwrap_or(inner).trim_matches(['"', '\\'])
}

/// Returns the length up to the closing parenthesis, or to the end of a line that was cut off.
fn values_length(rest: &str) -> usize {
    let mut depth = 0_usize;
    for (at, byte) in rest.bytes().enumerate() {
        match byte {
            b'\r' | b'\n' => return at,
            b')' if depth == 0 => return at,
            b')' => depth -= 1,
            b'(' => depth += 1,
            _ => {}
        }
    }
    rest.len()
}

/// Returns a range for each column. Values have no quotes, so spare commas go to the column that is likeliest to have them.
fn split(text: &str, values: Range<usize>, columns: &[&str]) -> Vec<Range<usize>> {
    let list = &text[values.clone()];
    let spare = list.matches(", ").count().saturating_sub(columns.len() - 1);
    let having = |word: &&str| columns.iter().position(|column| column.contains(*word));
    let longest = ["addr", "street", "name"].iter().find_map(having).unwrap_or(columns.len() - 1);
    let mut ends = list.match_indices(", ").map(|(at, _)| values.start + at);
    let mut spans = Vec::new();
    let mut start = values.start;
    for column in 0..columns.len() {
        let end = ends.nth(if column == longest { spare } else { 0 }).unwrap_or(values.end);
        spans.push(start..end);
        start = values.end.min(end + ", ".len());
    }
    spans
}
