//! What the readers' tests share: a few keys, and records written on one line.

use std::ops::Range;

use crate::{Container, Event, Input, Records, Vocabulary};

/// A few keys.
pub struct Common;

impl Vocabulary for Common {
    fn knows(&self, key: &str) -> bool {
        let key = key.to_ascii_lowercase();
        let words =
            ["name", "mail", "phone", "dob", "birth", "ssn", "pass", "token", "secret", "address", "city"];
        words.iter().any(|word| key.contains(word))
    }
}

/// Returns what one reader finds in a text, as [`outline`] writes it.
///
/// # Panics
/// If the reader leaves a container open.
#[must_use]
pub fn read_with(
    reader: for<'t> fn(Input<'t, '_>, &mut Records<'t>) -> Vec<Range<usize>>,
    text: &str,
) -> String {
    let mut records = Records::default();
    reader(Input { text, start: 0, vocabulary: &Common }, &mut records);
    assert_eq!(records.depth(), 0, "a container is left open");
    outline(text, &records)
}

/// Returns the records in the form `[{name=Ada, tags=[a, b]}]`.
#[must_use]
pub fn outline(text: &str, records: &Records<'_>) -> String {
    let mut line = String::new();
    let mut closers = Vec::new();
    let mut is_first = true;
    for event in records.events() {
        let (key, written) = match event {
            Event::Open { key, container, .. } => {
                let (opener, closer) = if *container == Container::List { ("[", ']') } else { ("{", '}') };
                closers.push(closer);
                (key, opener)
            }
            Event::Value(value) => (&value.key, &text[value.span.clone()]),
            Event::Close { .. } => {
                line.extend(closers.pop());
                is_first = false;
                continue;
            }
        };
        line.push_str(if is_first { "" } else { ", " });
        line.extend(key.iter().flat_map(|key| [key.as_ref(), "="]));
        line.push_str(written);
        is_first = matches!(event, Event::Open { .. });
    }
    line
}
