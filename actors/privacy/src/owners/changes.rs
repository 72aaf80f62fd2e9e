//! Links the two addresses of a change: `email changed from … to …`. Pure.

use std::collections::HashMap;

use aesp_detect::Finding;

use super::{FindingKey, Ownership, Party, Shape, asked::add_doubtful};

/// What stands before the old address, and between it and the new one, in lower case.
const PHRASES: [(&str, &str); 6] = [
    ("mail changed from ", " to "),
    ("mail address changed from ", " to "),
    ("mail updated from ", " to "),
    ("changed email from ", " to "),
    ("mail: ", " -> "),
    ("mail: ", " → "),
];

/// Makes each of them doubtfully the other's. A mail's sender and recipient, who stand together likewise, are two people.
pub(super) fn link(values: &mut HashMap<FindingKey, Ownership>, raw: &[u8], parties: &[Party<'_>]) {
    let with_addresses = parties.iter().filter(|party| party.shape == Shape::Addresses);
    for pair in with_addresses.flat_map(|party| party.members.windows(2)) {
        if !is_change(raw, pair[0].finding, pair[1].finding) {
            continue;
        }
        for (own, other) in [(pair[0], pair[1]), (pair[1], pair[0])] {
            add_doubtful(values.entry(FindingKey::of(own.finding)).or_default(), other.identifier.as_slice());
        }
    }
}

fn is_change(raw: &[u8], old: &Finding, new: &Finding) -> bool {
    let before = raw.get(..old.span.start).unwrap_or_default();
    let between = raw.get(old.span.end..new.span.start).unwrap_or_default();
    PHRASES.iter().any(|(lead, link)| {
        let end = &before[before.len().saturating_sub(lead.len())..];
        end.eq_ignore_ascii_case(lead.as_bytes()) && between == link.as_bytes()
    })
}
