//! Links the values of a result to the person whom the call asked about, whichever party their keys name. Pure.
//!
//! The `ship_name` of her order is usually hers, and nothing in the record shows when it isn't.

use std::collections::{HashMap, HashSet};

use aesp_detect::Finding;
use aesp_proto::PrincipalId;

use super::{FindingKey, Link, Ownership, Party, sole::is_new};

/// Makes the values doubtfully hers. `subjects` are her identifiers, and `tells_apart` holds for a type of which another value is another
/// person's.
pub(super) fn link(
    values: &mut HashMap<FindingKey, Ownership>,
    parties: &[Party<'_>],
    subjects: &[PrincipalId],
    tells_apart: impl Fn(&Finding) -> bool,
) {
    if subjects.is_empty() {
        return;
    }
    let members = || parties.iter().flat_map(|party| &party.members);
    let mut her_records = HashSet::new();
    let mut other_people = HashSet::new();
    for member in members() {
        let Some(identifier) = member.identifier else { continue };
        if subjects.contains(&identifier) {
            her_records.insert(member.finding.record);
        } else if tells_apart(member.finding) {
            other_people.insert(identifier);
        }
    }
    // What else another person's record names goes with him.
    let is_his = |party: &&Party<'_>| {
        party.is_main && party.people == 1 && party.identifiers.iter().any(|one| other_people.contains(one))
    };
    let other_records: HashSet<u32> = parties.iter().filter(is_his).map(|party| party.record).collect();
    for member in members().filter(|member| is_new(member) && !other_records.contains(&member.finding.record))
    {
        let Some(ownership) = values.get_mut(&FindingKey::of(member.finding)) else { continue };
        // A value that is nobody's may have owners from an earlier result. Failing that, `Owners::or_looked_up` links it.
        let is_nobodys = *ownership == Ownership::default();
        let is_anothers = ownership.owners.iter().any(|owner| other_people.contains(owner));
        let is_linked = subjects.iter().any(|subject| ownership.link_to(*subject) != Link::None);
        // Beside her identifier, the keys show which values are hers.
        let is_set_apart = !is_linked && her_records.contains(&member.finding.record);
        if !(is_nobodys || is_anothers || is_set_apart) {
            add_doubtful(ownership, subjects);
        }
    }
}

pub(super) fn add_doubtful(ownership: &mut Ownership, subjects: &[PrincipalId]) {
    for subject in subjects {
        if ownership.link_to(*subject) == Link::None {
            ownership.add_eraser(*subject);
            ownership.is_unassigned = true;
        }
    }
}
