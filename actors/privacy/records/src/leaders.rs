//! Reads labels that a row of dots leads to their values: `Name ........ Ada Lovelace`.

use std::{ops::Range, sync::LazyLock};

use aesp_record_model::{
    Container, Escapes, Form, Input, Records, Value,
    bytes::line_end,
    words::{has_digit, is_among},
};
use aesp_tables::is_prose;
use memchr::memmem::Finder;

use crate::phrases::{self, MAX_LINE_BYTES};

/// Three dots are an ellipsis.
const MIN_DOTS: usize = 4;
/// A sentence may trail off with a few more.
const MIN_DOTS_AFTER_WORD: usize = 6;
const MAX_LABEL_WORDS: usize = 6;
const MAX_FURTHER_LINES: usize = 4;
/// How many values of a record are searched for a key that comes again.
const MAX_COMPARED: usize = 64;
/// What a list of checks has after its dots.
#[rustfmt::skip]
const RESULTS: [&str; 24] = [
    "ok", "done", "pass", "passed", "fail", "failed", "error", "skip", "skipped", "yes", "no", "true", "false", "valid", "invalid", "missing", "found",
    "required", "optional", "enabled", "disabled", "success", "warning", "not",
];

static LEADERS: LazyLock<[Finder<'static>; 3]> = LazyLock::new(|| ["....", ". . . .", "……"].map(Finder::new));

/// A label and the lines of its value.
struct Field<'t> {
    label: &'t str,
    start: usize,
    lines: Vec<Range<usize>>,
}

/// Adds a record for each group of such labels that has a known one.
pub(crate) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let bytes = input.text.as_bytes();
    if !LEADERS.iter().any(|leader| leader.find(&bytes[input.start..]).is_some()) {
        return;
    }
    let mut group: Vec<Field<'t>> = Vec::new();
    let mut start = input.start;
    while start < bytes.len() {
        let end = line_end(bytes, start);
        for field in fields(input.text, start..end) {
            if group.iter().rev().take(MAX_COMPARED).any(|earlier| earlier.label == field.label) {
                emit(&std::mem::take(&mut group), input, records);
            }
            group.push(field);
        }
        start = end + 1;
    }
    emit(&group, input, records);
}

fn emit<'t>(group: &[Field<'t>], input: Input<'t, '_>, records: &mut Records<'t>) {
    let Some(known) = group.iter().find(|field| input.vocabulary.knows(field.label)) else { return };
    let mut end = known.start;
    records.open(None, Container::Record, group[0].start);
    for field in group {
        for span in field.lines.iter().cloned() {
            end = end.max(span.end);
            records.value(Value {
                key: Some(field.label.into()),
                span,
                form: Form::Data,
                escapes: Escapes::None,
            });
        }
    }
    records.close(end);
}

/// Returns the fields of a line. Wide gaps part several.
fn fields(text: &str, line: Range<usize>) -> Vec<Field<'_>> {
    let mut fields = Vec::new();
    let mut at = line.start;
    while line.len() <= MAX_LINE_BYTES
        && let Some(leader) = next_leader(text, at..line.end)
    {
        let before = at..leader.start;
        at = leader.end;
        let Some(label) = phrases::split(text, before).pop() else { continue };
        let Some(value) = phrases::split(text, at..line.end).into_iter().next() else { continue };
        let key = text[label.span.clone()].trim_start_matches(|sign: char| !sign.is_alphabetic());
        // A field that was left empty stands before the next label.
        let is_next_label = next_leader(text, value.span.clone()).is_some();
        if is_label(key) && is_value(&text[value.span.clone()]) && !is_next_label {
            at = value.span.end;
            let column = text[line.start..value.span.start].chars().count();
            let lines = [vec![value.span], further_lines(text, line.end, column)].concat();
            fields.push(Field { label: key.trim_end_matches([':', ' ']), start: label.span.start, lines });
        }
    }
    fields
}

/// Returns the first row of dots in a part of a line, with the spaces and colons after it.
fn next_leader(text: &str, part: Range<usize>) -> Option<Range<usize>> {
    let mut at = part.start;
    loop {
        let start = at + text[at..part.end].find(['.', '…'])?;
        at = part.end - text[start..part.end].trim_start_matches(['.', '…', ' ', '\t', ':']).len();
        let run = &text[start..at];
        let may_trail_off = text[..start].ends_with(char::is_alphabetic) && !run.contains(':');
        let least = if may_trail_off { MIN_DOTS_AFTER_WORD } else { MIN_DOTS };
        if run.matches('.').count() + 3 * run.matches('…').count() >= least {
            return Some(start..at);
        }
    }
}

fn is_label(text: &str) -> bool {
    let is_in_label = |sign: char| sign.is_alphanumeric() || " -_/.'’#():".contains(sign);
    !text.is_empty() && text.chars().all(is_in_label) && text.split(' ').count() <= MAX_LABEL_WORDS
}

/// Returns whether a text is data, and neither the pages in a table of contents, a check's result nor a description.
pub(crate) fn is_value(text: &str) -> bool {
    let first = text.split([' ', ',', ':']).next().unwrap_or_default();
    let is_page = |page: &str| {
        page.len() <= 3
            && (has_digit(page) || page.chars().all(|letter| "ivxIVX".contains(letter)) || page.len() == 1)
    };
    let has_pages = text.len() <= "100, 200".len() && text.split(['-', '–', ',', ' ']).all(is_page);
    let is_data = has_digit(first) || text.contains(char::is_uppercase) || text.contains('@');
    text.starts_with(|sign: char| sign.is_alphanumeric() || matches!(sign, '+' | '('))
        && is_data
        && !has_pages
        && !is_among(&RESULTS, first)
        && !is_prose(text)
}

/// Returns the lines after an offset that have only a text at a value's column, as those of an address do.
fn further_lines(text: &str, end: usize, column: usize) -> Vec<Range<usize>> {
    let continuation = |line: Range<usize>| {
        let first = phrases::split(text, line.clone()).into_iter().next()?;
        (first.is_near(column) && next_leader(text, line).is_none()).then_some(first.span)
    };
    phrases::lines_below(text, end).take(MAX_FURTHER_LINES).map_while(continuation).collect()
}
