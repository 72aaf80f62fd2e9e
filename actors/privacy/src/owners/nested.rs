//! Links a value to the person in whose list its record stands, if that record names somebody else only in passing. Pure.

use std::collections::HashMap;

use super::{FindingKey, Ownership, Party, Shape, asked::add_doubtful};

pub(super) fn link(values: &mut HashMap<FindingKey, Ownership>, parties: &[Party<'_>]) {
    let findings = parties.iter().flat_map(|party| &party.members).map(|member| member.finding);
    let nested = Vec::from_iter(findings.filter_map(|finding| Some((finding, finding.outer_record?))));
    if nested.is_empty() {
        return;
    }
    let people = parties.iter().filter(|party| party.is_main && party.shape == Shape::Person);
    let identifiers: HashMap<_, _> = people.map(|party| (party.record, &party.identifiers)).collect();
    for (finding, record) in nested {
        if let Some(subjects) = identifiers.get(&record) {
            add_doubtful(values.entry(FindingKey::of(finding)).or_default(), subjects);
        }
    }
}
