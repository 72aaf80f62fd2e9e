//! Updates a snapshot incrementally, at a cost proportional to the changed rows.

use std::{cmp::Reverse, collections::BTreeSet, sync::Arc};

use aesp_proto::TenantId;
use aesp_storage::{Changes, Error as StoreError, Mark, Store, Transaction};
use futures::future::try_join;
use tracing::warn;

use super::{Claim, Name, Served, Snapshot, Versions};
use crate::{
    Compiled, Compiler, Error, Role, Status,
    pages::{PAGE_ROWS, Pages, get_each},
    rows::{Counts, DefaultVersion, StoredContract},
    uris::Uris,
};

/// The few rows that lead from a [`Snapshot`] to the catalogue of one transaction.
#[derive(Debug)]
pub struct Update {
    owners: Vec<Rows>,
    revisions: u64,
}

/// Rows of one owner.
///
/// INVARIANT: contracts are never deleted, and a default only with the retirement of its version, after which it finds nothing. So
/// deletions need not be followed.
#[derive(Debug)]
struct Rows {
    owner: TenantId,
    mark: Mark,
    contracts: Vec<StoredContract>,
    defaults: Vec<DefaultVersion>,
}

impl Update {
    /// Reads what has changed since `last`. Returns nothing if that is too much for this transaction: [`Snapshot::caught_up`] reads it.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn read(tx: &Transaction, last: &Snapshot) -> Result<Option<Self>, Error> {
        let mut owners = Vec::new();
        let mut revisions = 0;
        for changes in last.changes(tx).await? {
            let contracts = changes.keys::<StoredContract>()?;
            let defaults = changes.keys::<DefaultVersion>()?;
            let Some(contracts) = contracts else { return Ok(None) };
            let Some(defaults) = defaults else { return Ok(None) };
            if contracts.len() > PAGE_ROWS {
                return Ok(None);
            }
            let owner = changes.tenant();
            let (contracts, defaults) =
                try_join(get_each(tx, owner, &contracts), get_each(tx, owner, &defaults)).await?;
            owners.push(Rows { owner, mark: changes.mark(), contracts, defaults });
        }
        for owner in [last.tenant, TenantId::PLATFORM] {
            revisions += Counts::read(tx, owner).await?.revisions;
        }
        Ok(Some(Self { owners, revisions }))
    }
}

impl Snapshot {
    /// Returns the snapshot with an update that was read for it. Compiles; a contract whose schemas this build does not accept is left out.
    #[must_use]
    pub fn updated(&self, update: Update, compiler: &Compiler) -> Self {
        let mut next = Self { revisions: update.revisions, ..self.clone() };
        for Rows { owner, mark, contracts, defaults } in update.owners {
            next.take_contracts(owner, &contracts, self, compiler);
            next.take_defaults(owner, defaults);
            next.marks.insert(owner, mark);
        }
        next
    }

    /// Reads any number of changes, in several transactions. The result is of no single moment: decide by it only after an [`Update`].
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn caught_up(&self, store: &Store, compiler: &Arc<Compiler>) -> Result<Self, Error> {
        let mut next = self.clone();
        let mut changes = store.run_borrowing(|tx| Box::pin(self.changes(tx))).await?;
        if changes.iter().any(Changes::is_everything) {
            next = Self::empty(self.tenant);
            changes = store.run_borrowing(|tx| Box::pin(next.changes(tx))).await?;
        }
        for changes in changes {
            let owner = changes.tenant();
            let mut pages = Pages::<StoredContract>::new(store, &changes)?;
            while let Some(rows) = pages.next().await? {
                let known = self.clone();
                let compiler = Arc::clone(compiler);
                // Off the threads that renew the lease and serve calls.
                let compiled = tokio::task::spawn_blocking(move || {
                    next.take_contracts(owner, &rows, &known, &compiler);
                    next
                });
                next = compiled.await.map_err(|error| StoreError::Unavailable(error.to_string().into()))?;
            }
            let mut pages = Pages::<DefaultVersion>::new(store, &changes)?;
            while let Some(rows) = pages.next().await? {
                next.take_defaults(owner, rows);
                tokio::task::yield_now().await;
            }
            next.marks.insert(owner, changes.mark());
        }
        Ok(next)
    }

    /// Finds out which rows have changed, of the platform and of the tenant.
    async fn changes(&self, tx: &Transaction) -> Result<Vec<Changes>, Error> {
        let mut changes = Vec::new();
        for owner in BTreeSet::from([TenantId::PLATFORM, self.tenant]) {
            changes.push(tx.changes_since(owner, self.marks.get(&owner).copied()).await?);
        }
        Ok(changes)
    }

    /// Takes in versions as they are now. What `known` has compiled already is not compiled again.
    pub(super) fn take_contracts(
        &mut self,
        owner: TenantId,
        rows: &[StoredContract],
        known: &Self,
        compiler: &Compiler,
    ) {
        for row in rows {
            let name = row.name();
            let version = row.content.version.to_string();
            let visible = owner == self.tenant || row.content.offered_to.contains(&self.tenant);
            if !visible || row.status == Status::Draft {
                continue;
            }
            let compile = || {
                let same =
                    known.find(name, Some(&version)).filter(|one| one.contract().digest() == row.digest);
                let compiled = same.cloned().map_or_else(|| compiler.stored(row), Ok);
                compiled
                    .inspect_err(|error| warn!(%owner, name, version, %error, "active contract is unusable"))
                    .ok()
            };
            let compiled = if row.status == Status::Active { compile() } else { None };
            self.change(owner, name, |versions| {
                match compiled {
                    Some(compiled) => {
                        let served = Served {
                            compiled,
                            share: row.share,
                            deprecation: row.deprecated.clone(),
                            yields_uri: row.yields_uri,
                            has_servers_hints: crate::Proposal::is_shown_by(row),
                        };
                        versions.active.insert(version, served)
                    }
                    None => versions.active.remove(&version),
                };
                let shared = versions
                    .active
                    .values()
                    .filter_map(|one| Some((one.compiled.contract().version(), one.share?)));
                versions.introduced = shared.max().map(|(version, share)| (version.to_string(), share));
            });
        }
    }

    /// Takes in defaults, after the versions that they name.
    fn take_defaults(&mut self, owner: TenantId, rows: Vec<DefaultVersion>) {
        for DefaultVersion { name, version } in rows {
            self.change(owner, &name, |versions| versions.default = Some(version.to_string()));
        }
    }

    /// Changes what an owner has in service under a name, and the indexes with it.
    pub(super) fn change(&mut self, owner: TenantId, name: &str, change: impl FnOnce(&mut Versions)) {
        let before = self.names.get(name).cloned();
        let mut after = before.clone().unwrap_or_default();
        change(if owner == self.tenant { &mut after.own } else { &mut after.offered });
        let is_empty = after.versions().active.is_empty();
        if before.is_none() && is_empty {
            return;
        }
        self.history.note(name);
        if let Some(before) = before {
            self.unindex(name, &before);
        }
        if is_empty {
            self.names.remove_mut(name);
        } else {
            self.index(name, &after);
            self.names.insert_mut(name.to_owned(), after);
        }
    }

    fn index(&mut self, name: &str, served: &Name) {
        if let Some(default) = served.versions().served(None) {
            self.index_default(default);
        }
        for completer in served.versions().completers() {
            let count = self.completers.get(completer).map_or(1, |count| count + 1);
            self.completers.insert_mut(completer.to_owned(), count);
            self.history.note(completer);
        }
        for (version, one) in &served.own.active {
            if let Some(at) = one.retires_at() {
                self.retirements.insert_mut((at, name.to_owned(), version.clone()));
            }
        }
    }

    fn unindex(&mut self, name: &str, served: &Name) {
        if let Some(default) = served.versions().served(None) {
            self.unindex_default(default);
        }
        for completer in served.versions().completers() {
            match self.completers.get(completer).copied() {
                Some(count @ 2..) => self.completers.insert_mut(completer.to_owned(), count - 1),
                _ => {
                    self.completers.remove_mut(completer);
                }
            }
            self.history.note(completer);
        }
        for (version, one) in &served.own.active {
            if let Some(at) = one.retires_at() {
                self.retirements.remove_mut(&(at, name.to_owned(), version.clone()));
            }
        }
    }

    fn index_default(&mut self, default: &Served) {
        let compiled = &default.compiled;
        let name = compiled.contract().name();
        self.change_uri(compiled, |claims| claims.insert(default.claim()));
        if let Some(uris @ Uris::Template { .. }) = compiled.uris() {
            self.templates.insert_mut((Reverse(uris.literal()), default.claim()), Arc::clone(compiled));
        }
        if let Some(server) = compiled.server() {
            self.by_server.insert_mut((server.clone(), compiled.role(), name.to_owned()));
        }
        if compiled.role() != Role::Entry {
            self.by_role.insert_mut((compiled.role(), name.to_owned()));
        }
    }

    fn unindex_default(&mut self, default: &Served) {
        let compiled = &default.compiled;
        let name = compiled.contract().name();
        self.change_uri(compiled, |claims| claims.remove(&default.claim()));
        if let Some(uris @ Uris::Template { .. }) = compiled.uris() {
            self.templates.remove_mut(&(Reverse(uris.literal()), default.claim()));
        }
        if let Some(server) = compiled.server() {
            self.by_server.remove_mut(&(server.clone(), compiled.role(), name.to_owned()));
        }
        if compiled.role() != Role::Entry {
            self.by_role.remove_mut(&(compiled.role(), name.to_owned()));
        }
    }

    fn change_uri(&mut self, resource: &Compiled, change: impl FnOnce(&mut BTreeSet<Claim>) -> bool) {
        let uri = resource.contract().traits().map(|traits| traits.uri.as_str());
        let Some(uri) = uri.filter(|uri| !uri.is_empty()) else { return };
        let mut names = self.uris.get(uri).cloned().unwrap_or_default();
        change(&mut names);
        if names.is_empty() {
            self.uris.remove_mut(uri);
        } else {
            self.uris.insert_mut(uri.to_owned(), names);
        }
    }
}

impl Versions {
    /// Returns the contracts that the versions which sessions get keep out of lists: those that propose their values, and auxiliary ones.
    fn completers(&self) -> impl Iterator<Item = &str> {
        let introduced = self.introduced.as_ref().and_then(|(version, _)| self.find(Some(version)));
        let hidden = self.find(None).into_iter().chain(introduced).filter_map(|one| {
            if one.role().is_auxiliary() {
                return Some(one.contract().name());
            }
            one.contract().traits().map(|traits| traits.completed_by.as_str())
        });
        hidden.filter(|name| !name.is_empty())
    }
}
