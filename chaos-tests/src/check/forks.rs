//! Every checkpoint that was ever shown is a head of the one log that is there in the end. So no two of one size differ, and no
//! sealer went on from anything but what the last one signed.

use aesp_merkle::Frontier;
use data_encoding::BASE64;

use super::{Index, Invariant, Violation};
use crate::evidence::Evidence;

pub(super) fn check(evidence: &Evidence, _: &Index<'_>) -> Vec<Violation> {
    let mut tree = Frontier::default();
    let mut leaves = evidence.leaves.iter();
    let mut violations = Vec::new();
    for (size, root) in &evidence.history.checkpoints {
        while tree.size() < *size
            && let Some(leaf) = leaves.next()
        {
            tree.push(*leaf);
        }
        if tree.size() != *size || *root != tree.root() {
            let what = format!(
                "a checkpoint of size {size} had the root {}; the log's first {} leaves have {}",
                BASE64.encode(root),
                tree.size(),
                BASE64.encode(&tree.root())
            );
            violations.push(Violation::new(Invariant::Fork, what));
        }
    }
    violations
}

#[cfg(test)]
mod tests {
    use aesp_merkle::{Tree, leaf_hash};

    use super::*;
    use crate::check::sample::{faultless, run};

    /// Holds the checkpoints of these logs, a letter a leaf, against the log `abcd`.
    fn forks(shown: &[&str]) -> usize {
        let leaves = |log: &str| log.bytes().map(|leaf| leaf_hash(&[leaf])).collect::<Vec<_>>();
        let mut evidence = faultless();
        evidence.leaves = leaves("abcd");
        let heads = shown.iter().map(|log| (log.len() as u64, Tree::new(leaves(log)).root().to_vec()));
        evidence.history.checkpoints = heads.collect();
        run(check, &evidence).len()
    }

    #[test]
    fn checkpoints_of_another_history_are_found() {
        assert_eq!(forks(&["a", "abc", "abc", "abcd"]), 0);
        assert_eq!(forks(&["abc", "abx"]), 1, "two of one size");
        assert_eq!(forks(&["ax", "abcd"]), 1, "one that the next sealer did not go on from");
        assert_eq!(forks(&["abcde"]), 1, "a sealed event is gone");
    }
}
