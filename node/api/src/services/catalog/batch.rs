//! Groups contract changes into batches. The changes of a batch are submitted together, so the audit writer commits them in few
//! transactions. Each change still has its own audit event and fails independently.

use std::collections::HashSet;

/// The most changes in a batch, and about the most bytes that they write: far below what a transaction may take.
pub(super) const MAX_CHANGES: usize = 100;
const MAX_BYTES: usize = 1 << 20;

/// Splits changes into batches, in order. Each comes with its contract's name and the bytes that it writes. A name occurs once in a batch,
/// because the order of its versions matters.
pub(super) fn batches<T>(changes: impl IntoIterator<Item = (String, usize, T)>) -> Vec<Vec<T>> {
    let mut batches = Vec::<Vec<T>>::new();
    let mut names = HashSet::new();
    let mut total = 0;
    for (name, bytes, change) in changes {
        total += bytes;
        match batches.last_mut() {
            Some(batch) if batch.len() < MAX_CHANGES && total <= MAX_BYTES && !names.contains(&name) => {
                batch.push(change);
            }
            _ => {
                batches.push(vec![change]);
                names.clear();
                total = bytes;
            }
        }
        names.insert(name);
    }
    batches
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sizes(changes: impl IntoIterator<Item = (String, usize)>) -> Vec<usize> {
        batches(changes.into_iter().map(|(name, bytes)| (name, bytes, ()))).iter().map(Vec::len).collect()
    }

    #[test]
    fn a_batch_ends_at_its_count_its_bytes_or_a_repeated_name() {
        assert_eq!(sizes((0..250).map(|number| (number.to_string(), 1))), [100, 100, 50]);
        assert_eq!(sizes((0..5).map(|number| (number.to_string(), MAX_BYTES / 2))), [2, 2, 1]);
        assert_eq!(sizes([("large".into(), 2 * MAX_BYTES), ("small".into(), 1)]), [1, 1]);
        assert_eq!(sizes(["a", "b", "a", "c"].map(|name| (name.into(), 1))), [2, 2]);
    }
}
