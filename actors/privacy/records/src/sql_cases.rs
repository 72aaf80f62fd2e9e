//! The strings that SQL assigns through `CASE`, as a bulk update does: `SET last_name = CASE id WHEN 1 THEN 'Quill' END`.

use std::sync::LazyLock;

use aesp_record_model::{Container, Escapes, Form, Input, Records, Value};
use regex::Regex;

/// An assignment's beginning, a branch's string, any other string, or the end.
static PART: LazyLock<Regex> = LazyLock::new(|| {
    let string = "(?:[^'\n]|'')*";
    let pattern = format!(
        r#"(?i-u:(?<column>\w+)["`\]]? *= *\(?case\b)|(?i-u:\b(?:then|else)\s+n?)'(?<value>{string})'|'{string}'|(?<end>(?i-u:\bend\b)|;)"#
    );
    Regex::new(&pattern).expect("the pattern is valid")
});
static BRANCH: LazyLock<Regex> =
    LazyLock::new(|| Regex::new("(?:THEN|then) N?'").expect("the pattern is valid"));

/// Adds each as a record of its own.
pub(crate) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = &input.text[input.start..];
    if !text.contains('\'') || !BRANCH.is_match(text) {
        return;
    }
    let mut column = None;
    for part in PART.captures_iter(text) {
        if part.name("column").or(part.name("end")).is_some() {
            column =
                part.name("column").map(|name| name.as_str()).filter(|name| input.vocabulary.knows(name));
        } else if let Some((key, value)) = column.zip(part.name("value").filter(|value| !value.is_empty())) {
            let span = input.start + value.start()..input.start + value.end();
            records.open(None, Container::Record, span.start);
            records.value(Value {
                key: Some(key.into()),
                span: span.clone(),
                form: Form::Data,
                escapes: Escapes::Doubled(b'\''),
            });
            records.close(span.end);
        }
    }
}
