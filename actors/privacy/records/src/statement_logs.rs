//! The parameters that PostgreSQL, MyBatis and Hibernate log below a statement. Their keys are the columns of its placeholders.

use std::{borrow::Cow, ops::Range, sync::LazyLock};

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value, bytes::line_end};
use memchr::memmem::Finder;

use crate::database_logs::column_name;

static PARAMETER: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new("arameter"));
/// How far before its parameters a statement begins at most.
const STATEMENT_BYTES: usize = 8_192;
const VERBS: [&str; 4] = ["insert into ", "update ", "delete from ", " where "];

/// A parameter's position, from 0, and its value.
struct Parameter {
    position: usize,
    span: Range<usize>,
}

/// Adds a record for the parameters of each statement.
pub(crate) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = input.text;
    // Most strings of JSON have one line.
    if memchr::memchr(b'\n', text.as_bytes()).is_none() {
        return;
    }
    let depth = records.depth();
    let mut columns = Vec::new();
    let mut read_to = input.start;
    for word in PARAMETER.find_iter(&text.as_bytes()[input.start..]).map(|at| input.start + at) {
        if word < read_to {
            continue;
        }
        let start = word + PARAMETER.needle().len();
        let end = line_end(text.as_bytes(), start);
        let parameters = parameters(text, start..end);
        let before = &text[text.ceil_char_boundary(read_to.max(word.saturating_sub(STATEMENT_BYTES)))..word];
        if !parameters.is_empty()
            && let Some(statement) = last_statement(before)
        {
            records.close_to(depth, read_to);
            records.open(None, Container::Record, word);
            columns = bound_columns(statement);
        }
        for Parameter { position, span } in parameters {
            let Some(column) = columns.get(position) else { continue };
            let escapes =
                if text[..span.start].ends_with('\'') { Escapes::Doubled(b'\'') } else { Escapes::None };
            records.value(Value { key: Some(Cow::Borrowed(*column)), span, form: Form::Data, escapes });
        }
        read_to = end;
    }
    records.close_to(depth, read_to);
}

/// Returns the last statement in a text, without the margin of the line below it.
pub(crate) fn last_statement(text: &str) -> Option<&str> {
    let lines = &text[..text.rfind('\n')?];
    let lower = lines.to_ascii_lowercase();
    let starts = VERBS.map(|verb| lower.rfind(verb));
    let start = starts.into_iter().flatten().max()?;
    // The condition of an `UPDATE` comes after its other placeholders.
    let update = starts[1].filter(|update| !lower[*update..start.max(*update)].contains("select "));
    Some(&lines[if starts[3] == Some(start) { update.unwrap_or(start) } else { start }..])
}

/// Reads the rest of a line after the word `parameter`.
fn parameters(text: &str, rest: Range<usize>) -> Vec<Parameter> {
    let line = text[rest.clone()].trim_ascii_end();
    let span = |value: &str| {
        let start = value.as_ptr().addr() - text.as_ptr().addr();
        start..start + value.len()
    };
    let numbered = |(number, value): (&str, &str)| {
        Some(Parameter { position: number.parse::<usize>().ok()?.checked_sub(1)?, span: span(value) })
    };
    if let Some(list) = line.strip_prefix("s: $") {
        // `parameters: $1 = 'Quill', $2 = NULL`
        let pairs = list.split(", $").filter_map(|pair| pair.strip_suffix('\'')?.split_once(" = '"));
        pairs.filter_map(numbered).collect()
    } else if let Some(list) = line.strip_prefix("s: ") {
        // `Parameters: Quill(String), null`
        typed_items(list)
            .into_iter()
            .map(|(position, value)| Parameter { position, span: span(value) })
            .collect()
    } else {
        // `binding parameter [1] as [VARCHAR] - [Quill]`, `binding parameter (1:VARCHAR) <- [Quill]`
        let number = line.get(" [".len()..).and_then(|rest| rest.split([']', ':']).next());
        let value = line.strip_suffix(']').and_then(|rest| Some(rest.split_once("- [")?.1));
        number.zip(value).and_then(numbered).into_iter().collect()
    }
}

/// Returns the values of a list in which each is followed by its class, with their positions. A value may have commas.
fn typed_items(list: &str) -> Vec<(usize, &str)> {
    let mut items = Vec::new();
    let mut position = 0;
    for mut item in list.split_inclusive("), ") {
        while let Some(rest) = item.strip_prefix("null, ") {
            item = rest;
            position += 1;
        }
        let typed = item.trim_end_matches(", ").strip_suffix(')').and_then(|rest| rest.rsplit_once('('));
        match typed {
            Some((value, class)) if class.starts_with(char::is_uppercase) => items.push((position, value)),
            _ => break,
        }
        position += 1;
    }
    items
}

/// Returns the column of each placeholder in a statement, or in the first row of an `INSERT`.
pub(crate) fn bound_columns(statement: &str) -> Vec<&str> {
    const MARKS: [char; 3] = ['?', '%', '$'];
    const KEYWORDS: [&str; 5] = ["like", "ilike", "not", "in", "lower"];
    if let Some(at) = statement.to_ascii_lowercase().find("values")
        && let Some(head) = statement[..at].trim_ascii_end().strip_suffix(')')
    {
        let names = head.split(',').map(|column| column_name(column).trim_ascii().trim_matches(['"', '`']));
        let columns = names.zip(statement[at..].split(','));
        return columns.filter(|(_, value)| value.contains(MARKS)).map(|(column, _)| column).collect();
    }
    let is_name = |word: &&str| {
        word.len() > 1
            && word.contains(char::is_alphabetic)
            && !KEYWORDS.iter().any(|keyword| keyword.eq_ignore_ascii_case(word))
    };
    let mut columns = Vec::new();
    for before in statement.split(MARKS) {
        let name = before.rsplit(|sign: char| !sign.is_alphanumeric() && sign != '_').find(is_name);
        columns.push(name.or(columns.last().copied()).unwrap_or_default());
    }
    columns
}
