//! What can be found, and how much it counts.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Finding {
    BulkRead,
    Probing,
    Loop,
    Dormant,
    TwoPlaces,
    ImpossibleTravel,
    Rate,
    NewNetwork,
    NewTools,
    NewDestinations,
    RuntimeNetwork,
    AnswerSize,
}

/// Each finding with its name and weight, in the order of the enum.
pub(super) const FINDINGS: [(Finding, &str, u8); 12] = [
    (Finding::BulkRead, "bulk_read", 50),
    (Finding::Probing, "probing", 45),
    (Finding::Loop, "loop", 20),
    (Finding::Dormant, "dormant", 30),
    (Finding::TwoPlaces, "two_places", 70),
    (Finding::ImpossibleTravel, "impossible_travel", 55),
    (Finding::Rate, "rate", 25),
    (Finding::NewNetwork, "new_network", 20),
    (Finding::NewTools, "new_tools", 25),
    (Finding::NewDestinations, "new_destinations", 30),
    (Finding::RuntimeNetwork, "runtime_network", 40),
    (Finding::AnswerSize, "answer_size", 10),
];

impl Finding {
    pub(super) fn name(self) -> &'static str {
        let (_, name, _) = FINDINGS[self as usize];
        name
    }
}

/// Returns how much a finding adds to a risk score, from 0 to 100; 0 for an unknown name.
#[must_use]
pub fn weight(finding: &str) -> u8 {
    FINDINGS.iter().find(|(_, name, _)| *name == finding).map_or(0, |(.., weight)| *weight)
}

/// A finding with the sentence that explains it.
pub(super) type Explained = (Finding, String);
