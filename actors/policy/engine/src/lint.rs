//! Static lint of policies and roles: finds rules that currently have no effect, and those that grant more than is obvious. No I/O.

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    fmt,
    ops::Bound::{Included, Unbounded},
    sync::Arc,
};

use aesp_proto::{PrincipalId, Timestamp};
use cedar_policy::{Effect, EntityUid, PrincipalConstraint, ResourceConstraint};

use crate::{
    Role, Snapshot,
    authorize::GUARD_RAIL,
    index::{Entry, Scope, scopes},
    pattern,
    schema::{ActionIndex, vocabulary},
};

/// What somebody does who uses a tool.
const INVOKE: &str = "tool.invoke";

/// What there is in a tenant that policies and roles may name.
pub struct Known<'a> {
    /// The tools in service.
    pub tools: BTreeSet<&'a str>,
    /// Their tags.
    pub tags: BTreeSet<&'a str>,
    /// Which accounts there are.
    pub is_active: &'a (dyn Fn(PrincipalId) -> bool + Sync),
}

/// Something about a role or policy that somebody should look at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// `role:NAME`, or the policy's id.
    pub source: Arc<str>,
    /// What.
    pub flaw: Flaw,
}

/// What can be wrong with a role or policy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Flaw {
    /// Nobody has the role.
    NobodyHasIt,
    /// A rule is about something or somebody that is not there, so that it never applies.
    NeverApplies(String),
    /// This resource of a grant matches nothing, whatever tools there are.
    Inert(String),
    /// A rule permits nothing, because this policy forbids all of it, always.
    Overruled(Arc<str>),
    /// A rule permits calls of every tool, also of those to come.
    EveryTool,
    /// A rule permits something to everybody, without a condition.
    Everybody,
}

impl Flaw {
    /// Returns the name, as it travels.
    #[must_use]
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::NobodyHasIt => "role-without-holders",
            Self::NeverApplies(_) => "never-applies",
            Self::Inert(_) => "inert-grant",
            Self::Overruled(_) => "always-overruled",
            Self::EveryTool => "gives-every-tool",
            Self::Everybody => "gives-everybody",
        }
    }
}

impl fmt::Display for Flaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NobodyHasIt => f.write_str("nobody has it, and no group"),
            Self::NeverApplies(what) => write!(f, "a rule of it never applies: {what}"),
            Self::Inert(resource) => write!(
                f,
                "{resource} grants nothing, as when it was stored; to grant by prefix, remove it from the role and add it again"
            ),
            Self::Overruled(by) => {
                write!(f, "a rule of it permits nothing: {by} forbids all that it permits")
            }
            Self::EveryTool => f.write_str("it permits calls of every tool, also of those to come"),
            Self::Everybody => f.write_str("it permits something to everybody, without a condition"),
        }
    }
}

impl Snapshot {
    /// Finds what should be looked at of the tenant's own roles and policies, by what there is at `now`. Versions that are only tried are
    /// left alone.
    #[must_use]
    pub fn findings(&self, known: &Known<'_>, now: Timestamp) -> Vec<Finding> {
        let held = self.held_roles(known.is_active, now);
        let (built_in, own): (Vec<_>, Vec<_>) = self.roles().into_iter().partition(|role| role.built_in);
        let nobody_has = own.iter().filter(|role| !held.contains(role.name.as_str()));
        let mut found: Vec<_> = nobody_has
            .map(|role| Finding { source: format!("role:{}", role.name).into(), flaw: Flaw::NobodyHasIt })
            .collect();
        found.extend(own.iter().flat_map(|role| idle_patterns(role, known)));
        let tried: HashSet<String> = self.index.tried().map(|id| id.to_string()).collect();
        let in_force = |entry: &&Entry| !entry.source.contains('@') && !tried.contains(&*entry.source);
        let entries: Vec<&Entry> = self.index.entries().filter(in_force).collect();
        let forbidden = forbidden(&entries);
        let built_in: HashSet<&str> = built_in.into_iter().map(|role| role.name.as_str()).collect();
        let is_own = |entry: &&Entry| match entry.source.strip_prefix("role:") {
            Some(name) => !built_in.contains(name),
            None => !entry.source.starts_with(GUARD_RAIL),
        };
        for entry in entries.into_iter().filter(is_own) {
            let missing = missing(entry, known, &held).map(Flaw::NeverApplies);
            let flaws = missing.into_iter().chain(overruled(entry, &forbidden)).chain(too_wide(entry));
            found.extend(flaws.map(|flaw| Finding { source: Arc::clone(&entry.source), flaw }));
        }
        found.sort_by(|a, b| (&a.source, a.flaw.as_str()).cmp(&(&b.source, b.flaw.as_str())));
        found.dedup();
        found
    }
}

/// Finds the resources of a role that can't match, and the prefixes that no tool in service has.
fn idle_patterns(role: &Role, known: &Known<'_>) -> Vec<Finding> {
    let begins = |prefix: &str| {
        known
            .tools
            .range::<str, _>((Included(prefix), Unbounded))
            .next()
            .is_some_and(|tool| tool.starts_with(prefix))
    };
    let unused = role.prefixes.iter().filter_map(|one| pattern::prefix(one)).filter(|prefix| !begins(prefix));
    let unused =
        unused.map(|prefix| Flaw::NeverApplies(format!("no tool in service begins with {prefix:?}")));
    let inert = role.inert().into_iter().map(|resource| Flaw::Inert(resource.to_owned()));
    inert.chain(unused).map(|flaw| Finding { source: format!("role:{}", role.name).into(), flaw }).collect()
}

/// Returns the scopes in which everything is forbidden, whatever the circumstances, each with the policy that does it.
fn forbidden(entries: &[&Entry]) -> HashMap<Scope, Arc<str>> {
    let absolute = entries.iter().filter(|entry| {
        entry.policy.effect() == Effect::Forbid && entry.remedy.is_none() && entry.is_settled()
    });
    absolute
        .flat_map(|entry| scopes(&entry.policy).into_iter().map(|scope| (scope, Arc::clone(&entry.source))))
        .collect()
}

/// Returns the policy that forbids all that a rule permits.
fn overruled(entry: &Entry, forbidden: &HashMap<Scope, Arc<str>>) -> Option<Flaw> {
    if forbidden.is_empty() || entry.policy.effect() != Effect::Permit {
        return None;
    }
    let by = |(action, principal, resource): Scope| {
        let of = |principal: Option<&EntityUid>, resource: Option<&EntityUid>| {
            let scope = |action: Option<ActionIndex>| (action, principal.cloned(), resource.cloned());
            forbidden.get(&scope(None)).or_else(|| forbidden.get(&scope(action)))
        };
        let principal = principal.as_ref();
        let resource = resource.as_ref();
        let widest = of(None, None).or_else(|| of(principal, None));
        widest.or_else(|| of(None, resource)).or_else(|| of(principal, resource)).cloned()
    };
    let all: Option<Vec<_>> = scopes(&entry.policy).into_iter().map(by).collect();
    all?.into_iter().next().map(Flaw::Overruled)
}

/// Returns whom or what a rule is about, if that is not there.
fn missing(entry: &Entry, known: &Known<'_>, held: &HashSet<&str>) -> Option<String> {
    let names = vocabulary();
    let principal = match entry.policy.principal_constraint() {
        PrincipalConstraint::Any | PrincipalConstraint::Is(_) => None,
        PrincipalConstraint::In(uid) | PrincipalConstraint::Eq(uid) | PrincipalConstraint::IsIn(_, uid) => {
            Some(uid)
        }
    };
    let nobody = principal.filter(|uid| {
        let name = uid.id().unescaped();
        if *uid.type_name() == names.principal {
            !name.parse::<PrincipalId>().is_ok_and(known.is_active)
        } else {
            // A role's own rules need no second word about it.
            *uid.type_name() == names.role && !entry.source.starts_with("role:") && !held.contains(name)
        }
    });
    if let Some(uid) = nobody {
        return Some(format!("there is no {uid}, or nobody has it"));
    }
    let nothing = entry.scope_resource().filter(|uid| {
        let name = uid.id().unescaped();
        (*uid.type_name() == names.tool && !known.tools.contains(name))
            || (*uid.type_name() == names.tag && !known.tags.contains(name))
    });
    nothing.map(|uid| format!("no tool in service is {uid}"))
}

/// Returns whether a rule permits more than anybody can have in mind who reads it.
fn too_wide(entry: &Entry) -> Option<Flaw> {
    if !entry.is_unconditional() || entry.policy.effect() != Effect::Permit {
        return None;
    }
    let everybody =
        matches!(entry.policy.principal_constraint(), PrincipalConstraint::Any | PrincipalConstraint::Is(_));
    if everybody {
        return Some(Flaw::Everybody);
    }
    let (invoke, _) = vocabulary().action(INVOKE)?;
    let everything =
        matches!(entry.policy.resource_constraint(), ResourceConstraint::Any | ResourceConstraint::Is(_));
    let calls =
        scopes(&entry.policy).into_iter().any(|(action, ..)| action.is_none_or(|action| action == invoke));
    (everything && calls).then_some(Flaw::EveryTool)
}
