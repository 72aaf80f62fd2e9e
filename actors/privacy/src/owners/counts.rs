//! Says how many people a document is about. Pure.

use std::collections::HashSet;

use aesp_proto::PrincipalId;

use super::{Party, Shape, count_names, names_of};
use crate::LookUp;

/// Returns how many people with an identifier the records are about at least. An MCP result often has each record twice.
pub(super) fn count_people(parties: &[Party<'_>]) -> usize {
    let mut counted = HashSet::new();
    let mut people = 0;
    for party in parties.iter().filter(|party| party.is_main && party.people > 0) {
        if party.people > 1 || counted.insert(party.identifiers.first()) {
            people += party.people;
        }
    }
    people
}

/// Returns whether the records show at most one person, who can be the one that was looked up.
pub(super) fn is_answer_to(look_up: &LookUp, parties: &[Party<'_>]) -> bool {
    if look_up.subjects.is_empty() || look_up.is_streamed {
        return false;
    }
    let is_known = |identifier: &PrincipalId| look_up.subjects.contains(identifier);
    let mut names = HashSet::new();
    let mut new_identifiers = HashSet::<PrincipalId>::new();
    for party in parties.iter().filter(|party| party.is_main) {
        let is_somebody_else = party.members.iter().any(|member| {
            look_up.types.contains(&member.finding.data_type.name)
                && member.identifier.is_some_and(|identifier| !is_known(&identifier))
        });
        let is_one = party.shape == Shape::Person && party.sides.is_empty();
        if is_somebody_else || !is_one || count_names(&party.members) > 1 {
            return false;
        }
        let own_names = names_of(&party.members);
        if !own_names.is_empty() {
            names.insert(own_names);
        }
        if !party.identifiers.iter().any(is_known) {
            new_identifiers.extend(party.identifiers.first().copied());
        }
    }
    names.len() <= 1 && new_identifiers.len() <= 1
}
