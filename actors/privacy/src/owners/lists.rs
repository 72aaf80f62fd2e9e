//! Notices identifiers that are only listed together, as in "SMS sent to A and B". Pure.

use std::collections::{BTreeMap, BTreeSet};

use aesp_proto::PrincipalId;

use super::{Member, is_address};

/// Returns the identifiers whose type has several values; nothing if only addresses do. Without a person to whom they all belong, each may
/// be somebody else's.
pub(super) fn listed(members: &[Member<'_>]) -> BTreeSet<PrincipalId> {
    let mut by_type = BTreeMap::<&str, BTreeSet<PrincipalId>>::new();
    let mut has_list = false;
    for member in members {
        let Some(identifier) = member.identifier else { continue };
        let of_type = by_type.entry(member.finding.data_type.name.as_str()).or_default();
        of_type.insert(identifier);
        has_list |= of_type.len() > 1 && !is_address(member.finding);
    }
    if !has_list {
        return BTreeSet::new();
    }
    by_type.into_values().filter(|of_type| of_type.len() > 1).flatten().collect()
}

/// Returns whether the `listed` identifiers have one type.
pub(super) fn are_of_one_type(members: &[Member<'_>], listed: &BTreeSet<PrincipalId>) -> bool {
    let in_list = members.iter().filter(|member| member.identifier.is_some_and(|one| listed.contains(&one)));
    let types: BTreeSet<&str> = in_list.map(|member| member.finding.data_type.name.as_str()).collect();
    types.len() == 1
}
