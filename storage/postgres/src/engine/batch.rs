//! Transactions as the arrays that `aesp_apply` takes.
//!
//! A transaction is a series of steps, and a step is one SQL statement over a run of operations:
//!
//! | step | kind | key | value | number |
//! |---|---|---|---|---|
//! | `check_keys` | | the key | | 1 if it had a value |
//! | `check_ranges` | `range` | the start | the end | how many rows it had |
//! | `clear_ranges` | `range` | the start | the end | |
//! | `write` | `set`, `clear` | the key | the value | |
//! | `write` | `add`, `max` | the key | the operand | |
//! | `write` | `stamp_key`, `stamp_value` | the key | the value | where the version goes |
//!
//! What was read is never sent back: versions and counts decide a conflict.

use std::collections::HashSet;

use aesp_storage::{AtomicOp, Mutation, Observed, Versionstamp};
use bytes::Bytes;

const CHECK_KEYS: &str = "check_keys";
const CHECK_RANGES: &str = "check_ranges";
const CLEAR_RANGES: &str = "clear_ranges";
const WRITE: &str = "write";

/// A batch takes no further transaction beyond this weight, so it holds the lock only briefly.
const FULL_WEIGHT: usize = 4 << 20;
/// What an operation weighs besides its bytes.
const OPERATION_WEIGHT: usize = 1_000;

#[derive(Debug, Default)]
pub(super) struct Batch {
    /// The version that each transaction has read. Its index here is the transaction's place.
    pub(super) snapshots: Vec<i64>,
    pub(super) step_kinds: Vec<&'static str>,
    pub(super) step_places: Vec<i32>,
    /// The number of each step's last operation, from 1.
    pub(super) step_ends: Vec<i32>,
    pub(super) kinds: Vec<&'static str>,
    keys: Vec<Bytes>,
    values: Vec<Bytes>,
    pub(super) numbers: Vec<i32>,
    /// The keys of the last step, if it writes. One statement can't write a key twice.
    written: HashSet<Bytes>,
    weight: usize,
}

#[derive(Default)]
struct Operation {
    kind: &'static str,
    key: Bytes,
    value: Bytes,
    number: usize,
}

impl Batch {
    pub(super) fn is_full(&self) -> bool {
        self.weight >= FULL_WEIGHT
    }

    pub(super) fn keys(&self) -> Vec<&[u8]> {
        self.keys.iter().map(|key| &key[..]).collect()
    }

    pub(super) fn values(&self) -> Vec<&[u8]> {
        self.values.iter().map(|value| &value[..]).collect()
    }

    /// Adds a transaction, and returns its place.
    pub(super) fn add(
        &mut self,
        snapshot: i64,
        mut observed: Vec<Observed>,
        mutations: Vec<Mutation>,
    ) -> u16 {
        let place = u16::try_from(self.snapshots.len()).expect("a worker takes far fewer transactions");
        self.snapshots.push(snapshot);
        observed.sort_by_key(|seen| matches!(seen, Observed::Range { .. }));
        for seen in observed {
            self.check(place, seen);
        }
        for mutation in mutations {
            self.change(place, mutation);
        }
        place
    }

    fn check(&mut self, place: u16, seen: Observed) {
        match seen {
            Observed::Point { key, value } => {
                let number = usize::from(value.is_some());
                self.push(place, CHECK_KEYS, Operation { key: key.into(), number, ..Operation::default() });
            }
            Observed::Range { start, end, rows } => {
                self.push(
                    place,
                    CHECK_RANGES,
                    Operation { number: rows.len(), ..Operation::new("range", start, end) },
                );
            }
        }
    }

    fn change(&mut self, place: u16, mutation: Mutation) {
        let stamped = |prefix: &[u8], suffix: &[u8]| [prefix, &versionstamp(0, place)[..], suffix].concat();
        let step = if matches!(mutation, Mutation::ClearRange { .. }) { CLEAR_RANGES } else { WRITE };
        let operation = match mutation {
            Mutation::ClearRange { start, end } => Operation::new("range", start, end),
            Mutation::Set { key, value } => Operation::new("set", key, value),
            Mutation::Clear { key } => Operation::new("clear", key, Bytes::new()),
            Mutation::Atomic { key, op: AtomicOp::Add(delta) } => {
                Operation::new("add", key, delta.to_le_bytes().to_vec())
            }
            Mutation::Atomic { key, op: AtomicOp::Max(least) } => {
                Operation::new("max", key, least.to_le_bytes().to_vec())
            }
            Mutation::StampedKey { prefix, suffix, value } => Operation {
                number: prefix.len(),
                ..Operation::new("stamp_key", stamped(&prefix, &suffix), value)
            },
            Mutation::StampedValue { key, prefix, suffix } => Operation {
                number: prefix.len(),
                ..Operation::new("stamp_value", key, stamped(&prefix, &suffix))
            },
        };
        self.push(place, step, operation);
    }

    fn push(&mut self, place: u16, step: &'static str, operation: Operation) {
        let place = i32::from(place);
        let is_same_step = self.step_kinds.last() == Some(&step) && self.step_places.last() == Some(&place);
        if is_same_step && !self.written.contains(&operation.key) {
            self.step_ends.pop();
        } else {
            self.step_kinds.push(step);
            self.step_places.push(place);
            self.written = HashSet::new();
        }
        if step == WRITE {
            self.written.insert(operation.key.clone());
        }
        self.weight += OPERATION_WEIGHT + operation.key.len() + operation.value.len();
        self.kinds.push(operation.kind);
        self.keys.push(operation.key);
        self.values.push(operation.value);
        self.numbers.push(integer(operation.number));
        self.step_ends.push(integer(self.keys.len()));
    }
}

impl Operation {
    fn new(kind: &'static str, key: Vec<u8>, value: impl Into<Bytes>) -> Self {
        Self { kind, key: key.into(), value: value.into(), number: 0 }
    }
}

fn integer(count: usize) -> i32 {
    i32::try_from(count).expect("a transaction's size and time allow far less")
}

/// Returns the stamp of the transaction at `place` in the batch of `version`.
pub(super) fn versionstamp(version: i64, place: u16) -> Versionstamp {
    let mut stamp = [0; 10];
    stamp[..8].copy_from_slice(&version.to_be_bytes());
    stamp[8..].copy_from_slice(&place.to_be_bytes());
    stamp
}

#[cfg(test)]
mod tests {
    use super::*;

    fn clear(key: &[u8]) -> Mutation {
        Mutation::Clear { key: key.to_vec() }
    }

    #[test]
    fn a_step_ends_with_its_kind_its_transaction_or_a_repeated_key() {
        let point = Observed::Point { key: b"a".to_vec(), value: None };
        let range = Observed::Range { start: b"a".to_vec(), end: b"b".to_vec(), rows: Vec::new() };
        let mut batch = Batch::default();
        batch.add(7, vec![point.clone(), range, point], vec![clear(b"a"), clear(b"b"), clear(b"a")]);
        batch.add(8, Vec::new(), vec![clear(b"c")]);
        assert_eq!(batch.step_kinds, [CHECK_KEYS, CHECK_RANGES, WRITE, WRITE, WRITE]);
        assert_eq!(batch.step_places, [0, 0, 0, 0, 1]);
        assert_eq!(batch.step_ends, [2, 3, 5, 6, 7]);
    }
}
