//! Finds the name that stands near its mail address in running text: `Ann Trew (atrew@example.org)`, a link's text, a signature.

use std::ops::Range;

use aesp_data_types::keys::Keys;
use aesp_records::{Event, Form, Value};
use aesp_scan::Hit;
use aesp_values::{
    everyday::is_ordinary_phrase,
    given_names::has_given_name,
    nearby_names::{name_as_key, name_as_label, name_before_detail, name_of_entry, names_near},
    plausible,
};
use ahash::AHashSet;

pub(super) const CONFIDENCE: f32 = 0.8;
/// So many names, each before an address that is no role's, are a list of people.
const MIN_ENTRIES: usize = 3;
/// How far after its address an entry's bracket closes at most.
const MAX_DETAILS_BYTES: usize = 96;
const LIST_SEPARATORS: [&str; 2] = ["; ", " | "];

/// Returns the names near those addresses and phone numbers that are no fields of a text's records.
pub(super) fn names(text: &str, events: &[Event<'_>], identifiers: &[Hit<'_>]) -> Vec<Range<usize>> {
    let field = |event: &Event<'_>| match event {
        Event::Value(value) if value.key.is_some() && value.form != Form::Prose => Some(value.span.clone()),
        _ => None,
    };
    let fields: AHashSet<_> = events.iter().filter_map(field).collect();
    let addresses = identifiers.iter().map(|hit| hit.start..hit.end).filter(|span| !fields.contains(span));
    let mut found: Vec<_> = addresses.clone().flat_map(|span| names_near(text, span)).collect();
    let mut labels = Vec::from_iter(addresses.clone().filter_map(|span| name_as_label(text, span.start)));
    labels.extend(identifiers.iter().filter_map(|hit| name_as_key(text, hit.start)));
    let is_common = |label: &Range<usize>| has_given_name(&text[label.clone()]);
    // The other labels of a list of people are names too.
    let has_people = 3 * labels.iter().filter(|label| is_common(label)).count() >= labels.len();
    labels.retain(|label| is_common(label) || (has_people && !is_ordinary_phrase(&text[label.clone()])));
    found.append(&mut labels);
    let entries: Vec<_> = addresses.filter_map(|span| name_of_entry(text, span)).collect();
    let known: AHashSet<_> = found.iter().cloned().collect();
    let others: Vec<_> = entries.iter().filter(|name| !known.contains(name)).cloned().collect();
    // The other entries of a list of people are names too.
    if entries.len() >= MIN_ENTRIES || 3 * (entries.len() - others.len()) >= entries.len() {
        found.extend(others);
    }
    found
}

/// Returns the names that stand right before a date of birth or a personal number.
pub(super) fn introduced(text: &str, hits: &[Hit<'_>]) -> Vec<Range<usize>> {
    let is_detail = |hit: &&Hit<'_>| {
        let name = hit.data_type.name.as_str();
        hit.start > 0 && (name == "DATE_OF_BIRTH" || (hit.data_type.identifies && name != "EMAIL_ADDRESS"))
    };
    hits.iter().filter(is_detail).filter_map(|hit| name_before_detail(text, hit.start)).collect()
}

/// Returns the later names of a label's list, whose separators end other values: `Customers: Ann Trew; Bo Quist`.
pub(super) fn later_names(keys: &Keys, text: &str, events: &[Event<'_>]) -> Vec<Range<usize>> {
    let mut names = Vec::new();
    for event in events {
        let Event::Value(Value { key: Some(label), span, form: Form::Prose, .. }) = event else { continue };
        let follows = |separator: &&str| text[span.end..].starts_with(*separator);
        let Some(separator) = LIST_SEPARATORS.into_iter().find(follows) else { continue };
        let key = keys.read(label.as_bytes());
        if !key.is_plural || !key.rules.iter().any(|rule| rule.row.name == "PERSON") {
            continue;
        }
        let mut start = span.end + separator.len();
        for item in text[start..].split(separator) {
            let name = item.lines().next().unwrap_or_default().trim_end_matches(['.', ' ']);
            let is_name = plausible::full_name(name) && !is_ordinary_phrase(name);
            names.extend(is_name.then_some(start..start + name.len()));
            if !is_name || name.len() < item.len() {
                break;
            }
            start += item.len() + separator.len();
        }
    }
    names
}

/// One of several people in a line: `Ann Trew (at@example.org, 01872 555013)`.
pub(super) struct Entry {
    pub(super) name: Range<usize>,
    /// After its closing bracket.
    pub(super) end: usize,
}

/// Returns the entries that stand beside another.
pub(super) fn listed(text: &str, identifiers: &[Hit<'_>]) -> Vec<Entry> {
    let entry = |address: &Hit<'_>| {
        text[..address.start].strip_suffix(" (")?;
        let rest =
            text[address.end..text.floor_char_boundary(address.end + MAX_DETAILS_BYTES)].lines().next()?;
        let end = address.end + rest.find(')')? + 1;
        Some(Entry { name: name_of_entry(text, address.start..address.end)?, end })
    };
    let entries = Vec::from_iter(identifiers.iter().filter_map(entry));
    let are_neighbours = |pair: &[Entry]| {
        text.get(pair[0].end..pair[1].name.start).is_some_and(|gap| matches!(gap, "; " | ", "))
    };
    let joins = Vec::from_iter(entries.windows(2).map(are_neighbours));
    let is_listed = |at: usize| joins[at.saturating_sub(1)..].iter().take(at.min(1) + 1).any(|joins| *joins);
    entries.into_iter().enumerate().filter_map(|(at, entry)| is_listed(at).then_some(entry)).collect()
}
