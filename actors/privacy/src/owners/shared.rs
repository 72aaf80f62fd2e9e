//! Links the rest of a record, such as an order's address and card, to the parties that have records of their own in it. Pure.

use std::{collections::HashMap, ops::Range};

use aesp_proto::PrincipalId;

use super::{FindingKey, Ownership, Party, asked::add_doubtful, is_address, sole::is_new};

/// A record without a person of its own, and those whom it may be about.
pub(super) struct Shared {
    pub(super) span: Range<usize>,
    pub(super) subjects: Vec<PrincipalId>,
}

/// Makes the values of each shared record doubtfully those of all its parties. Returns these records by their numbers.
pub(super) fn link(
    values: &mut HashMap<FindingKey, Ownership>,
    parties: &[Party<'_>],
) -> HashMap<u32, Shared> {
    let main = || parties.iter().filter(|party| party.is_main);
    let mut records = HashMap::new();
    for party in main() {
        let Some(around) = party.members.first().and_then(|member| member.finding.shared_record.as_ref())
        else {
            continue;
        };
        let shared = records
            .entry(around.record)
            .or_insert_with(|| Shared { span: around.span.clone(), subjects: Vec::new() });
        shared.subjects.extend(&party.identifiers);
    }
    for party in main() {
        // It is that person's record, and only names the others.
        if party.members.iter().any(|member| is_address(member.finding)) {
            records.remove(&party.record);
        }
        let Some(shared) = records.get(&party.record) else { continue };
        for member in party.members.iter().filter(|member| is_new(member)) {
            add_doubtful(values.entry(FindingKey::of(member.finding)).or_default(), &shared.subjects);
        }
    }
    records
}
