//! Names the roles and policies that limit what a principal was granted.

use std::{collections::BTreeSet, sync::Arc};

use aesp_proto::{PrincipalId, Timestamp};
use cedar_policy_core::ast::{ExprKind, Var};

use super::{
    Abilities, Weighed, is_final_forbid,
    truth::{self, Truth},
};
use crate::{
    Resource, Snapshot,
    entities::{Parties, Slice},
    index::Entry,
    needs::Needs,
    schema::vocabulary,
};

/// What limits a grant. A source is `role:NAME` or a policy's id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Limits {
    /// Every request is refused: by these policies or, if there are none, for want of a role that the tool requires.
    Forbidden(BTreeSet<Arc<str>>),
    /// The answer depends on the conditions of these sources, if there are any.
    Conditions(BTreeSet<Arc<str>>),
}

impl Abilities<'_> {
    /// Returns what limits this, or nothing if no role or policy can grant it.
    #[must_use]
    pub fn limits(&self, action: &str, resource: &Resource<'_>) -> Option<Limits> {
        let Weighed { grants, forbidden, forbids, approvals, .. } =
            self.weigh(&self.request(action, resource));
        if grants.possible.is_empty() {
            return None;
        }
        if forbidden == Truth::True {
            return Some(Limits::Forbidden(forbids.certain));
        }
        let mut sources = forbids.possible;
        if approvals.certain.is_empty() {
            sources.extend(approvals.possible);
        }
        if grants.certain.is_empty() {
            sources.extend(grants.possible);
        }
        Some(Limits::Conditions(sources))
    }

    /// Returns whether a policy wants every such request approved, whatever else may refuse it.
    #[must_use]
    pub fn always_needs_approval(&self, action: &str, resource: &Resource<'_>) -> bool {
        !self.weigh(&self.request(action, resource)).approvals.certain.is_empty()
    }

    /// Returns the texts of the `@step_up` annotations that may apply to such a request, whatever else may refuse it.
    #[must_use]
    pub fn step_ups(&self, action: &str, resource: &Resource<'_>) -> BTreeSet<Arc<str>> {
        self.weigh(&self.request(action, resource)).step_ups
    }
}

impl Snapshot {
    /// Returns the policies that forbid this whoever asks, and whatever the circumstances.
    #[must_use]
    pub fn blocking(&self, action: &str, resource: &Resource<'_>, now: Timestamp) -> BTreeSet<Arc<str>> {
        let Some((index, known)) = vocabulary().action(action) else { return BTreeSet::new() };
        let anybody = self.abilities(PrincipalId::from_bytes([0; 16]), "USER", now);
        let request = anybody.request(action, resource);
        let parties = Parties::of(self, &request, &[]);
        let mut forbids = self.index.possible_candidates(index, &parties, request.principal).always;
        forbids.retain(|entry| is_final_forbid(entry) && !reads_principal(entry));
        let needs: Needs = forbids.iter().map(|entry| entry.needs).collect();
        let has_conditions = forbids.iter().any(|entry| entry.residual.is_some());
        let slice = has_conditions.then(|| Slice::new(self, &request, known, parties, needs));
        let slice = slice.and_then(Result::ok);
        let evaluator = slice.as_ref().map(Slice::evaluator);
        forbids.retain(|entry| truth::of(entry, evaluator.as_ref()) == Truth::True);
        forbids.iter().map(|entry| Arc::clone(&entry.source)).collect()
    }
}

/// Returns whether its scope or its condition looks at who asks.
fn reads_principal(entry: &Entry) -> bool {
    let condition = entry.policy.as_ref().condition();
    condition.subexpressions().any(|part| matches!(part.expr_kind(), ExprKind::Var(Var::Principal)))
}
