//! Leaves out the values of a program's translations, which have its fields for keys: `'birthday' => 'urodziny'`.

use aesp_data_types::keys::Keys;
use aesp_records::{Container, Event, Value};
use aesp_values::plausible::has_digit;

use super::captions;
use crate::tenant;

/// A shorter record is judged value by value.
const MIN_VALUES: usize = 4;
/// So many values that only name their own field show that the others do too.
const MIN_LABELS: usize = 3;

/// Returns the events without the labels of such records, if a text has any. Most rows of a table are passed over unread.
pub(super) fn without_labels<'t>(keys: &Keys, events: &[Event<'t>], text: &str) -> Option<Vec<Event<'t>>> {
    if events.len() < MIN_VALUES {
        return None;
    }
    let mut labels = Vec::new();
    // For each open container, its kind and where its values begin.
    let mut open = Vec::new();
    let mut values = Vec::new();
    for (index, event) in events.iter().enumerate() {
        match event {
            Event::Open { container, .. } => open.push((*container, values.len())),
            Event::Value(value) => values.push((index, value)),
            Event::Close { .. } => {
                let (_, first) = open.pop()?;
                let own = &values[first..];
                let is_row = open.last().is_some_and(|(outer, _)| *outer == Container::List)
                    && own.iter().any(|(_, value)| is_data(&text[value.span.clone()]));
                if !is_row && own.len() >= MIN_VALUES && has_labels(keys, own, text) {
                    let is_label = |value: &Value<'_>| {
                        may_be_label(&text[value.span.clone()]) && !is_tenants(keys, value)
                    };
                    labels.extend(own.iter().filter(|(_, value)| is_label(value)).map(|(index, _)| *index));
                }
                values.truncate(first);
            }
        }
    }
    if labels.is_empty() {
        return None;
    }
    labels.sort_unstable();
    let kept = events.iter().enumerate().filter(|(index, _)| labels.binary_search(index).is_err());
    Some(kept.map(|(_, event)| event.clone()).collect())
}

fn has_labels(keys: &Keys, values: &[(usize, &Value<'_>)], text: &str) -> bool {
    let is_translated = |value: &Value<'_>| {
        let written = &text[value.span.clone()];
        value.key.as_deref().is_some_and(|key| captions::translates(keys, key, written))
    };
    values.iter().filter(|(_, value)| is_translated(value)).nth(MIN_LABELS - 1).is_some()
}

/// Returns whether a value is an address, a number or a date.
fn is_data(value: &str) -> bool {
    value.starts_with(|first: char| first.is_ascii_digit()) || value.contains('@')
}

/// A label may end with a number: `Address line 2`.
fn may_be_label(value: &str) -> bool {
    let digits = value.bytes().filter(u8::is_ascii_digit).count();
    !value.contains('@') && (!has_digit(value) || (digits == 1 && (value.contains(' ') || !value.is_ascii())))
}

fn is_tenants(keys: &Keys, value: &Value<'_>) -> bool {
    let key = keys.read(value.key.as_deref().unwrap_or_default().as_bytes());
    key.rules.iter().any(|rule| tenant::is_field(rule))
}
