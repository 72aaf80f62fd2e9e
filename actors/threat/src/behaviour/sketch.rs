//! Summaries of bounded size. They hold whole numbers only, so a stored one is read back exactly.

use serde::{Deserialize, Serialize};

/// The first bits of a keyed hash.
pub(super) type Hash = u32;

/// Returns the hash of two hashes in this order.
pub(super) fn ordered(first: Hash, second: Hash) -> Hash {
    first.rotate_left(13).wrapping_mul(0x9e37_79b1) ^ second
}

/// Returns the hash of two hashes in either order.
pub(super) fn unordered(one: Hash, other: Hash) -> Hash {
    ordered(one.min(other), one.max(other))
}

/// A set that forgets the member that was inserted longest ago.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Recent(Vec<Hash>);

impl Recent {
    pub(super) fn has(&self, hash: Hash) -> bool {
        self.0.contains(&hash)
    }

    /// Returns whether it was missing.
    pub(super) fn insert(&mut self, hash: Hash, capacity: usize) -> bool {
        touch(&mut self.0, capacity, |known| *known == hash, hash).1
    }

    pub(super) fn extend(&mut self, other: &Self, capacity: usize) {
        for hash in &other.0 {
            self.insert(*hash, capacity);
        }
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }
}

/// Moves an entry to the end of a list, or else appends `new` and drops the first of a full list. Returns it, and whether it is new.
pub(super) fn touch<T>(
    list: &mut Vec<T>,
    capacity: usize,
    is: impl Fn(&T) -> bool,
    new: T,
) -> (&mut T, bool) {
    let found = list.iter().rposition(is).map(|at| list.remove(at));
    let is_new = found.is_none();
    if list.len() >= capacity {
        list.remove(0);
    }
    list.push(found.unwrap_or(new));
    (list.last_mut().expect("one was just pushed"), is_new)
}

/// Counts the items that make up more than a seventeenth of a stream. A count is never too high.
///
/// Source: Misra and Gries, "Finding repeated elements", 1982.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Frequent(Vec<(Hash, u64)>);

impl Frequent {
    const COUNTERS: usize = 16;

    /// Returns how often the item has come at least.
    pub(super) fn count(&mut self, item: Hash) -> u64 {
        if let Some((_, count)) = self.0.iter_mut().find(|(known, _)| *known == item) {
            *count += 1;
            return *count;
        }
        if self.0.len() < Self::COUNTERS {
            self.0.push((item, 1));
        } else {
            self.0.retain_mut(|(_, count)| {
                *count -= 1;
                *count > 0
            });
        }
        1
    }
}
