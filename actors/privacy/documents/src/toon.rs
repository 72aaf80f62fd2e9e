//! The tables of TOON, a compact notation that tools answer models in: `users[2]{id,last_name}:` above indented rows.
//!
//! Source: TOON's specification, "Header Syntax" and "Arrays of Objects".

use std::{ops::Range, sync::LazyLock};

use aesp_record_model::{Container, Escapes, Form, Value, bytes::line_end};
use memchr::memmem::Finder;

use crate::{lines::trimmed, writer::Writer};

static FIELDS: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new("]{"));

/// The line above a table's rows.
struct Header<'t> {
    name: &'t str,
    delimiter: u8,
    fields: Vec<&'t str>,
    indent: usize,
}

pub(super) fn read(writer: &mut Writer<'_, '_>, range: Range<usize>) {
    let text = &writer.text[..range.end];
    let mut at = range.start;
    while let Some(distance) = FIELDS.find(&text.as_bytes()[at..]) {
        let start = text[at..at + distance].rfind('\n').map_or(at, |length| at + length + 1);
        at = line_end(text.as_bytes(), at + distance);
        if let Some(header) = Header::of(&text[start..at]) {
            at = read_rows(writer, &header, start, at..range.end);
        }
    }
}

impl<'t> Header<'t> {
    fn of(line: &'t str) -> Option<Self> {
        let (head, fields) = line.trim_end().strip_suffix("}:")?.split_once("]{")?;
        let (name, count) = head.rsplit_once('[')?;
        let delimiter =
            match count.trim_start_matches('#').trim_start_matches(|sign: char| sign.is_ascii_digit()) {
                "" => b',',
                "|" => b'|',
                "\t" => b'\t',
                _ => return None,
            };
        let fields = fields.split(char::from(delimiter)).map(|field| field.trim_matches('"')).collect();
        Some(Self {
            name: name.trim_start_matches([' ', '-']).trim_matches('"'),
            delimiter,
            fields,
            indent: indent(line),
        })
    }
}

fn indent(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}

/// Reads the lines of a range that are indented below the header at `start`. Returns where the last one ends.
fn read_rows<'t>(
    writer: &mut Writer<'t, '_>,
    header: &Header<'t>,
    start: usize,
    rest: Range<usize>,
) -> usize {
    let text = writer.text;
    let mut lines = text[rest.clone()].split_inclusive('\n');
    let mut end = rest.start + lines.next().map_or(0, str::len);
    writer.open((!header.name.is_empty()).then(|| header.name.into()), Container::List, start);
    for line in lines.take_while(|line| indent(line) > header.indent) {
        let row = trimmed(text, end..end + line.len());
        let cells = cells(text, row.clone(), header.delimiter);
        // The next member of a list's item is indented as far as the rows.
        if cells.first().is_some_and(|first| is_member(text, first)) {
            break;
        }
        writer.open(None, Container::Record, row.start);
        for (field, cell) in header.fields.iter().zip(cells) {
            writer.value(value(text, field, cell));
        }
        writer.close(row.end);
        end += line.len();
    }
    writer.close(end);
    writer.mark_read(start..end);
    end
}

fn is_member(text: &str, cell: &Range<usize>) -> bool {
    let cell = &text[cell.clone()];
    !cell.starts_with('"') && (cell.contains(": ") || cell.ends_with(':'))
}

fn value<'t>(text: &str, field: &'t str, cell: Range<usize>) -> Value<'t> {
    let written = &text[cell.clone()];
    let is_quoted = written.len() > 1 && written.starts_with('"') && written.ends_with('"');
    let span = if is_quoted { cell.start + 1..cell.end - 1 } else { cell };
    let escapes = if is_quoted { Escapes::Backslash } else { Escapes::None };
    Value { key: Some(field.into()), span, form: Form::Data, escapes }
}

/// Returns a row's cells with their quotes.
fn cells(text: &str, row: Range<usize>, delimiter: u8) -> Vec<Range<usize>> {
    let mut cells = Vec::new();
    let mut start = row.start;
    let mut is_quoted = false;
    let mut is_escaped = false;
    for (at, byte) in row.clone().zip(text[row.clone()].bytes()) {
        is_quoted ^= byte == b'"' && !is_escaped;
        is_escaped = is_quoted && byte == b'\\' && !is_escaped;
        if byte == delimiter && !is_quoted {
            cells.push(trimmed(text, start..at));
            start = at + 1;
        }
    }
    cells.push(trimmed(text, start..row.end));
    cells
}
