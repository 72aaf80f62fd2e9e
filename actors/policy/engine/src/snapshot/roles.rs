//! Compiles roles for evaluation.

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    sync::Arc,
};

use aesp_proto::{PrincipalId, Timestamp};
use cedar_policy::EntityUid;

use super::{Snapshot, parallel};
use crate::{
    Error, Role, Separation, builtin,
    schema::{uid, vocabulary},
};

#[derive(Debug)]
pub(super) struct CompiledRole {
    pub(super) role: Role,
    /// The role itself and all that it inherits from, in the order of their names.
    pub(super) closure: Vec<RoleName>,
}

/// A role's name, as text and as Cedar entity.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RoleName {
    pub(crate) name: Arc<str>,
    pub(crate) uid: EntityUid,
}

impl CompiledRole {
    fn names(&self) -> impl Iterator<Item = &str> {
        self.closure.iter().map(|role| &*role.name)
    }

    /// Adds the role and all that it inherits from, each once.
    pub(super) fn join<'a>(&'a self, found: &mut Vec<&'a RoleName>) {
        for member in &self.closure {
            if !found.iter().any(|other| other.name == member.name) {
                found.push(member);
            }
        }
    }
}

impl Snapshot {
    /// Checks that no role and no principal would break a separation that it keeps now, were this the role of its name. Looks at
    /// every principal: not for an async thread.
    ///
    /// # Errors
    /// [`Error::Separated`]; [`Error::Invalid`], [`Error::NoSuchRole`] or [`Error::Cycle`] for the role itself.
    pub fn check_edit(&self, role: &Role, now: Timestamp) -> Result<(), Error> {
        role.check()?;
        if self.separations.is_empty() {
            return Ok(());
        }
        let then = self.with_role(role)?;
        let nobody = PrincipalId::from_bytes([0; 16]);
        for after in then.roles.values() {
            let before = self.roles.get(&after.role.name).into_iter().flat_map(|before| before.names());
            still_apart(&self.separations, nobody, &before.collect(), &after.names().collect())?;
        }
        for &who in self.assignments.keys().chain(self.subjects.keys()) {
            still_apart(&self.separations, who, &self.every_name(who, now), &then.every_name(who, now))?;
        }
        Ok(())
    }

    /// Returns this snapshot as it would be, were this the role of its name.
    ///
    /// # Errors
    /// [`Error::BuiltIn`], [`Error::Invalid`], [`Error::NoSuchRole`] or [`Error::Cycle`].
    pub fn with_role(&self, role: &Role) -> Result<Self, Error> {
        if builtin::find(self.tenant(), &role.name).is_some() {
            return Err(Error::BuiltIn(role.name.clone()));
        }
        let mut then = self.clone();
        then.change_roles(vec![role.clone()], &[])?;
        Ok(then)
    }

    fn every_name(&self, principal: PrincipalId, now: Timestamp) -> BTreeSet<&str> {
        self.every(principal, now).flat_map(|given| given.role.names()).collect()
    }

    /// Puts roles in the place of those of their names, and takes others out.
    pub(super) fn change_roles(&mut self, put: Vec<Role>, gone: &[String]) -> Result<(), Error> {
        let mut replaced = HashSet::new();
        for name in put.iter().map(|role| &role.name).chain(gone) {
            if self.roles.remove_mut(name) {
                self.index.withdraw(&format!("role:{name}"));
                replaced.insert(name.clone());
            }
        }
        let mut changed: HashMap<_, _> = put.into_iter().map(|role| (role.name.clone(), role)).collect();
        let roles: Vec<&Role> = changed.values().collect();
        for entries in parallel::map(&roles, |role| role.compile()) {
            self.index.enforce(entries?.into_iter().map(Arc::new).collect());
        }
        if !replaced.is_empty() {
            let inherits =
                |heir: &&CompiledRole| heir.closure.iter().any(|role| replaced.contains(&*role.name));
            changed.extend(
                self.roles.values().filter(inherits).map(|heir| (heir.role.name.clone(), heir.role.clone())),
            );
        }
        for (name, role) in &changed {
            let closure =
                closure(role, |name| changed.get(name).or_else(|| Some(&self.roles.get(name)?.role)))?;
            self.roles.insert_mut(name.clone(), CompiledRole { role: role.clone(), closure });
        }
        Ok(())
    }
}

/// Checks that the roles `after` break no separation that those `before` kept.
fn still_apart(
    separations: &[Separation],
    who: PrincipalId,
    before: &BTreeSet<&str>,
    after: &BTreeSet<&str>,
) -> Result<(), Error> {
    if after.is_subset(before) {
        return Ok(());
    }
    let mut kept = separations.iter().filter(|separation| separation.broken(who, before).is_none());
    kept.find_map(|separation| separation.broken(who, after)).map_or(Ok(()), |conflict| Err(conflict.into()))
}

/// Returns the role's name and the names of all that it inherits from.
fn closure<'a>(role: &'a Role, find: impl Fn(&str) -> Option<&'a Role>) -> Result<Vec<RoleName>, Error> {
    let mut found = BTreeSet::from([role.name.as_str()]);
    let mut open: Vec<&str> = role.inherits.iter().map(String::as_str).collect();
    while let Some(name) = open.pop() {
        let parent = find(name).ok_or_else(|| Error::NoSuchRole(name.to_owned()))?;
        if name == role.name {
            return Err(Error::Cycle(name.to_owned()));
        }
        if found.insert(name) {
            open.extend(parent.inherits.iter().map(String::as_str));
        }
    }
    Ok(found
        .into_iter()
        .map(|name| RoleName { name: name.into(), uid: uid(&vocabulary().role, name) })
        .collect())
}
