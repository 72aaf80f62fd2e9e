//! What a principal or Runtime has done in the current clock hour.

use serde::{Deserialize, Serialize};

use super::{
    finding::Finding,
    sketch::{Frequent, Hash, Recent},
};

/// Of each set of an hour.
pub(super) const MEMBERS: usize = 64;

/// Something that is counted for each hour.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Measure {
    Calls,
    Bytes,
    Denials,
    /// Of the one call that came most often.
    Repeats,
    NewTools,
    /// Pairs of tools that follow each other in a session.
    NewSuccessions,
    NewDestinations,
}

/// A number for each [`Measure`].
pub(super) type Counts = [u64; 7];

/// An hour is unusual above `floor` and above `factor` times the learned peak.
pub(super) struct Threshold {
    pub(super) finding: Finding,
    pub(super) floor: u64,
    pub(super) factor: u64,
    /// What the count is of, in a sentence.
    pub(super) unit: &'static str,
}

impl Measure {
    pub(super) const ALL: [Self; 7] = [
        Self::Calls,
        Self::Bytes,
        Self::Denials,
        Self::Repeats,
        Self::NewTools,
        Self::NewSuccessions,
        Self::NewDestinations,
    ];

    pub(super) fn threshold(self) -> Threshold {
        let (finding, floor, factor, unit) = match self {
            Self::Calls => (Finding::Rate, 300, 5, "calls"),
            Self::Bytes => (Finding::BulkRead, 20_000_000, 5, "bytes of results"),
            Self::Denials => (Finding::Probing, 20, 4, "denied requests"),
            Self::Repeats => (Finding::Loop, 100, 4, "identical calls"),
            Self::NewTools => (Finding::NewTools, 5, 2, "new tools"),
            Self::NewSuccessions => (Finding::NewTools, 20, 4, "new successions of two tools"),
            Self::NewDestinations => (Finding::NewDestinations, 10, 4, "new destinations"),
        };
        Threshold { finding, floor, factor, unit }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Hour {
    /// Since 1970.
    pub(super) number: i64,
    pub(super) counts: Counts,
    pub(super) seen: Seen,
    pub(super) requests: Frequent,
    pub(super) denied: Recent,
    /// A flagged hour isn't learned.
    pub(super) is_flagged: bool,
}

/// What was used.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Seen {
    pub(super) tools: Recent,
    pub(super) successions: Recent,
    pub(super) destinations: Recent,
    pub(super) networks: Recent,
    /// Pairs of places that it was in at about the same time.
    pub(super) journeys: Recent,
    /// Of a Runtime.
    pub(super) answers: Vec<Answers>,
}

/// A Runtime's answers for one tool.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Answers {
    pub(super) tool: Hash,
    pub(super) count: u64,
    pub(super) largest_bytes: u64,
}
