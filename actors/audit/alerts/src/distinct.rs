//! The distinct values of a field in a sliding window. Pure.

use aesp_proto::Timestamp;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

/// The values that were seen last, as 64-bit hashes, each with its latest time, the newest first.
///
/// A window holds N values exactly when it holds the N newest, so no more than N are kept.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Seen(Vec<(Timestamp, u64)>);

impl Seen {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    /// Notes a value at `at`, and keeps the `most` newest.
    pub(crate) fn add(&mut self, value: &str, at: Timestamp, most: usize) {
        let hash = Sha256::digest(value)[..8].iter().fold(0, |hash, byte| hash << 8 | u64::from(*byte));
        let at = match self.0.iter().position(|(_, known)| *known == hash) {
            Some(place) => self.0.remove(place).0.max(at),
            None => at,
        };
        self.0.insert(self.0.partition_point(|(seen, _)| *seen > at), (at, hash));
        self.0.truncate(most);
    }

    /// Forgets the values that were not seen after `over`.
    pub(crate) fn prune(&mut self, over: Timestamp) {
        self.0.truncate(self.0.partition_point(|(seen, _)| *seen > over));
    }

    pub(crate) fn oldest(&self) -> Option<Timestamp> {
        self.0.last().map(|(seen, _)| *seen)
    }
}
