//! Edits a role while it is assigned or inherited.

use std::collections::{BTreeSet, HashMap};

use aesp_proto::TenantId;
use aesp_storage::Transaction;

use crate::{Error, Role, builtin, roles::key_of, separation, tally, with_inherited};

/// A role as it was read, and as it is to be.
#[derive(Clone, Debug)]
pub struct RoleEdit {
    /// Nothing is changed unless the role is still this.
    pub before: Role,
    /// Of the same name.
    pub after: Role,
}

impl RoleEdit {
    /// Returns the edit with the inert resources of the `stored` role still inert: a client sends them back as it read them.
    #[must_use]
    pub fn keeping_inert(mut self, stored: &Role) -> Self {
        for resource in stored.inert() {
            self.before.prefixes.remove(resource);
            self.after.prefixes.remove(resource);
        }
        self
    }

    /// Stores the role, and bumps the revision. The caller has asked [`Snapshot::check_edit`](crate::Snapshot::check_edit).
    ///
    /// # Errors
    /// [`Error::RoleChanged`], and those of [`create_role`](crate::create_role).
    pub async fn apply(&self, tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
        self.check(tx, tenant).await?;
        tally::role(tx, tenant, Some(&self.before), Some(&self.after)).await?;
        let key = key_of(tx, tenant, &self.after.name).await?;
        tx.put(tenant, &key, &self.after).await?;
        tx.bump_revision(tenant).await?;
        Ok(())
    }

    /// Returns the roles that it changes or gives to somebody: the role, those that it newly inherits, and all its heirs.
    ///
    /// # Errors
    /// As [`apply`](Self::apply).
    pub async fn concerns(&self, tx: &Transaction, tenant: TenantId) -> Result<Vec<String>, Error> {
        let mut concerned = vec![self.after.name.clone()];
        concerned.extend(self.check(tx, tenant).await?);
        let roles = tx.scan_all::<Role>(tenant, vec![]).await?;
        concerned.extend(heirs(&roles, &self.after.name));
        Ok(concerned)
    }

    /// Checks it against the stored roles, and returns those that the role newly inherits.
    async fn check(&self, tx: &Transaction, tenant: TenantId) -> Result<BTreeSet<String>, Error> {
        self.after.check()?;
        self.after.check_patterns(Some(&self.before))?;
        let name = &self.after.name;
        if builtin::find(tenant, name).is_some() {
            return Err(Error::BuiltIn(name.clone()));
        }
        let stored = tx.get::<Role>(tenant, &key_of(tx, tenant, name).await?).await?;
        if stored.ok_or_else(|| Error::NoSuchRole(name.clone()))? != self.before {
            return Err(Error::RoleChanged(name.clone()));
        }
        // Every ancestor is read in this transaction, so two edits can't close a circle between them.
        let mut brought = with_inherited(tx, tenant, self.after.inherits.clone()).await?;
        if !brought.insert(name.clone()) {
            return Err(Error::Cycle(name.clone()));
        }
        separation::check_role(tx, tenant, &brought).await?;
        let had = with_inherited(tx, tenant, vec![name.clone()]).await?;
        Ok(&brought - &had)
    }
}

/// Returns the roles that inherit from one, over however many others.
fn heirs(roles: &[Role], name: &str) -> BTreeSet<String> {
    let mut children: HashMap<&str, Vec<&str>> = HashMap::new();
    for role in roles {
        for parent in &role.inherits {
            children.entry(parent.as_str()).or_default().push(role.name.as_str());
        }
    }
    let mut found = BTreeSet::new();
    let mut open = children.remove(name).unwrap_or_default();
    while let Some(heir) = open.pop() {
        found.insert(heir.to_owned());
        open.extend(children.remove(heir).unwrap_or_default());
    }
    found
}
