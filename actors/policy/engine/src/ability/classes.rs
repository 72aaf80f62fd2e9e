//! Groups the principals that no role or policy tells apart, so that a question about all of them is asked once for each class.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use aesp_proto::{PrincipalId, Timestamp};
use cedar_policy_core::ast::{BinaryOp, ExprKind, Literal};

use crate::{Snapshot, index::Entry, needs::Needs};

/// What policies can know of a principal beside its kind and its roles.
#[derive(Default)]
struct Distinctions {
    /// The names of the entities that they mention, principals and groups among them.
    names: HashSet<String>,
    reads_attributes: bool,
    /// Whether one may treat any principal in its own way.
    is_opaque: bool,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Class<'a> {
    kind: &'a str,
    roles: BTreeSet<&'a str>,
    groups: BTreeSet<&'a str>,
    attributes: Option<&'a BTreeMap<String, String>>,
    /// Of a principal that is like no other.
    only: Option<PrincipalId>,
}

impl Distinctions {
    fn add(&mut self, entry: &Entry) {
        self.is_opaque |= entry.engine.is_some() && !entry.is_remote();
        let condition = entry.policy.as_ref().condition();
        for part in condition.subexpressions() {
            match part.expr_kind() {
                ExprKind::Lit(Literal::EntityUID(entity)) => {
                    let name: &str = entity.eid().as_ref();
                    self.names.insert(name.to_owned());
                }
                ExprKind::BinaryApp { op: BinaryOp::HasTag | BinaryOp::GetTag, arg1, .. } => {
                    self.reads_attributes |= Needs::of(arg1).contains(Needs::PRINCIPALS);
                }
                _ => {}
            }
        }
    }
}

impl Snapshot {
    /// Sorts principals, each given with its kind, into classes whose members have the same [abilities](Self::abilities) at `now`.
    #[must_use]
    pub fn classes(&self, principals: &[(PrincipalId, &str)], now: Timestamp) -> Vec<Vec<PrincipalId>> {
        let mut known = Distinctions { is_opaque: self.index.has_canary(), ..Distinctions::default() };
        for entry in self.index.entries().filter(|entry| !entry.source.starts_with("role:")) {
            known.add(entry);
        }
        let mut classes = BTreeMap::<Class<'_>, Vec<PrincipalId>>::new();
        for &(principal, kind) in principals {
            let roles = self.closure_of(principal, now);
            let has_conditional_role = roles.len() != self.possible_closure_of(principal, now).len();
            let is_apart =
                known.is_opaque || has_conditional_role || known.names.contains(&principal.to_string());
            let subject = self.subject(principal);
            let groups = subject.into_iter().flat_map(|subject| &subject.groups).map(String::as_str);
            let attributes = subject.map(|subject| &subject.attributes);
            let class = Class {
                kind,
                roles: roles.into_iter().map(|role| &*role.name).collect(),
                groups: groups.filter(|group| known.names.contains(*group)).collect(),
                attributes: if known.reads_attributes { attributes } else { None },
                only: is_apart.then_some(principal),
            };
            classes.entry(class).or_default().push(principal);
        }
        classes.into_values().collect()
    }
}
