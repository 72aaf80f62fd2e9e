//! Finds the values in a message that names their field: `Duplicate entry '…' for key 'users.ssn'`, `phone changed from … to …`.

use std::ops::Range;

use aesp_records::is_among;
use aesp_values::{nearby_names, passwords};

use crate::{rule_names, text::Scan};

/// A part of each such message.
pub(crate) const SIGNS: [&str; 7] =
    ["name is ", "' for key '", "' for column '", "changed ", "updated ", " -> ", " → "];
/// How much of its line is read on each side of a sign.
const LINE_BYTES: usize = 128;
/// What frameworks add to a column's name to name its index.
const INDEX_ENDINGS: [&str; 5] = ["_unique", "_UNIQUE", "_uniq", "_key", "_idx"];
/// What follows the new value in a sentence.
const VALUE_ENDS: [&str; 7] = [" by ", " on ", " at ", " for ", " (", ". ", ";"];

/// A field and its values, as slices of a message.
struct Message<'t> {
    field: &'t str,
    values: Vec<&'t str>,
}

impl Scan<'_, '_> {
    /// Looks at the line that has one of the [`SIGNS`].
    pub(crate) fn message(&mut self, sign: Range<usize>) {
        let text = self.text;
        let before = &text[text.ceil_char_boundary(sign.start.saturating_sub(LINE_BYTES))..sign.start];
        let before = before.rsplit('\n').next().unwrap_or(before);
        let after = &text[sign.end..text.floor_char_boundary(sign.end + LINE_BYTES)];
        let after = after.split(['\r', '\n']).next().unwrap_or(after);
        let message = match text.as_bytes()[sign.start] {
            b'\'' => rejection(before, after),
            b'n' | b'N' => introduction(before, after),
            b' ' => arrow(before, after),
            _ => sentence(before, after),
        };
        let Some(Message { field, values }) = message else { return };
        let rules = self.rules.keys.read(field.as_bytes()).rules;
        let Some(rule) = rules.first() else { return };
        let mut hits = Vec::new();
        for value in values.into_iter().filter(|value| !is_among(&["none", "null"], value)) {
            let start = value.as_ptr().addr() - text.as_ptr().addr();
            let earlier = hits.len();
            if !rule.data_type.is_secret() || passwords::is_mixed(value) {
                Scan::new(self.rules, text, &mut hits).field(rules, start, start + value.len());
            }
            // A changelog names the field's types: `String -> Text`.
            if hits.len() == earlier && value.starts_with(char::is_uppercase) {
                return;
            }
        }
        self.hits.extend(hits.into_iter().map(|hit| hit.by(rule_names::KEY)));
    }
}

/// Reads MySQL's errors, which quote a value and then its column or index.
fn rejection<'t>(before: &'t str, after: &'t str) -> Option<Message<'t>> {
    let (_, value) = before.rsplit_once(" '")?;
    let (name, _) = after.split_once('\'')?;
    let field = INDEX_ENDINGS.iter().find_map(|ending| name.strip_suffix(ending)).unwrap_or(name);
    Some(Message { field, values: vec![value] })
}

/// Reads `my name is Ann Trew`.
fn introduction<'t>(before: &str, after: &'t str) -> Option<Message<'t>> {
    Some(Message { field: "full_name", values: vec![nearby_names::own_name(before, after)?] })
}

/// Reads `field: old -> new`. A function's signature has a bracket before its arrow.
fn arrow<'t>(before: &'t str, after: &'t str) -> Option<Message<'t>> {
    let (field, old) = before.rsplit_once(": ")?;
    let is_signature = old.ends_with([')', '>', ']']);
    (!is_signature && is_written_value(old))
        .then(|| Message { field, values: vec![leading_value(old), leading_value(after)] })
}

/// Reads `field was changed from old to new` and `changed field from old to new`.
fn sentence<'t>(before: &'t str, after: &'t str) -> Option<Message<'t>> {
    let (field, values) = match after.strip_prefix("from ") {
        Some(values) => (before.trim_end().trim_end_matches(" was").trim_end_matches(" has been"), values),
        None => after.split_once(" from ")?,
    };
    let (old, new) = values.split_once(" to ")?;
    let values = [old, new].into_iter().filter(|value| is_written_value(value)).map(leading_value);
    Some(Message { field: field.trim_matches(['\'', '"', '`']), values: values.collect() })
}

/// Returns whether a text begins as a value does, and not as an ordinary word.
fn is_written_value(text: &str) -> bool {
    text.starts_with(|first: char| first.is_uppercase() || first.is_ascii_digit() || "'\"+(".contains(first))
}

/// Returns the value that a text begins with, without its quotes.
fn leading_value(text: &str) -> &str {
    if let Some(quote) = text.chars().next().filter(|first| matches!(first, '\'' | '"')) {
        return text[1..].split(quote).next().unwrap_or(text);
    }
    let end = VALUE_ENDS.iter().filter_map(|end| text.find(end)).min().unwrap_or(text.len());
    let value = text[..end].split(['"', '}', '|', '\\']).next().unwrap_or(text);
    value.split(", ").next().unwrap_or(value).trim_end_matches(['.', ',', '\'', ' '])
}
