//! The last 4,096 changed contract names, so that Runtime connections and MCP listeners need not scan the whole catalogue.

use std::{
    collections::BTreeSet,
    sync::atomic::{AtomicU64, Ordering},
};

use rpds::RedBlackTreeMapSync;

/// How many changes are remembered.
const LENGTH: usize = 4_096;

/// No two changes in a process have the same position, so that a position of an unrelated snapshot is never found.
fn next_position() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    NEXT.fetch_add(1, Ordering::Relaxed)
}

#[derive(Clone, Debug)]
pub(super) struct History {
    /// The position before the oldest change that is remembered.
    start: u64,
    names: RedBlackTreeMapSync<u64, String>,
}

impl History {
    pub(super) fn new() -> Self {
        Self { start: next_position(), names: RedBlackTreeMapSync::new_sync() }
    }

    pub(super) fn note(&mut self, name: &str) {
        self.names.insert_mut(next_position(), name.to_owned());
        if self.names.size() > LENGTH
            && let Some((&oldest, _)) = self.names.first()
        {
            self.names.remove_mut(&oldest);
            self.start = oldest;
        }
    }

    pub(super) fn position(&self) -> u64 {
        self.names.last().map_or(self.start, |(position, _)| *position)
    }

    pub(super) fn since(&self, position: u64) -> Option<BTreeSet<&str>> {
        let known = position == self.start || self.names.contains_key(&position);
        known.then(|| self.names.range(position + 1..).map(|(_, name)| name.as_str()).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_recent_positions_of_the_same_history_are_known() {
        let mut history = History::new();
        let start = history.position();
        history.note("a");
        let mut fork = history.clone();
        let middle = history.position();
        fork.note("x");
        history.note("b");
        assert_eq!(history.since(start), Some(["a", "b"].into()));
        assert_eq!(history.since(history.position()), Some([].into()));
        assert_eq!(history.since(fork.position()), None);
        (1..LENGTH).for_each(|_| history.note("c"));
        assert_eq!((history.since(start), history.since(middle)), (None, Some(["b", "c"].into())));
    }
}
