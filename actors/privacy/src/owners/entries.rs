//! Links an entry that has a person's name but not her address, such as her own among a booking's passengers, to her. Pure.

use std::collections::HashMap;

use super::{
    FindingKey, Ownership, Party, Shape, asked::add_doubtful, conflicts::has_conflict, count_names,
    is_address, names_of, sole::is_new,
};
use crate::people::NameWords;

/// The most values of a record that is compared with others, so that time stays linear.
const MAX_COMPARED: usize = 64;

/// Makes the values of each record without an address doubtfully those of the only person with an address and its full name.
pub(super) fn link(values: &mut HashMap<FindingKey, Ownership>, parties: &[Party<'_>]) {
    let people = parties.iter().filter(|party| is_one_person(party));
    let (with_address, entries): (Vec<_>, Vec<_>) =
        people.partition(|party| party.members.iter().any(|member| is_address(member.finding)));
    if entries.is_empty() {
        return;
    }
    let by_name = by_name(&with_address);
    for entry in entries {
        let Some(Some(person)) = by_name.get(&name_of(entry)) else { continue };
        if is_namesake(entry, person) {
            continue;
        }
        for member in entry.members.iter().filter(|member| is_new(member)) {
            add_doubtful(values.entry(FindingKey::of(member.finding)).or_default(), &person.identifiers[..1]);
        }
    }
}

fn is_one_person(party: &Party<'_>) -> bool {
    party.is_main
        && party.shape == Shape::Person
        && party.sides.is_empty()
        && party.members.len() <= MAX_COMPARED
        && count_names(&party.members) == 1
}

fn name_of(party: &Party<'_>) -> NameWords {
    NameWords::of(names_of(&party.members))
}

/// Returns the person for each full name; nobody if several have it.
fn by_name<'p, 'a>(people: &[&'p Party<'a>]) -> HashMap<NameWords, Option<&'p Party<'a>>> {
    let mut by_name = HashMap::new();
    for person in people.iter().copied().filter(|person| !person.identifiers.is_empty()) {
        let name = name_of(person);
        if !name.is_full() {
            continue;
        }
        let known = by_name.entry(name).or_insert(Some(person));
        if known.is_some_and(|known: &Party<'_>| known.identifiers[0] != person.identifiers[0]) {
            *known = None;
        }
    }
    by_name
}

/// Returns whether the entry has another date of birth or national number than the person.
fn is_namesake(entry: &Party<'_>, person: &Party<'_>) -> bool {
    has_conflict(&[entry.members.as_slice(), person.members.as_slice()].concat())
}
