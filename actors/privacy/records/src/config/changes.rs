//! The new value of a changed setting, as Terraform's plans print it: `~ password = "old" -> "new"`.

use std::sync::LazyLock;

use aesp_record_model::{Container, Input, Records, Value};
use memchr::memmem::Finder;

use super::quotes::Quoted;

static ARROW: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(" -> \""));

/// Adds a record for the new value of each known key.
pub(crate) fn new_values<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = input.text;
    let mut at = input.start;
    while let Some(found) = ARROW.find(&text.as_bytes()[at..]) {
        let arrow = at + found;
        let before = text[at..arrow].rsplit('\n').next().unwrap_or_default();
        at = text[arrow..].find('\n').map_or(text.len(), |length| arrow + length);
        let Some((words, old)) = before.split_once(" = ") else { continue };
        let key = words.trim_end().rsplit(' ').next().unwrap_or_default().trim_matches('"');
        let is_literal = old == "null" || (old.starts_with('"') && old.ends_with('"'));
        if is_literal
            && input.vocabulary.knows(key)
            && let Some(quoted) = Quoted::at(&text[..at], arrow + " -> ".len())
            && let Some(value) = quoted.value(text)
        {
            records.open(None, Container::Record, arrow);
            records.value(Value { key: Some(key.into()), ..value });
            records.close(quoted.end);
        }
    }
}
