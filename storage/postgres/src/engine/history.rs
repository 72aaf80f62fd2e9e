//! The commits that this node has seen. Every statement checks that the database has them.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Names one commit among all copies of a store; `aesp_terms` in `tables.sql` says why.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) version: i64,
    pub(super) term: i64,
}

/// The latest positions, usually one. Answers to concurrent statements may come from different servers, so a position is forgotten only
/// when a server has shown that it precedes another.
#[derive(Debug, Default)]
pub(super) struct History(Mutex<Vec<Position>>);

impl History {
    pub(super) fn seen(&self) -> Vec<Position> {
        self.lock().clone()
    }

    pub(super) fn latest_version(&self) -> i64 {
        self.lock().iter().map(|position| position.version).max().unwrap_or(0)
    }

    /// Remembers a confirmed commit of a server that had all of `verified`.
    pub(super) fn advance(&self, verified: &[Position], reached: Position) {
        let mut seen = self.lock();
        seen.retain(|known| known.version > reached.version || !verified.contains(known));
        match seen.iter_mut().find(|known| known.term == reached.term) {
            Some(known) => known.version = known.version.max(reached.version),
            None => seen.push(reached),
        }
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Position>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use proptest::{collection::vec, prelude::*};

    use super::*;

    /// Two servers share the versions up to 10. Each term has five versions.
    fn position(server: usize, version: i64) -> Position {
        let branch = if version > 10 && server == 1 { 100 } else { 0 };
        Position { version, term: branch + (version - 1) / 5 }
    }

    fn has(server: usize, positions: &[Position]) -> bool {
        positions.iter().all(|known| *known == position(server, known.version))
    }

    #[test]
    fn one_history_needs_one_position() {
        let history = History::default();
        for version in 1..30 {
            history.advance(&history.seen(), position(0, version));
        }
        assert_eq!(history.seen(), [position(0, 29)]);
    }

    proptest! {
        #[test]
        fn a_server_passes_only_if_it_has_every_commit_that_was_seen(
            answers in vec((0..2_usize, 1..30_i64, 0..3_usize), 1..20),
        ) {
            let history = History::default();
            let mut states = vec![history.seen()];
            let mut all = Vec::new();
            for (server, version, overtaken_by) in answers {
                let verified = states[states.len().saturating_sub(1 + overtaken_by)].clone();
                if has(server, &verified) {
                    history.advance(&verified, position(server, version));
                    all.push(position(server, version));
                }
                states.push(history.seen());
                prop_assert_eq!(has(0, &history.seen()), has(0, &all));
                prop_assert_eq!(has(1, &history.seen()), has(1, &all));
            }
        }
    }
}
