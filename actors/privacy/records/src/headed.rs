//! Reads the values that stand below a label on its own: a heading of Markdown or HTML, a line in bold, or `Last name:` above a blank line.

use std::{ops::Range, sync::LazyLock};

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value};
use memchr::memmem::Finder;
use regex::Regex;

use crate::{forms, read::is_program};

const MAX_LABEL_BYTES: usize = 40;
/// The lines of an address, with its addressee.
const MAX_ADDRESS_LINES: usize = 7;
const ADDRESS_LABELS: [&str; 5] = ["address", "adresse", "anschrift", "ship to", "bill to"];

static HEADING_END: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new("</h"));
static HTML_ANSWER: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(
        r"<h[1-6][^<>]{0,200}>([^<>:]{1,40}):?</h[1-6]>[ \t\r\n]*<p[^<>]{0,200}>([^<>]{1,100})(</p>|<br)",
    )
    .expect("the pattern is valid")
});

/// A value with its label.
struct Answer<'t> {
    label: &'t str,
    span: Range<usize>,
    escapes: Escapes,
}

/// Adds each as a record of its own.
pub(crate) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = &input.text[input.start..];
    // Most strings of JSON have one line and no markup.
    if memchr::memchr2(b'\n', b'<', text.as_bytes()).is_none() {
        return;
    }
    let mut answers = in_lines(input);
    if HEADING_END.find(text.as_bytes()).is_some() {
        answers.extend(in_html(input));
    }
    if answers.is_empty() || is_program(text) {
        return;
    }
    for Answer { label, span, escapes } in answers {
        records.open(None, Container::Record, span.start);
        records.value(Value { key: Some(label.into()), span: span.clone(), form: Form::Prose, escapes });
        records.close(span.end);
    }
}

fn in_lines<'t>(input: Input<'t, '_>) -> Vec<Answer<'t>> {
    let text = input.text;
    let mut answers = Vec::new();
    let mut start = input.start;
    for end in memchr::memchr_iter(b'\n', &text.as_bytes()[input.start..]).map(|end| input.start + end) {
        let line = &text[std::mem::replace(&mut start, end + 1)..end];
        let below = &text[end + 1..];
        answers.extend(listed_secrets(input, line, end + 1));
        if let Some(label) = label_in(line, below)
            && input.vocabulary.knows(label)
            && let Some(value) = value_below(label, below)
            && !(forms::is_form(&text[input.start..]) && line.starts_with(forms::MARK) && !is_address(label))
        {
            let at = text.len() - below.trim_ascii_start().len();
            answers.push(Answer { label, span: at..at + value.len(), escapes: Escapes::None });
        }
    }
    answers
}

/// Returns the words that stand, one in each line from `start` on, below a label such as `Recovery codes:`.
fn listed_secrets<'t>(input: Input<'t, '_>, line: &'t str, mut start: usize) -> Vec<Answer<'t>> {
    let mut answers = Vec::new();
    let Some(label) = line.trim_ascii_end().strip_suffix(':') else { return answers };
    if label.len() > MAX_LABEL_BYTES || !label.ends_with('s') || !input.vocabulary.is_secret(label) {
        return answers;
    }
    for line in input.text[start..].split_inclusive('\n') {
        let word = line.trim_ascii_end();
        if word.contains([' ', '\t', ':', '=']) || !word.contains(char::is_numeric) {
            break;
        }
        answers.push(Answer { label, span: start..start + word.len(), escapes: Escapes::None });
        start += line.len();
    }
    answers
}

/// Returns the label that is all of a line.
fn label_in<'t>(line: &'t str, below: &str) -> Option<&'t str> {
    if line.len() > MAX_LABEL_BYTES {
        return None;
    }
    let label = match line.trim_ascii_end().as_bytes() {
        [b'#', b'#', ..] | [b'*', b'*' | b'A'..=b'Z', .., b'*'] => {
            line.trim_matches(['#', '*', ':', ' ', '\r'])
        }
        [b'A'..=b'Z', .., b':'] if below.trim_start_matches(' ').starts_with(['\r', '\n']) => {
            line.trim_end_matches([':', ' ', '\r'])
        }
        _ => return None,
    };
    Some(label)
}

/// Returns the first line below a label, if it is all that stands there, or begins an address.
fn value_below<'t>(label: &str, below: &'t str) -> Option<&'t str> {
    let mut lines = below.trim_ascii_start().lines().map(str::trim_ascii_end);
    let first = lines.next().filter(|first| is_value(first))?;
    let paragraph = lines.clone().take_while(|line| !line.is_empty()).take(MAX_ADDRESS_LINES);
    let has_number = [first].into_iter().chain(paragraph).any(|line| line.contains(char::is_numeric));
    let is_alone = lines.find(|line| !line.is_empty()).is_none_or(|next| label_in(next, "\n").is_some());
    (is_alone || (is_address(label) && has_number)).then_some(first)
}

fn in_html<'t>(input: Input<'t, '_>) -> impl Iterator<Item = Answer<'t>> {
    HTML_ANSWER.captures_iter(&input.text[input.start..]).filter_map(move |found| {
        let label = found.get(1)?.as_str().trim();
        let value = found.get(2)?;
        let is_whole = &found[3] == "</p>" || is_address(label);
        let is_answer = is_whole && is_value(value.as_str()) && input.vocabulary.knows(label);
        let span = input.start + value.start()..input.start + value.end();
        is_answer.then_some(Answer { label, span, escapes: Escapes::References })
    })
}

/// Manuals have such headings too, above sentences, settings and identifiers.
fn is_value(line: &str) -> bool {
    forms::is_answer(line) && !line.starts_with(char::is_lowercase) && !line.contains([':', '=', '|', '`'])
}

fn is_address(label: &str) -> bool {
    let label = label.to_ascii_lowercase();
    ADDRESS_LABELS.iter().any(|ending| label.ends_with(ending))
}
