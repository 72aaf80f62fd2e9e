//! Links one person's addresses in a record without her name: `email changed from … to …`, or `email` and `recovery_email`. Pure.

use std::collections::HashMap;

use aesp_detect::Finding;

use super::{FindingKey, MAX_OF_ONE, Member, Ownership, Party, Shape, asked::add_doubtful, is_address};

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
    for party in parties.iter().filter(|party| party.shape == Shape::Addresses) {
        for pair in party.members.windows(2).filter(|pair| is_change(raw, pair[0].finding, pair[1].finding)) {
            link_two(values, pair[0], pair[1]);
        }
        let addresses = Vec::from_iter(party.members.iter().filter(|member| is_address(member.finding)));
        let others = addresses.iter().filter(|member| !member.finding.is_further_address).count();
        if others <= 1 && addresses.len() <= MAX_OF_ONE {
            for (index, one) in addresses.iter().enumerate() {
                addresses[..index].iter().for_each(|other| link_two(values, **one, **other));
            }
        }
    }
}

fn link_two(values: &mut HashMap<FindingKey, Ownership>, one: Member<'_>, another: Member<'_>) {
    for (own, other) in [(one, another), (another, one)] {
        add_doubtful(values.entry(FindingKey::of(own.finding)).or_default(), other.identifier.as_slice());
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
