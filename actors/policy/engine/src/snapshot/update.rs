//! Updates a snapshot incrementally, at a cost proportional to the changes. The first snapshot is built the same way from an empty one.

use std::{
    collections::HashMap,
    sync::{Arc, OnceLock},
};

use aesp_proto::{PrincipalId, Revision, TenantId, TokenId};
use aesp_storage::{Blind, Changes, Transaction};
use futures::future::try_join_all;
use rpds::HashTrieMapSync;

use super::{Parts, Snapshot, texts::Texts};
use crate::{
    Assignment, Error, GroupAssignment, Role, Separation, StoredCanary, StoredPolicy, Subject, builtin,
    cache::Cache,
    condition::Condition,
    index::Index,
    rows::{GuardRail, assignments_of},
};

/// What a tenant is used for unless it says otherwise.
const PRODUCTION: &str = "PRODUCTION";

/// What has changed of a [`Snapshot`], as it is stored. What was deleted is `None`.
#[derive(Debug)]
pub struct Update {
    revision: Revision,
    roles: Vec<(Blind, Option<Role>)>,
    /// All that each of these principals has now.
    assignments: HashMap<PrincipalId, Vec<Assignment>>,
    policies: Vec<(TokenId, Option<StoredPolicy>)>,
    canaries: Vec<(TokenId, Option<StoredCanary>)>,
    // Of the following there are few: they are read whole.
    by_group: Vec<GroupAssignment>,
    guard_rails: Vec<StoredPolicy>,
    separations: Vec<Separation>,
}

impl Update {
    /// Reads it. Nothing is compiled yet, so that the transaction is short.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn read(tx: &Transaction, changes: &Changes) -> Result<Self, Error> {
        let tenant = changes.tenant();
        let mut assignments: HashMap<_, Vec<_>> = HashMap::new();
        for ((principal, _), row) in tx.changed::<Assignment>(changes).await? {
            assignments.entry(principal).or_default().extend(row);
        }
        if !changes.is_everything() {
            // Side by side: a role that is deleted may have had thousands of holders.
            let principals: Vec<PrincipalId> = assignments.keys().copied().collect();
            let reads: Vec<_> = principals.iter().map(|one| assignments_of(tx, tenant, *one)).collect();
            let held = try_join_all(reads).await?;
            assignments.extend(principals.into_iter().zip(held));
        }
        // The platform's own permissions are not within them, so that a wrong one can be mended.
        let rails = if tenant == TenantId::PLATFORM {
            Vec::new()
        } else {
            tx.scan_all(TenantId::PLATFORM, vec![]).await?
        };
        Ok(Self {
            revision: tx.revision(tenant).await?,
            roles: tx.changed(changes).await?,
            assignments,
            policies: tx.changed(changes).await?,
            canaries: tx.changed(changes).await?,
            by_group: tx.scan_all(tenant, vec![]).await?,
            separations: tx.scan_all(tenant, vec![]).await?,
            guard_rails: rails.into_iter().map(|GuardRail(rail)| rail).collect(),
        })
    }
}

impl Snapshot {
    /// Returns the snapshot of a tenant that has nothing but the built-in roles.
    ///
    /// # Panics
    /// Never: the built-in roles are tested.
    #[must_use]
    pub fn empty(tenant: TenantId) -> Self {
        static OF_PLATFORM: OnceLock<Snapshot> = OnceLock::new();
        static OF_TENANTS: OnceLock<Snapshot> = OnceLock::new();
        let shared = if tenant == TenantId::PLATFORM { &OF_PLATFORM } else { &OF_TENANTS };
        let shared = shared.get_or_init(|| {
            let mut empty = Self {
                tenant,
                revision: Revision(0),
                environment: PRODUCTION.into(),
                budget: "WITHIN".into(),
                roles: HashTrieMapSync::default(),
                role_names: HashTrieMapSync::default(),
                assignments: HashTrieMapSync::default(),
                by_group: Arc::default(),
                subjects: HashTrieMapSync::default(),
                conditions: HashTrieMapSync::default(),
                separations: Arc::default(),
                texts: Texts::default(),
                index: Index::default(),
                cache: Cache::default(),
            };
            empty
                .change_roles(builtin::built_in(tenant).to_vec(), &[])
                .expect("the built-in roles are tested");
            empty
        });
        Self { tenant, ..shared.clone() }
    }

    /// Returns the snapshot after what has changed since. What other systems now say of principals comes from the caller, read in the
    /// same transaction; `None` where they say nothing any more.
    ///
    /// # Errors
    /// [`Error::Invalid`], [`Error::NoSuchRole`] or [`Error::Cycle`] for roles that could not have been created.
    pub fn updated(
        mut self,
        update: Update,
        subjects: impl IntoIterator<Item = (PrincipalId, Option<Subject>)>,
    ) -> Result<Self, Error> {
        self.revision = update.revision;
        self.cache.clear();
        self.set_roles(update.roles)?;
        self.set_assignments(update.assignments, update.by_group);
        self.set_policies(&update.policies);
        for (id, canary) in update.canaries {
            self.set_canary(id, canary);
        }
        self.set_guard_rails(update.guard_rails);
        self.separations = update.separations.into();
        for (principal, subject) in subjects {
            if let Some(subject) = subject {
                self.subjects.insert_mut(principal, subject);
            } else {
                self.subjects.remove_mut(&principal);
            }
        }
        Ok(self)
    }

    /// Makes a snapshot without a store.
    ///
    /// # Errors
    /// As [`updated`](Self::updated).
    pub fn from_parts(tenant: TenantId, revision: Revision, parts: Parts) -> Result<Self, Error> {
        let mut assignments: HashMap<_, Vec<_>> = HashMap::new();
        for assignment in parts.assignments {
            assignments.entry(assignment.principal).or_default().push(assignment);
        }
        let update = Update {
            revision,
            roles: Vec::new(),
            assignments,
            policies: parts.policies.into_iter().map(|policy| (policy.id, Some(policy))).collect(),
            canaries: parts.canaries.into_iter().map(|canary| (canary.policy, Some(canary))).collect(),
            by_group: parts.by_group,
            guard_rails: parts.guard_rails,
            separations: parts.separations,
        };
        let mut snapshot = Self::empty(tenant);
        snapshot.change_roles(parts.roles, &[])?;
        snapshot.updated(update, parts.subjects.into_iter().map(|(id, subject)| (id, Some(subject))))
    }

    /// Returns this snapshot as it would be with another version of a policy, or another policy, in force for everybody.
    #[must_use]
    pub fn with_policy(&self, policy: &StoredPolicy) -> Self {
        let mut then = self.clone();
        then.set_policy(policy.id, Some(policy));
        then.set_canary(policy.id, None);
        then
    }

    /// Returns this snapshot as it would be without a policy.
    #[must_use]
    pub fn without_policy(&self, id: TokenId) -> Self {
        let mut then = self.clone();
        then.set_policy(id, None);
        then.set_canary(id, None);
        then
    }

    /// Returns this snapshot as it would be, had a principal not been given a role itself.
    #[must_use]
    pub fn without_assignment(&self, principal: PrincipalId, role: &str) -> Self {
        let mut held = self.assignments.get(&principal).cloned().unwrap_or_default();
        held.retain(|given| given.role != role);
        let mut then = self.clone();
        then.assignments.insert_mut(principal, held);
        then
    }

    /// Returns this snapshot as it would be, had a group not been given a role.
    #[must_use]
    pub fn without_group_assignment(&self, group: &str, role: &str) -> Self {
        let mut then = self.clone();
        if let Some(held) = Arc::make_mut(&mut then.by_group).get_mut(group) {
            held.retain(|given| given.role != role);
        }
        then
    }

    fn set_roles(&mut self, rows: Vec<(Blind, Option<Role>)>) -> Result<(), Error> {
        let mut put = Vec::new();
        let mut gone = Vec::new();
        for (key, role) in rows {
            if let Some(role) = role {
                self.role_names.insert_mut(key, role.name.clone());
                put.push(role);
            } else {
                gone.extend(self.role_names.get(&key).cloned());
                self.role_names.remove_mut(&key);
            }
        }
        self.change_roles(put, &gone)
    }

    fn set_assignments(
        &mut self,
        own: HashMap<PrincipalId, Vec<Assignment>>,
        by_group: Vec<GroupAssignment>,
    ) {
        let conditions = own.values().flatten().map(|given| &given.condition);
        for text in conditions.chain(by_group.iter().map(|given| &given.condition)).flatten() {
            if !self.conditions.contains_key(text)
                && let Ok(condition) = Condition::compile(text)
            {
                self.conditions.insert_mut(text.clone(), condition);
            }
        }
        for (principal, mut held) in own {
            held.shrink_to_fit();
            self.assignments.insert_mut(principal, held);
        }
        let mut groups: HashMap<_, Vec<_>> = HashMap::new();
        for given in by_group {
            groups.entry(given.group.clone()).or_default().push(given);
        }
        self.by_group = Arc::new(groups);
    }
}
