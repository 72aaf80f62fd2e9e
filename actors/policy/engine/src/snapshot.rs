mod parallel;
mod roles;
mod texts;
mod update;

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    sync::Arc,
};

use aesp_proto::{PrincipalId, Revision, TenantId, Timestamp, v1};
use aesp_storage::Blind;
use cedar_policy::EntityUid;
use rpds::HashTrieMapSync;

pub(crate) use self::roles::RoleName;
pub use self::update::Update;
use self::{roles::CompiledRole, texts::Texts};
use crate::{
    Conflict, GroupAssignment, Request, Role, Separation, Subject,
    cache::Cache,
    condition::Condition,
    index::Index,
    rows::{Assignment, StoredCanary, StoredPolicy},
    schema::{Action, uid, vocabulary},
};

/// All permissions within a tenant at one revision, ready to decide. Immutable; shared by everyone on the node. The next one shares with
/// it what has not changed.
#[derive(Clone, Debug)]
pub struct Snapshot {
    tenant: TenantId,
    revision: Revision,
    environment: Arc<str>,
    budget: Arc<str>,
    roles: HashTrieMapSync<String, CompiledRole>,
    /// The names of roles by their keys, which is all that the store says of a deleted one.
    role_names: HashTrieMapSync<Blind, String>,
    assignments: HashTrieMapSync<PrincipalId, Vec<Assignment>>,
    /// By the group.
    by_group: Arc<HashMap<String, Vec<GroupAssignment>>>,
    subjects: HashTrieMapSync<PrincipalId, Subject>,
    /// By their texts, of assignments that are or were; without those that this build can't read, which never hold.
    conditions: HashTrieMapSync<String, Condition>,
    separations: Arc<[Separation]>,
    texts: Texts,
    pub(crate) index: Index,
    pub(crate) cache: Cache,
}

/// What a snapshot is made of.
#[derive(Clone, Debug, Default)]
pub struct Parts {
    /// The tenant's own roles; the built-in ones come by themselves.
    pub roles: Vec<Role>,
    /// Who has which role.
    pub assignments: Vec<Assignment>,
    /// Which groups have which role.
    pub by_group: Vec<GroupAssignment>,
    /// What other systems say of the principals that they know.
    pub subjects: HashMap<PrincipalId, Subject>,
    /// The tenant's policies.
    pub policies: Vec<StoredPolicy>,
    /// Versions that are tried with some.
    pub canaries: Vec<StoredCanary>,
    /// The platform's policies for every tenant.
    pub guard_rails: Vec<StoredPolicy>,
    /// Roles that nobody may have together.
    pub separations: Vec<Separation>,
}

/// A role that a principal was given.
struct Given<'a> {
    role: &'a CompiledRole,
    group: Option<&'a str>,
    condition: Option<&'a String>,
}

impl Snapshot {
    /// Returns this snapshot in an environment: `context.environment` of policies.
    #[must_use]
    pub fn in_environment(self, environment: &str) -> Self {
        Self { environment: environment.into(), ..self }
    }

    /// Returns what the tenant is used for: `PRODUCTION` unless it says otherwise.
    #[must_use]
    pub fn environment(&self) -> &str {
        &self.environment
    }

    /// Returns this snapshot with the tenant's budget in a state: `context.budget` of policies.
    #[must_use]
    pub fn with_budget(self, state: &str) -> Self {
        Self { budget: state.into(), ..self }
    }

    /// Returns how the tenant's budget stands: `WITHIN` unless it says otherwise.
    #[must_use]
    pub fn budget(&self) -> &str {
        &self.budget
    }

    /// Returns this snapshot with every condition evaluated for every decision. It decides the same, more slowly.
    #[must_use]
    pub fn without_cache(self) -> Self {
        Self { cache: Cache::off(), ..self }
    }

    /// Returns whether any policy leaves something to a remote decision point. Otherwise nobody has to be asked.
    #[must_use]
    pub fn asks_others(&self) -> bool {
        self.index.counts.remote > 0
    }

    /// Returns the tenant that this snapshot belongs to.
    #[must_use]
    pub fn tenant(&self) -> TenantId {
        self.tenant
    }

    /// Returns the revision that this snapshot holds at.
    #[must_use]
    pub fn revision(&self) -> Revision {
        self.revision
    }

    /// Returns whether any policy looks at what sessions did. Otherwise nobody needs to know.
    #[must_use]
    pub fn looks_back(&self) -> bool {
        self.index.counts.history > 0
    }

    /// Returns whether any policy reads the labels of data. Then calls are scanned, also where the tenant masks nothing.
    #[must_use]
    pub fn reads_labels(&self) -> bool {
        self.index.counts.labels > 0
    }

    /// Returns the separations of duty.
    #[must_use]
    pub fn separations(&self) -> &[Separation] {
        &self.separations
    }

    /// Returns which of these separations a principal breaks, whatever terms it has the roles on.
    pub fn conflicts<'a>(
        &'a self,
        principal: PrincipalId,
        separations: &'a [Separation],
        now: Timestamp,
    ) -> impl Iterator<Item = Conflict> + use<'a> {
        let held: BTreeSet<&str> = if separations.is_empty() {
            BTreeSet::new()
        } else {
            self.every(principal, now).flat_map(|given| &given.role.closure).map(|role| &*role.name).collect()
        };
        separations.iter().filter_map(move |separation| separation.broken(principal, &held))
    }

    /// Returns whether a principal would have roles that must not be together, had it this one, too.
    #[must_use]
    pub fn conflict_with(&self, principal: PrincipalId, role: &str, now: Timestamp) -> Option<Conflict> {
        if self.separations.is_empty() {
            return None;
        }
        let added = self.roles.get(role)?;
        let held = self.every(principal, now).map(|given| given.role).chain([added]);
        let held: BTreeSet<&str> = held.flat_map(|role| &role.closure).map(|role| &*role.name).collect();
        self.separations.iter().find_map(|separation| separation.broken(principal, &held))
    }

    /// Returns the names of the roles that a principal may have at `now`, on whatever terms.
    #[must_use]
    pub fn possible_roles_of(&self, principal: PrincipalId, now: Timestamp) -> Vec<String> {
        let all = self.given(principal, now).flat_map(|given| &given.role.closure);
        let names: BTreeSet<&str> = all.map(|role| &*role.name).collect();
        names.into_iter().map(str::to_owned).collect()
    }

    /// Returns the names of the roles that a principal has at `now`, wherever it asks from: those assigned to it, then those inherited.
    #[must_use]
    pub fn roles_of(&self, principal: PrincipalId, now: Timestamp) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for (role, _) in self.assigned(principal, now) {
            if !names.contains(&role.role.name) {
                names.push(role.role.name.clone());
            }
        }
        let direct = names.len();
        for role in self.closure_of(principal, now) {
            if !names[..direct].iter().any(|name| **name == *role.name) {
                names.push(role.name.to_string());
            }
        }
        names
    }

    /// Returns where the roles of a principal come from at `now`: each role once for everything that gives it.
    #[must_use]
    pub fn origins(&self, principal: PrincipalId, now: Timestamp) -> Vec<v1::RoleOrigin> {
        let mut found = Vec::new();
        let own = self.assignments.get(&principal).into_iter().flatten();
        let own: Vec<_> = own.filter_map(|one| Some((&one.role, one.origin?.request?))).collect();
        for (assigned, group) in self.assigned(principal, now) {
            let given = &assigned.role.name;
            let request = own.iter().find(|(role, _)| group.is_none() && *role == given);
            found.extend(assigned.closure.iter().map(|role| v1::RoleOrigin {
                role: role.name.to_string(),
                inherited_by: if *role.name == **given { String::new() } else { given.clone() },
                group: group.unwrap_or_default().to_owned(),
                access_request: request.map(|(_, request)| request.to_string()).unwrap_or_default(),
            }));
        }
        found
    }

    /// Returns what the roles of a principal grant it at `now`, and through which group. Policies may forbid some of it, and permit
    /// more.
    #[must_use]
    pub fn effective(&self, principal: PrincipalId, now: Timestamp) -> Vec<v1::EffectivePermission> {
        let mut seen = HashSet::new();
        let mut found = Vec::new();
        for Given { role: assigned, group, condition } in self.given(principal, now) {
            let new = assigned.closure.iter().filter(|role| seen.insert((role.name.clone(), condition)));
            for role in new.filter_map(|name| self.roles.get(&*name.name)) {
                found.extend(role.role.permissions().into_iter().map(|permission| v1::EffectivePermission {
                    group: group.unwrap_or_default().to_owned(),
                    condition: condition.cloned().unwrap_or_default(),
                    ..permission
                }));
            }
        }
        found
    }

    /// Returns the role of this name.
    #[must_use]
    pub fn role(&self, name: &str) -> Option<&Role> {
        self.roles.get(name).map(|role| &role.role)
    }

    /// Returns the roles of the tenant, built-in ones included, by name.
    #[must_use]
    pub fn roles(&self) -> Vec<&Role> {
        let mut roles: Vec<_> = self.roles.values().map(|role| &role.role).collect();
        roles.sort_by(|a, b| (!a.built_in, &a.name).cmp(&(!b.built_in, &b.name)));
        roles
    }

    /// Returns every role that somebody may have at `now`: one of the principals that are `active`, or whoever is in a group.
    pub(crate) fn held_roles(&self, active: &dyn Fn(PrincipalId) -> bool, now: Timestamp) -> HashSet<&str> {
        let own = self.assignments.values().flatten();
        let own = own.filter(|one| one.holds(now) && active(one.principal)).map(|one| &one.role);
        let by_group = self.by_group.values().flatten().filter(|one| one.holds(now)).map(|one| &one.role);
        let given = own.chain(by_group).filter_map(|name| self.roles.get(name));
        given.flat_map(|role| &role.closure).map(|role| &*role.name).collect()
    }

    /// Returns which stored policies this build can't read or no longer accepts, and why; for the log. While there are any,
    /// everything is denied but listing, reading and deleting policies.
    pub fn unusable(&self) -> impl Iterator<Item = &String> {
        self.texts.broken.values()
    }

    /// Returns every role that a principal has at `now`, wherever it asks from, inherited ones included, each once.
    pub(crate) fn closure_of(&self, principal: PrincipalId, now: Timestamp) -> Vec<&RoleName> {
        let mut found: Vec<&RoleName> = Vec::new();
        self.assigned(principal, now).for_each(|(role, _)| role.join(&mut found));
        found
    }

    /// Returns every role that a principal may have at `now`, on whatever terms, inherited ones included, each once.
    pub(crate) fn possible_closure_of(&self, principal: PrincipalId, now: Timestamp) -> Vec<&RoleName> {
        let mut found: Vec<&RoleName> = Vec::new();
        self.given(principal, now).for_each(|given| given.role.join(&mut found));
        found
    }

    /// Returns a role with all that it inherits from; nothing if there is no such role.
    pub(crate) fn closure_of_role(&self, name: &str) -> Vec<&RoleName> {
        self.roles.get(name).into_iter().flat_map(|role| &role.closure).collect()
    }

    /// Returns the roles of the one who asks, with those whose conditions this request meets.
    pub(crate) fn closure_for(&self, request: &Request<'_>, action: &Action) -> Vec<&RoleName> {
        let now = request.context.now;
        let mut found = self.closure_of(request.principal, now);
        if self.conditions.is_empty() {
            return found;
        }
        let anyway = found.clone();
        for given in self.given(request.principal, now) {
            let condition = given.condition.and_then(|text| self.conditions.get(text));
            if condition.is_some_and(|condition| condition.holds(self, request, action, &anyway)) {
                given.role.join(&mut found);
            }
        }
        found
    }

    /// Returns what other systems say of a principal.
    pub(crate) fn subject(&self, principal: PrincipalId) -> Option<&Subject> {
        self.subjects.get(&principal)
    }

    /// Returns the groups of a principal as Cedar names them, if any policy or condition may ask for groups.
    pub(crate) fn groups_of(&self, principal: PrincipalId) -> impl Iterator<Item = EntityUid> {
        let asked = self.index.counts.groups > 0 || !self.conditions.is_empty();
        let subject = if asked { self.subject(principal) } else { None };
        subject.into_iter().flat_map(|subject| &subject.groups).map(|group| uid(&vocabulary().group, group))
    }

    /// Returns the roles that a principal has wherever it asks from, with the group that one comes from.
    fn assigned(
        &self,
        principal: PrincipalId,
        now: Timestamp,
    ) -> impl Iterator<Item = (&CompiledRole, Option<&str>)> {
        let always = self.given(principal, now).filter(|given| given.condition.is_none());
        always.map(|given| (given.role, given.group))
    }

    /// Returns the roles that a principal was given, without those that it must not have together.
    fn given(&self, principal: PrincipalId, now: Timestamp) -> impl Iterator<Item = Given<'_>> {
        let conflicts = self.conflicts(principal, &self.separations, now);
        let void: Vec<String> = conflicts.flat_map(|conflict| conflict.roles).collect();
        let counts = move |given: &Given<'_>| {
            void.is_empty()
                || !given.role.closure.iter().any(|role| void.iter().any(|void| **void == *role.name))
        };
        self.every(principal, now).filter(counts)
    }

    /// Returns the roles that a principal was given itself, then those of its groups.
    fn every(&self, principal: PrincipalId, now: Timestamp) -> impl Iterator<Item = Given<'_>> {
        let own = self.assignments.get(&principal).into_iter().flatten();
        let own = own.filter(move |given| given.holds(now));
        let own = own.map(|given| (&given.role, None, given.condition.as_ref()));
        let groups = self.subject(principal).into_iter().flat_map(|subject| &subject.groups);
        let by_group = groups.filter_map(|group| self.by_group.get(group)).flatten();
        let by_group = by_group.filter(move |given| given.holds(now));
        let by_group =
            by_group.map(|given| (&given.role, Some(given.group.as_str()), given.condition.as_ref()));
        let all = own.chain(by_group);
        all.filter_map(|(role, group, condition)| {
            Some(Given { role: self.roles.get(role)?, group, condition })
        })
    }
}
