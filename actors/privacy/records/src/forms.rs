//! Reads the answers of an issue form, which GitHub writes below headings: `### Full name`, a blank line, the answer.

use std::sync::LazyLock;

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value};
use memchr::memmem::Finder;

pub(crate) const MARK: &str = "### ";
/// A longer line is a paragraph about the heading.
const MAX_LINE_BYTES: usize = 100;

static HEADING: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(MARK));

/// Adds one record with the answers of one line to known keys, if the text begins as a form does.
pub(crate) fn answers<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = &input.text[input.start..];
    if !is_form(text) {
        return;
    }
    records.open(None, Container::Record, input.start);
    for at in HEADING.find_iter(text.as_bytes()).filter(|at| *at == 0 || text[..*at].ends_with('\n')) {
        let mut lines = text[at + MARK.len()..].lines().map(str::trim_ascii).filter(|line| !line.is_empty());
        let Some(key) = lines.next() else { continue };
        let Some(answer) = lines.next() else { continue };
        let is_alone = lines.next().is_none_or(|next| next.starts_with(MARK));
        if is_alone && is_answer(answer) && key.len() <= MAX_LINE_BYTES && input.vocabulary.knows(key) {
            let start = answer.as_ptr().addr() - input.text.as_ptr().addr();
            let span = start..start + answer.len();
            records.value(Value { key: Some(key.into()), span, form: Form::Prose, escapes: Escapes::None });
        }
    }
    records.close(input.text.len());
}

pub(crate) fn is_form(text: &str) -> bool {
    text.starts_with(MARK)
}

/// Returns whether a line may be a value, and not a sentence or a list's item.
pub(crate) fn is_answer(line: &str) -> bool {
    line.len() <= MAX_LINE_BYTES
        && line.starts_with(|first: char| first.is_alphanumeric() || first == '+')
        && !line.ends_with(['.', ':'])
}
