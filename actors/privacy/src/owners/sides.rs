//! Tells apart the people of one flat record, such as a transfer's sender and recipient, by their keys. Pure.

use aesp_detect::Qualifier;
use aesp_proto::PrincipalId;

use super::{Member, is_address};
use crate::people::{NameWords, is_name};

/// How many of a record's names and identifiers are compared, so that time stays linear.
const MAX_COMPARED: usize = 32;

/// Returns the members by person; nothing if they may all be one person's. Unless `is_main`, the keys already name third parties, so each
/// prefix is another one.
pub(super) fn split<'a>(members: &[Member<'a>], is_main: bool) -> Vec<Vec<Member<'a>>> {
    let Some(first) = members.first() else { return Vec::new() };
    if members.iter().all(|member| member.finding.qualifier == first.finding.qualifier) {
        return Vec::new();
    }
    let prefixes = prefixes_of_people(members);
    let mut sides = Vec::<Side<'a>>::new();
    for member in members {
        let key = match member.finding.qualifier {
            Qualifier::Prefix { word, .. } if is_main && !prefixes.contains(&word) => Qualifier::None,
            Qualifier::Prefix { word, .. } => Qualifier::Prefix { word, rest: 0 },
            other => other,
        };
        // Past the limit, each further value stands alone.
        match sides.iter_mut().take(MAX_COMPARED).find(|side| side.key == key) {
            Some(side) => side.members.push(*member),
            None => sides.push(Side { key, members: vec![*member] }),
        }
    }
    let mut merged = Vec::<Side<'a>>::new();
    for side in sides {
        match merged.iter_mut().take(MAX_COMPARED).find(|earlier| earlier.is_same_person(&side)) {
            Some(earlier) => earlier.members.extend(side.members),
            None => merged.push(side),
        }
    }
    if merged.iter().filter(|side| side.is_person()).count() < 2 {
        return Vec::new();
    }
    merged.into_iter().map(|side| side.members).collect()
}

/// The values under one role or prefix.
struct Side<'a> {
    key: Qualifier,
    members: Vec<Member<'a>>,
}

impl Side<'_> {
    /// A delivery address with a phone number is no sign of another person.
    fn is_person(&self) -> bool {
        self.members.iter().any(|member| {
            let identifies = member.identifier.is_some() && self.key != Qualifier::Shipping;
            identifies || is_address(member.finding) || has_name(member)
        })
    }

    fn name(&self) -> NameWords {
        let names = self.members.iter().take(MAX_COMPARED).filter(|member| has_name(member));
        NameWords::of(names.map(|member| member.finding.value.as_str()))
    }

    fn address(&self) -> Option<PrincipalId> {
        self.members.iter().take(MAX_COMPARED).find(|member| is_address(member.finding))?.identifier
    }

    fn is_same_person(&self, other: &Self) -> bool {
        let name = self.name();
        let other_name = other.name();
        if name.is_full() && other_name.is_full() {
            return name == other_name;
        }
        (self.address().is_some() && self.address() == other.address())
            || self.is_address_of(other)
            || other.is_address_of(self)
    }

    /// Returns whether it is an order's `email`, and the other its buyer's name.
    fn is_address_of(&self, other: &Self) -> bool {
        let is_nameless = !self.members.iter().take(MAX_COMPARED).any(has_name);
        self.key == Qualifier::None && is_nameless && other.key.is_of_buyer() && other.address().is_none()
    }
}

fn has_name(member: &Member<'_>) -> bool {
    is_name(&member.finding.data_type.name)
}

/// Returns the prefixes under which the record has another person's name, or another identifier for the same field.
fn prefixes_of_people(members: &[Member<'_>]) -> Vec<u32> {
    let telling = members.iter().filter(|member| member.identifier.is_some() || has_name(member));
    let telling: Vec<&Member<'_>> = telling.take(MAX_COMPARED).collect();
    let mut prefixes = Vec::new();
    for member in &telling {
        if let Qualifier::Prefix { word, .. } = member.finding.qualifier
            && telling.iter().any(|other| contradicts(member, other))
        {
            prefixes.push(word);
        }
    }
    prefixes
}

fn contradicts(member: &Member<'_>, other: &Member<'_>) -> bool {
    let own = member.finding;
    let theirs = other.finding;
    if own.data_type.name != theirs.data_type.name || own.qualifier == theirs.qualifier {
        return false;
    }
    if has_name(member) {
        return NameWords::of([own.value.as_str()]).differs_from(&NameWords::of([theirs.value.as_str()]));
    }
    let is_same_field = match (own.qualifier, theirs.qualifier) {
        (Qualifier::Prefix { rest, .. }, Qualifier::Prefix { rest: other_rest, .. }) => rest == other_rest,
        (_, Qualifier::Role(_)) => true,
        _ => false,
    };
    is_same_field && member.identifier != other.identifier
}
