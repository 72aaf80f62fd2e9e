use std::{collections::HashSet, hash::Hash, sync::Arc};

use cedar_policy::EntityUid;
use rpds::HashTrieMapSync;

use super::{Entries, Entry, Scope, scopes};
use crate::{
    entities::{Lineage, Parties},
    schema::ActionIndex,
};

/// The policies of one scope.
type Bucket = Vec<Arc<Entry>>;

/// Policies by their scopes.
#[derive(Clone, Debug, Default)]
pub(super) struct Buckets {
    /// By what they ask of the action, then of the principal, then of the resource.
    all: Level<ActionIndex, Level<EntityUid, Level<EntityUid, Bucket>>>,
    /// Those that read arguments, by the resource alone.
    readers: Level<EntityUid, Bucket>,
}

/// Policies by what one part of their scopes names.
#[derive(Clone, Debug)]
struct Level<K: Eq + Hash, V> {
    /// Of those that name nothing.
    any: Option<V>,
    /// A decision looks up dozens of names, so they have a keyed hash that is quicker than the standard one.
    named: HashTrieMapSync<K, V, ahash::RandomState>,
}

impl<K: Eq + Hash, V> Default for Level<K, V> {
    fn default() -> Self {
        Self { any: None, named: HashTrieMapSync::default() }
    }
}

impl<K: Eq + Hash + Clone, V: Clone + Default> Level<K, V> {
    /// Changes the value of a key, which is there only while `change` says that it holds something. Returns whether any does.
    fn change(&mut self, key: Option<K>, change: impl FnOnce(&mut V) -> bool) -> bool {
        let Some(key) = key else {
            if !change(self.any.get_or_insert_default()) {
                self.any = None;
            }
            return !self.is_empty();
        };
        if let Some(value) = self.named.get_mut(&key) {
            if !change(value) {
                self.named.remove_mut(&key);
            }
        } else {
            let mut value = V::default();
            if change(&mut value) {
                self.named.insert_mut(key, value);
            }
        }
        !self.is_empty()
    }

    fn is_empty(&self) -> bool {
        self.any.is_none() && self.named.is_empty()
    }

    /// Returns the values for those that name one of the keys, or nothing.
    fn find<'k>(&self, keys: impl IntoIterator<Item = &'k K>) -> impl Iterator<Item = &V>
    where
        K: 'k,
    {
        let keys = keys.into_iter().take_while(|_| !self.named.is_empty());
        self.any.iter().chain(keys.filter_map(|key| self.named.get(key)))
    }
}

impl Buckets {
    /// Changes every place of these scopes.
    fn each(&mut self, scopes: impl IntoIterator<Item = Scope>, then: impl Fn(&mut Bucket)) {
        let then = |place: &mut Bucket| {
            then(place);
            !place.is_empty()
        };
        for (action, principal, resource) in scopes {
            self.all.change(action, |by_principal| {
                by_principal.change(principal, |by_resource| by_resource.change(resource, then))
            });
        }
    }

    pub(super) fn add(&mut self, entry: &Arc<Entry>) {
        self.each(scopes(&entry.policy), |place| place.push(Arc::clone(entry)));
        if entry.reads.is_some() {
            self.readers.change(entry.scope_resource(), |place| {
                place.push(Arc::clone(entry));
                true
            });
        }
    }

    pub(super) fn remove(&mut self, source: &str, entries: &Entries) {
        let own: HashSet<_> = entries.iter().flat_map(|entry| scopes(&entry.policy)).collect();
        self.each(own, |place| place.retain(|other| *other.source != *source));
        for entry in entries.iter().filter(|entry| entry.reads.is_some()) {
            self.readers.change(entry.scope_resource(), |place| {
                place.retain(|other| *other.source != *source);
                !place.is_empty()
            });
        }
    }

    pub(super) fn readers(&self, tool: &Lineage) -> Vec<&Entry> {
        self.readers.find(tool.iter()).flatten().map(Arc::as_ref).collect()
    }

    /// Adds the policies within whose scopes a request may be.
    pub(super) fn find<'a>(&'a self, action: ActionIndex, parties: &Parties, found: &mut Vec<&'a Entry>) {
        for by_principal in self.all.find([&action]) {
            for by_resource in by_principal.find(parties.principal.iter()) {
                found.extend(by_resource.find(parties.resource.iter()).flatten().map(Arc::as_ref));
            }
        }
    }
}
