//! Reads labelled blocks that stand beside other text, as `Bill to:` and `Ship to:` do on an invoice.

use std::{ops::Range, sync::LazyLock};

use aesp_record_model::{
    Container, Escapes, Form, Input, Records, Value,
    bytes::{after_spaces, line_end},
    headings::{BLOCK_LABELS, SHORT_LABELS},
    words::{has_digit, is_among},
};
use aesp_tables::is_prose;
use memchr::memmem::Finder;

use crate::phrases::{self, MAX_LINE_BYTES, Phrase};

const MAX_BLOCK_LINES: usize = 7;
/// The key of the lines below a block's first.
const ADDRESS: &str = "street address";

static GAP: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new("   "));

/// Adds a record for each such block.
pub(crate) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let bytes = input.text.as_bytes();
    let mut done = input.start;
    while let Some(gap) = next_gap(bytes, done) {
        let end = line_end(bytes, gap);
        let start = line_start(bytes, done..gap);
        // A label may have its line to itself.
        if start > done {
            read_line(input, line_start(bytes, done..start - 1)..start - 1, records);
        }
        read_line(input, start..end, records);
        done = bytes.len().min(end + 1);
    }
}

/// Returns the offset of the next wide gap that is no indentation. A line begins at `from`.
fn next_gap(bytes: &[u8], from: usize) -> Option<usize> {
    let mut at = from;
    loop {
        let gap = at + GAP.find(&bytes[at..])?;
        if gap > from && bytes[gap - 1] != b'\n' {
            return Some(gap);
        }
        at = after_spaces(bytes, gap);
    }
}

/// Returns where the last line of a range begins.
fn line_start(bytes: &[u8], range: Range<usize>) -> usize {
    memchr::memrchr(b'\n', &bytes[range.clone()]).map_or(range.start, |at| range.start + at + 1)
}

fn read_line<'t>(input: Input<'t, '_>, line: Range<usize>, records: &mut Records<'t>) {
    let text = input.text;
    if line.len() > MAX_LINE_BYTES {
        return;
    }
    let row = phrases::split(text, line.clone());
    let has_only_labels = row.len() > 1 && row.iter().all(|phrase| text[phrase.span.clone()].ends_with(':'));
    if has_only_labels {
        read_fields(input, &row, line.end, records);
    }
    for (at, phrase) in row.iter().enumerate() {
        let Some(label) = address_label(&text[phrase.span.clone()]) else { continue };
        let lines = block(text, &row[at..], line.end);
        let reaches_below = lines.last().is_some_and(|last| last.start > line.end);
        if reaches_below && lines.iter().any(|own| has_neighbour(text, own, line.end)) {
            emit(text, label, phrase.span.start, &lines, records);
        }
    }
}

/// Adds one record with the values below a row of labels.
fn read_fields<'t>(input: Input<'t, '_>, labels: &[Phrase], end: usize, records: &mut Records<'t>) {
    let text = input.text;
    let Some(below) = phrases::lines_below(text, end).next() else { return };
    let key = |label: &Phrase| text[label.span.start..label.span.end - 1].trim_ascii_end();
    if !labels.iter().any(|label| input.vocabulary.knows(key(label))) {
        return;
    }
    records.open(None, Container::Record, labels[0].span.start);
    for label in labels.iter().filter(|label| address_label(&text[label.span.clone()]).is_none()) {
        if let Some(span) = value_at(text, below.clone(), label.column) {
            records.value(value(key(label), span, Form::Prose));
        }
    }
    records.close(below.end);
}

/// Returns the label that a phrase begins with, if an address may follow it.
fn address_label(phrase: &str) -> Option<&str> {
    let label = phrase.split(':').next()?;
    let is_listed =
        is_among(&BLOCK_LABELS, label) || (label.len() < phrase.len() && is_among(&SHORT_LABELS, label));
    (is_listed && label.starts_with(char::is_uppercase)).then_some(label)
}

/// Returns whether other text stands beside a block's line. Other readers take a block that has its lines to itself.
fn has_neighbour(text: &str, line: &Range<usize>, label_end: usize) -> bool {
    let before = text[..line.start].trim_end_matches(' ');
    let after = text[line.end..].trim_start_matches([' ', '\r']);
    (line.start > label_end && !before.ends_with('\n')) || !(after.is_empty() || after.starts_with('\n'))
}

/// Returns the lines of the block whose label is the first of some phrases. It begins in the label's line, or below it.
fn block(text: &str, row: &[Phrase], end: usize) -> Vec<Range<usize>> {
    let label = &row[0];
    let (before, after) = text[label.span.clone()].split_once(':').unwrap_or_default();
    let first = after.trim_ascii_start();
    let below_label = column_below(text, end, label.column);
    if !first.is_empty() {
        let span = label.span.end - first.len()..label.span.end;
        let column = label.column + text[label.span.start..span.start].chars().count();
        // Below a short label, the form's next field is more likely.
        let is_flush = !below_label.is_empty() && is_among(&BLOCK_LABELS, before);
        let rest = if is_flush { below_label } else { column_below(text, end, column) };
        return [vec![span], rest].concat();
    }
    match row.get(1) {
        Some(next)
            if below_label.is_empty() && !before.is_empty() && may_be_value(&text[next.span.clone()]) =>
        {
            [vec![next.span.clone()], column_below(text, end, next.column)].concat()
        }
        _ => below_label,
    }
}

/// Returns the phrases that stand below each other at a column. One line without any may come first, or between two.
fn column_below(text: &str, end: usize, column: usize) -> Vec<Range<usize>> {
    let mut spans = Vec::new();
    let mut has_skipped = false;
    for line in phrases::lines_below(text, end).take(MAX_BLOCK_LINES) {
        let row = phrases::split(text, line);
        match row.iter().find(|phrase| phrase.is_near(column)) {
            Some(phrase) if may_be_value(&text[phrase.span.clone()]) => spans.push(phrase.span.clone()),
            None if !has_skipped && (spans.is_empty() || !row.is_empty()) => has_skipped = true,
            _ => break,
        }
    }
    spans
}

fn value_at(text: &str, line: Range<usize>, column: usize) -> Option<Range<usize>> {
    let phrase = phrases::split(text, line).into_iter().find(|phrase| phrase.is_near(column))?;
    may_be_value(&text[phrase.span.clone()]).then_some(phrase.span)
}

fn may_be_value(text: &str) -> bool {
    let text = text.strip_prefix("Attn: ").unwrap_or(text);
    text.starts_with(char::is_alphanumeric)
        && !text.contains([':', '=', '|', '{', '<', '"', '\t'])
        && !is_prose(text)
}

/// Returns whether a line has a number and a capitalised word, as a street and a town with its postcode do.
fn is_postal(line: &str) -> bool {
    line.contains(' ')
        && has_digit(line)
        && line.contains(char::is_uppercase)
        && !line.contains(['@', '+', '$', '€', '£'])
}

/// Adds a block's first line under its label, and the others as far as the last that has a street or a postcode.
fn emit<'t>(text: &str, label: &'t str, start: usize, lines: &[Range<usize>], records: &mut Records<'t>) {
    let Some(first) = lines.first() else { return };
    let last = lines.iter().rposition(|line| is_postal(&text[line.clone()])).unwrap_or(0);
    records.open(None, Container::Record, start);
    // Under `Bill to`, a block may lack the name.
    let is_street = last > 0 && text[first.clone()].starts_with(|first: char| first.is_ascii_digit());
    records.value(value(if is_street { ADDRESS } else { label }, first.clone(), Form::Prose));
    for line in &lines[1..=last] {
        records.value(value(ADDRESS, line.clone(), Form::Data));
    }
    records.close(lines[last].end);
}

fn value(key: &str, span: Range<usize>, form: Form) -> Value<'_> {
    Value { key: Some(key.into()), span, form, escapes: Escapes::None }
}
