//! Links the values of a document about one person to her, however its sections divide them into records. Pure.

use std::collections::{HashMap, HashSet};

use aesp_detect::{REMEMBERED, TOKEN};

use super::{FindingKey, MAX_OF_ONE, Member, Owners, Party, Shape, is_address, is_mention, is_of_function};

/// Makes a document's only subject a doubtful owner of the values in its other records.
pub(super) fn link(owners: &mut Owners, raw: &[u8], parties: &[Party<'_>]) {
    let Some(anchor) = only_identifier(raw, parties) else { return };
    let Some(subject) = anchor.identifier else { return };
    let (hers, others): (Vec<_>, Vec<_>) =
        parties.iter().filter(|party| party.is_main).partition(|party| party.identifiers.contains(&subject));
    if others.is_empty() || !is_one_person(parties) {
        return;
    }
    let mut known = HashMap::<&str, HashSet<&str>>::new();
    for member in hers.iter().flat_map(|party| &party.members) {
        let data_type = member.finding.data_type.name.as_str();
        if member.identifier.is_some() || data_type == "PERSON" {
            known.entry(data_type).or_default().insert(member.finding.value.as_str());
        }
    }
    // Another name or number where she has one shows another row of a table.
    let differs = |member: &Member<'_>| {
        let own = known.get(member.finding.data_type.name.as_str());
        own.is_some_and(|own| !own.contains(member.finding.value.as_str()))
    };
    for party in others.into_iter().filter(|party| !party.members.iter().any(differs)) {
        for member in party.members.iter().filter(|member| is_new(member)) {
            owners.values.entry(FindingKey::of(member.finding)).or_default().add_owner(subject);
            owners.guessed.insert(FindingKey::of(member.finding));
        }
    }
}

/// Returns the only mail address beside those of functions or, without any address, the only identifier. It has to be the value of a field.
fn only_identifier<'a>(raw: &[u8], parties: &[Party<'a>]) -> Option<Member<'a>> {
    if parties.len() < 2 {
        return None;
    }
    let members = parties.iter().filter(|party| party.is_main).flat_map(|party| &party.members);
    let identifiers = members.filter(|member| member.identifier.is_some());
    let has_address = identifiers.clone().any(|member| is_address(member.finding));
    let is_personal = |member: &&Member<'_>| is_address(member.finding) && !is_of_function(member.finding);
    let mut candidates = identifiers.filter(|member| !has_address || is_personal(member));
    let first = candidates.clone().next()?;
    if candidates.clone().any(|member| member.identifier != first.identifier) {
        return None;
    }
    candidates.find(|member| !is_mention(raw, member.finding)).copied()
}

/// Returns whether all records together could be one person's.
fn is_one_person(parties: &[Party<'_>]) -> bool {
    let main = parties.iter().filter(|party| party.is_main);
    let members: Vec<_> = main.flat_map(|party| party.members.iter().copied()).collect();
    if super::count_names(&members) > 1 || super::conflicts::has_conflict(&members) {
        return false;
    }
    let whole = Party::undivided(0, true, members);
    whole.shape == Shape::Person && whole.identifiers.len() <= MAX_OF_ONE
}

/// A token or a hidden value has its owners from an earlier result.
pub(super) fn is_new(member: &Member<'_>) -> bool {
    member.finding.rule != REMEMBERED && member.finding.data_type.name != TOKEN
}
