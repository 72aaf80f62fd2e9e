use std::{collections::BTreeSet, sync::Arc};

use aesp_proto::TenantId;
use aesp_storage::{Blind, Changes, Mark, Transaction};
use rpds::{HashTrieMapSync, RedBlackTreeMapSync};

use crate::{Server, names_in};

/// A tenant's servers. Immutable and cheap to clone; the next snapshot shares with it what has not changed.
#[derive(Clone, Debug, Default)]
pub struct Servers {
    by_name: RedBlackTreeMapSync<String, Arc<Server>>,
    /// A deleted row leaves only its key.
    by_key: HashTrieMapSync<Blind, Arc<Server>>,
    /// The names of the servers that have each prefix.
    by_prefix: HashTrieMapSync<String, BTreeSet<String>>,
    mark: Option<Mark>,
}

/// The rows that lead from one snapshot of [`Servers`] to the next.
#[derive(Debug)]
pub struct Update {
    rows: Vec<(Blind, Option<Server>)>,
    is_everything: bool,
    mark: Mark,
}

impl Update {
    /// Reads the servers among the changes.
    ///
    /// # Errors
    /// Those of the store.
    pub async fn read(tx: &Transaction, changes: &Changes) -> Result<Self, aesp_storage::Error> {
        let rows = tx.changed::<Server>(changes).await?;
        Ok(Self { rows, is_everything: changes.is_everything(), mark: changes.mark() })
    }
}

impl Servers {
    /// Returns the server of this name.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&Arc<Server>> {
        self.by_name.get(name)
    }

    /// Returns all servers, by name.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<Server>> {
        self.by_name.values()
    }

    /// Returns the server that a contract with these tags belongs to.
    #[must_use]
    pub fn of_tags(&self, tags: &[String]) -> Option<&Arc<Server>> {
        names_in(tags).find_map(|name| self.get(name))
    }

    /// Returns how many servers there are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.by_name.size()
    }

    /// Returns whether there is no server.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.by_name.is_empty()
    }

    /// Returns the names of the servers that have this prefix.
    pub fn with_prefix(&self, prefix: &str) -> impl Iterator<Item = &String> {
        self.by_prefix.get(prefix).into_iter().flatten()
    }

    /// Returns the snapshot with an update that was read for it.
    #[must_use]
    pub fn updated(&self, update: Update) -> Self {
        let mut next = if update.is_everything { Self::default() } else { self.clone() };
        for (key, row) in update.rows {
            next.remove(key);
            if let Some(server) = row {
                next.insert(key, Arc::new(server));
            }
        }
        next.mark = Some(update.mark);
        next
    }

    /// Returns the servers as a transaction sees them. It reads only what has changed since this snapshot.
    pub(crate) async fn current(
        &self,
        tx: &Transaction,
        tenant: TenantId,
    ) -> Result<Self, aesp_storage::Error> {
        let changes = tx.changes_since(tenant, self.mark).await?;
        Ok(self.updated(Update::read(tx, &changes).await?))
    }

    fn insert(&mut self, key: Blind, server: Arc<Server>) {
        let prefix = server.prefix();
        let mut names = self.by_prefix.get(&prefix).cloned().unwrap_or_default();
        names.insert(server.name.clone());
        self.by_prefix.insert_mut(prefix, names);
        self.by_name.insert_mut(server.name.clone(), Arc::clone(&server));
        self.by_key.insert_mut(key, server);
    }

    fn remove(&mut self, key: Blind) {
        let Some(server) = self.by_key.get(&key).cloned() else { return };
        self.by_key.remove_mut(&key);
        self.by_name.remove_mut(&server.name);
        let prefix = server.prefix();
        let mut names = self.by_prefix.get(&prefix).cloned().unwrap_or_default();
        names.remove(&server.name);
        if names.is_empty() {
            self.by_prefix.remove_mut(&prefix);
        } else {
            self.by_prefix.insert_mut(prefix, names);
        }
    }
}
