use std::{
    collections::{BTreeSet, HashMap, HashSet},
    sync::Arc,
};

use aesp_identity::{GroupName, Person, PrincipalName, SourceName};
use aesp_proto::Timestamp;

use crate::{
    key::{Key, Keys},
    record::{Group, Record, User},
};

/// A copy of what a directory has reported: who is there, and who belongs to what. Pure.
#[derive(Debug, Default)]
pub(crate) struct Mirror {
    users: HashMap<Arc<str>, User>,
    groups: HashMap<Arc<str>, Group>,
    /// The groups that have it as a member.
    holders: HashMap<Key, Vec<Arc<str>>>,
    /// The group that is meant by a key.
    named: HashMap<Key, Arc<str>>,
    /// The users whose entries have changed since it was last asked, and the members whose groups have.
    changed: HashSet<String>,
    regrouped: HashSet<Key>,
}

/// One of the two sorts of entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sort {
    Users,
    Groups,
}

impl Mirror {
    /// Takes an entry as it is now; returns whether it was another before.
    pub(crate) fn put(&mut self, id: &str, record: &Record) -> bool {
        let same = match record {
            Record::User(user) => self.users.get(id) == Some(user),
            Record::Group(group) => self.groups.get(id) == Some(group),
        };
        if same {
            return false;
        }
        if let Record::Group(group) = record
            && let Some((id, known)) = self.groups.get_key_value(id)
            && (&known.name, &known.keys) == (&group.name, &group.keys)
        {
            // Who stays a member is not touched: there may be a hundred thousand.
            let id = Arc::clone(id);
            let before = known.members.clone();
            self.change_members(&id, &before, &group.members);
            self.groups.insert(id, group.clone());
            return true;
        }
        self.remove(id);
        let id: Arc<str> = id.into();
        match record {
            Record::User(user) => {
                self.changed.insert(id.to_string());
                self.users.insert(id, user.clone());
            }
            Record::Group(group) => {
                self.change_members(&id, &Keys::default(), &group.members);
                for key in group.keys.iter() {
                    self.regrouped.insert(*key);
                    self.named.insert(*key, Arc::clone(&id));
                }
                self.groups.insert(id, group.clone());
            }
        }
        true
    }

    fn change_members(&mut self, id: &Arc<str>, before: &Keys, after: &Keys) {
        for left in before.without(after) {
            self.regrouped.insert(*left);
            if let Some(held) = self.holders.get_mut(left) {
                held.retain(|holder| holder != id);
                if held.is_empty() {
                    self.holders.remove(left);
                }
            }
        }
        for joined in after.without(before) {
            self.regrouped.insert(*joined);
            self.holders.entry(*joined).or_default().push(Arc::clone(id));
        }
    }

    /// Returns the users of whom [`person`](Self::person) may say something else than when this was last asked.
    pub(crate) fn take_touched(&mut self) -> HashSet<String> {
        let mut touched = std::mem::take(&mut self.changed);
        let mut keys = std::mem::take(&mut self.regrouped);
        if keys.is_empty() {
            return touched;
        }
        // What a group joins or leaves, everybody below it does.
        let mut open: Vec<Key> = keys.iter().copied().collect();
        while let Some(key) = open.pop() {
            let Some(group) = self.named.get(&key).and_then(|id| self.groups.get(id)) else { continue };
            open.extend(group.keys.iter().chain(group.members.iter()).filter(|key| keys.insert(**key)));
        }
        for (id, user) in &self.users {
            if keys.contains(&user.key()) || user.primary().is_some_and(|key| keys.contains(&key)) {
                touched.insert(id.to_string());
            }
        }
        touched
    }

    /// Returns the users who have one of these names, and have it alone.
    pub(crate) fn called(&self, names: &HashSet<&PrincipalName>) -> Vec<&str> {
        let mut found: HashMap<&PrincipalName, Option<&str>> = HashMap::new();
        for (id, user) in self.users.iter().filter(|(_, user)| names.contains(user.name())) {
            found.entry(user.name()).and_modify(|one| *one = None).or_insert(Some(&**id));
        }
        found.into_values().flatten().collect()
    }

    /// Returns when somebody's account ends by itself.
    pub(crate) fn end_of(&self, id: &str) -> Option<Timestamp> {
        self.users.get(id)?.end()
    }

    /// Returns whether an entry is known by another name to the groups that have it.
    pub(crate) fn has_moved(&self, id: &str, record: &Record) -> bool {
        match record {
            Record::User(user) => self.users.get(id).is_some_and(|known| known.key() != user.key()),
            Record::Group(group) => self.groups.get(id).is_some_and(|known| known.keys != group.keys),
        }
    }

    /// Forgets an entry; returns whether it was there.
    pub(crate) fn remove(&mut self, id: &str) -> bool {
        if self.users.remove(id).is_some() {
            self.changed.insert(id.to_owned());
            return true;
        }
        let Some((known, group)) = self.groups.remove_entry(id) else { return false };
        self.change_members(&known, &group.members, &Keys::default());
        for key in group.keys.iter() {
            self.regrouped.insert(*key);
            // Another may have taken the name meanwhile.
            if self.named.get(key).is_some_and(|named| **named == *id) {
                self.named.remove(key);
            }
        }
        true
    }

    /// Returns the entries of a sort that are not among these.
    pub(crate) fn beyond(&self, sort: Sort, ids: &HashSet<String>) -> Vec<String> {
        let known: Box<dyn Iterator<Item = &Arc<str>>> = match sort {
            Sort::Users => Box::new(self.users.keys()),
            Sort::Groups => Box::new(self.groups.keys()),
        };
        known.filter(|id| !ids.contains(&***id)).map(|id| id.to_string()).collect()
    }

    /// Returns how many users and groups there are.
    pub(crate) fn counts(&self) -> (usize, usize) {
        (self.users.len(), self.groups.len())
    }

    /// Returns somebody with its groups, those within groups too if they are `nested`; nothing if there is nobody.
    pub(crate) fn person(
        &self,
        source: &SourceName,
        id: &str,
        nested: bool,
        now: Timestamp,
    ) -> Option<Person> {
        let user = self.users.get(id)?;
        Some(user.person(source, id, self.groups_of(user, nested), now))
    }

    /// Each group is looked at once, so that cycles end.
    fn groups_of(&self, user: &User, nested: bool) -> BTreeSet<GroupName> {
        let holders = |key: &Key| self.holders.get(key).into_iter().flatten();
        let primary = user.primary().and_then(|key| self.named.get(&key));
        let mut open: Vec<&Arc<str>> = holders(&user.key()).chain(primary).collect();
        let mut seen = HashSet::new();
        let mut names = BTreeSet::new();
        while let Some(id) = open.pop() {
            let Some(group) = self.groups.get(id) else { continue };
            if !seen.insert(id) {
                continue;
            }
            names.insert(group.name.clone());
            if nested {
                open.extend(group.keys.iter().flat_map(holders));
            }
        }
        names
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::{Settings, entry::Entry, settings::tests::LDAP};

    const NOW: Timestamp = Timestamp(1_800_000_000_000);

    fn settings() -> Settings {
        Settings::parse(LDAP, "").unwrap()
    }

    fn user(name: &str) -> (String, Record) {
        let dn = format!("uid={name},dc=x");
        let id = format!("id-{name}");
        let entry = Entry::of(&dn, &[("entryUUID", &[id.as_bytes()]), ("uid", &[name.as_bytes()])]);
        let (id, user) = settings().user(&entry).unwrap();
        (id, Record::User(user))
    }

    fn group(name: &str, members: &[String]) -> (String, Record) {
        let dn = format!("cn={name},dc=x");
        let id = format!("id-{name}");
        let members: Vec<&[u8]> = members.iter().map(|member| member.as_bytes()).collect();
        let entry = Entry::of(
            &dn,
            &[("entryUUID", &[id.as_bytes()]), ("cn", &[name.as_bytes()]), ("member", &members)],
        );
        let (id, group) = settings().group(&entry).unwrap();
        (id, Record::Group(group))
    }

    fn groups(mirror: &Mirror, name: &str, nested: bool) -> Vec<String> {
        let source = "corp".parse().unwrap();
        let person = mirror.person(&source, &format!("id-{name}"), nested, NOW);
        person.into_iter().flat_map(|person| person.groups).map(String::from).collect()
    }

    #[test]
    fn groups_within_groups_count_and_cycles_end() {
        let mut mirror = Mirror::default();
        let all = [
            user("alice"),
            group("a", &["uid=alice,dc=x".into(), "cn=c,dc=x".into()]),
            group("b", &["cn=a,dc=x".into()]),
            group("c", &["cn=b,dc=x".into()]),
        ];
        for (id, record) in &all {
            assert!(mirror.put(id, record));
            assert!(!mirror.put(id, record), "nothing is new about it");
        }
        assert_eq!(groups(&mirror, "alice", true), ["a", "b", "c"]);
        assert_eq!(groups(&mirror, "alice", false), ["a"]);
        let (id, without) = group("a", &["cn=c,dc=x".into()]);
        assert!(mirror.put(&id, &without));
        assert!(groups(&mirror, "alice", true).is_empty());
        assert!(mirror.remove("id-alice") && !mirror.remove("id-alice"));
        assert!(mirror.person(&"corp".parse().unwrap(), "id-alice", true, NOW).is_none());
    }

    #[test]
    fn who_stays_in_a_group_is_not_touched_by_who_leaves_it() {
        let mut mirror = Mirror::default();
        let members = ["uid=alice,dc=x".to_owned(), "uid=bob,dc=x".to_owned()];
        for (id, record) in [user("alice"), user("bob"), group("all", &members)] {
            mirror.put(&id, &record);
        }
        assert_eq!(mirror.take_touched().len(), 2);
        let (id, record) = group("all", &members[..1]);
        mirror.put(&id, &record);
        assert_eq!(mirror.take_touched(), ["id-bob".to_owned()].into());
        assert!(mirror.take_touched().is_empty());
    }

    /// The memberships of five users and five groups, one byte a change: which entry, and whom it has.
    fn apply(changes: &[(u8, u8, bool)]) -> (Mirror, HashMap<u8, u8>) {
        let mut mirror = Mirror::default();
        let mut model = HashMap::new();
        for name in 0..5 {
            let (id, record) = user(&format!("u{name}"));
            mirror.put(&id, &record);
        }
        for (which, members, there) in changes {
            let which = which % 5;
            mirror.take_touched();
            let before: Vec<_> = (0..4).map(|user| groups(&mirror, &format!("u{user}"), true)).collect();
            if *there {
                let named = (0..8).filter(|bit| members & (1 << bit) != 0);
                let named = named.map(|bit| {
                    if bit < 4 { format!("uid=u{bit},dc=x") } else { format!("cn=g{},dc=x", bit - 4) }
                });
                let (id, record) = group(&format!("g{which}"), &named.collect::<Vec<_>>());
                mirror.put(&id, &record);
                model.insert(which, *members);
            } else {
                mirror.remove(&format!("id-g{which}"));
                model.remove(&which);
            }
            let touched = mirror.take_touched();
            for (user, before) in before.iter().enumerate() {
                let same = *before == groups(&mirror, &format!("u{user}"), true);
                assert!(same || touched.contains(&format!("id-u{user}")), "nobody would look at u{user}");
            }
        }
        (mirror, model)
    }

    proptest! {
        #[test]
        fn whatever_changes_it_says_what_the_entries_say(changes in prop::collection::vec((0_u8..5, any::<u8>(), prop::bool::weighted(0.8)), 0..40)) {
            let (mirror, model) = apply(&changes);
            for user in 0..4 {
                // By going through all groups until nothing is added.
                let mut reached: BTreeSet<u8> = BTreeSet::new();
                loop {
                    let has = |members: u8| members & (1 << user) != 0 || reached.iter().any(|group| *group < 4 && members & (1 << (group + 4)) != 0);
                    let more: BTreeSet<u8> = model.iter().filter(|(_, members)| has(**members)).map(|(group, _)| *group).collect();
                    if more == reached { break; }
                    reached = more;
                }
                let expected: Vec<String> = reached.iter().map(|group| format!("g{group}")).collect();
                prop_assert_eq!(groups(&mirror, &format!("u{user}"), true), expected);
            }
            // Nothing stays behind of what is gone.
            let held: usize = model.values().map(|members| members.count_ones() as usize).sum();
            prop_assert_eq!(mirror.holders.values().map(Vec::len).sum::<usize>(), held);
        }
    }
}
