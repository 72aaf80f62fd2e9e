//! Confirms with one search that a user's groups are those of the last login, as they nearly always are. Resolving them from scratch takes
//! one search per nesting level, plus one. Cached groups are never used without this confirmation.
//!
//! The user is level 0, and a group's level is that at which it was found. The search finds each group that has a member of some level and
//! is not itself of that level or a lower one. If the result is exactly the expected set, then
//! - no group is extra: each has a member of a lower level, and so a path down to the user. A cycle can't sustain itself;
//! - no group is missing: any other group with one of them, or the user, as a member would have been found.

use std::{collections::BTreeSet, sync::Arc};

use aesp_identity::GroupName;
use quick_cache::{Weighter, sync::Cache};

use crate::{
    Settings,
    encoder::{AND, Encoder, NOT, OR, PRESENT},
    entry::Entry,
};

/// What identifies a group in a filter; names are not unique.
pub(crate) const ID: &str = "entryUUID";
/// Stands for the user's id. It excludes nothing, but a server that can't search by ids then finds nothing (RFC 4511 §4.5.1.7).
const NO_ID: &str = "00000000-0000-0000-0000-000000000000";
/// Beyond these the filter is longer or deeper than servers like.
const MAX_GROUPS: usize = 100;
const MAX_LEVELS: usize = 4;
/// What is kept at each node for each directory: some 15,000 people in six groups.
const KEPT_BYTES: u64 = 32 << 20;

/// A group as a login finds it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Group {
    pub(crate) dn: String,
    pub(crate) name: GroupName,
    id: String,
}

impl Group {
    /// Returns nothing for one without a name, which does not count.
    pub(crate) fn read(settings: &Settings, entry: Entry) -> Option<Self> {
        let name = entry.text(settings.group_name_attribute())?.parse().ok()?;
        let id = entry.text(ID).unwrap_or_default().to_owned();
        Some(Self { dn: entry.dn, name, id })
    }
}

/// The groups that somebody was in, and how to ask whether that still holds.
pub(crate) struct Expected {
    pub(crate) filter: Box<[u8]>,
    /// Sorted.
    groups: Vec<Group>,
}

impl Expected {
    /// Takes groups level by level; returns nothing if one search would not do, or does anyway.
    pub(crate) fn new(settings: &Settings, user: &str, levels: Vec<Vec<Group>>) -> Option<Self> {
        let all = || levels.iter().flatten();
        let fits = levels.len() <= MAX_LEVELS && (1..=MAX_GROUPS).contains(&all().count());
        if !fits || all().any(|group| group.id.is_empty()) {
            return None;
        }
        let mut out = Encoder::new();
        out.within(AND, |out| {
            above(out, settings.member_attribute(), &[(user, NO_ID)], &levels);
            // Some servers take what they can't search by for false, and its negation for true: a cycle would hold itself up there.
            out.value(PRESENT, ID.as_bytes());
            out.filter(settings.group_filter())
        })?;
        let mut groups: Vec<Group> = levels.into_iter().flatten().collect();
        groups.sort_unstable();
        Some(Self { filter: out.finish().into_boxed_slice(), groups })
    }

    /// Returns the names of all that the filter has found, if it is what was expected.
    pub(crate) fn confirm(&self, mut found: Vec<Group>) -> Option<BTreeSet<GroupName>> {
        found.sort_unstable();
        (found == self.groups).then(|| found.into_iter().map(|group| group.name).collect())
    }
}

/// Writes `(&(|(member=DN)…HIGHER)(!(|(entryUUID=ID)…)))` for the names and ids of a level.
fn above(out: &mut Encoder, member: &str, level: &[(&str, &str)], higher: &[Vec<Group>]) {
    out.within(AND, |out| {
        out.within(OR, |out| {
            level.iter().for_each(|(dn, _)| out.equals(member, dn));
            if let Some((next, rest)) = higher.split_first() {
                let next: Vec<_> = next.iter().map(|group| (group.dn.as_str(), group.id.as_str())).collect();
                above(out, member, &next, rest);
            }
        });
        out.within(NOT, |out| out.within(OR, |out| level.iter().for_each(|(_, id)| out.equals(ID, id))));
    });
}

/// By the distinguished names of users.
pub(crate) type Expectations = Cache<String, Arc<Expected>, Weight>;

pub(crate) fn expectations() -> Expectations {
    Cache::with_weighter(15_000, KEPT_BYTES, Weight)
}

#[derive(Clone)]
pub(crate) struct Weight;

impl Weighter<String, Arc<Expected>> for Weight {
    fn weight(&self, _: &String, expected: &Arc<Expected>) -> u64 {
        // Names and ids are there twice, once in the filter.
        (2 * expected.filter.len() + size_of_val(expected.groups.as_slice())) as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_groups_that_can_be_searched_by_their_ids_are_confirmed() {
        let settings =
            "kind = 'ldap'\nservers = ['ldaps://x']\nbase = 'dc=x'\nbind = 'cn=x'\npassword = 'env:X'";
        let settings = Settings::parse(settings, "").unwrap();
        let group = Group { dn: "cn=g".into(), name: "g".parse().unwrap(), id: "7".into() };
        let expected = Expected::new(&settings, "uid=u", vec![vec![group]]).unwrap();
        let higher = "(&(|(member=cn=g))(!(|(entryUUID=7))))";
        let levels = format!("(&(|(member=uid=u){higher})(!(|(entryUUID={NO_ID}))))");
        let mut out = Encoder::new();
        out.filter(&format!("(&{levels}(entryUUID=*){})", settings.group_filter())).unwrap();
        assert_eq!(expected.filter.into_vec(), out.finish());
    }
}
