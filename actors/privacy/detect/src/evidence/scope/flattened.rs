//! Gives each item of a flattened list a record of its own: `users.0.name` and `users.0.email`, or `users[0].name`.

use std::ops::Range;

use crate::{evidence::names::HASHER, one_person::is_plain_key, parts::Part};

/// The item whose members a record had last.
#[derive(Clone, Copy)]
pub(super) struct Item {
    /// A hash of its list's name and its index.
    name: u64,
    /// A hash of the list's name alone.
    list: u64,
    /// The index of its part.
    part: usize,
}

/// Returns the list's name and the index that a key begins with. One person has several `phones`.
fn item_of(key: &str) -> Option<&str> {
    let is_before_index = |pair: &[u8]| matches!(pair, [b'.' | b'[', b'0'..=b'9']);
    let list = &key[..key.as_bytes().windows(2).position(is_before_index)?];
    let rest = key[list.len() + 1..].trim_start_matches(|sign: char| sign.is_ascii_digit());
    let is_member = rest.starts_with('.') || rest.starts_with("].");
    (is_member && !is_plain_key(list.rsplit('.').next()?)).then(|| &key[..key.len() - rest.len()])
}

/// Adds a member to the last item, or begins the next.
pub(super) fn add(last: &mut Option<Item>, parts: &mut Vec<Part>, key: &str, member: Range<usize>) {
    let Some(item) = item_of(key) else { return };
    let name = HASHER.hash_one(item);
    match last {
        Some(item) if item.name == name => parts[item.part].span.end = member.end,
        _ => {
            let list = item.trim_end_matches(|sign: char| sign.is_ascii_digit() || "[._".contains(sign));
            *last = Some(Item { name, list: HASHER.hash_one(list), part: parts.len() });
            parts.push(Part::line(member));
        }
    }
}

/// Gives an item the whole span of a record that is named after its list. The reader of settings makes one of each item's lines.
pub(super) fn widen(item: Item, parts: &mut [Part], name: &str, record: Range<usize>) {
    if item.list == HASHER.hash_one(name) {
        parts[item.part] = Part::line(record);
    }
}
