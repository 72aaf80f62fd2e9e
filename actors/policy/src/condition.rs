//! Conditions under which a principal has a role: what Cedar says of the request at hand.

use std::sync::Arc;

use cedar_policy::{Authorizer, Decision, PolicySet};

use crate::{
    Error, Request, Snapshot,
    entities::{Scope, Slice},
    needs::Needs,
    schema::Action,
    snapshot::RoleName,
    text,
};

/// The longest condition.
const MAX_BYTES: usize = 2_000;

/// A condition, ready to be asked.
#[derive(Debug)]
pub(crate) struct Condition {
    set: PolicySet,
    needs: Needs,
}

/// Checks a condition as an administrator writes it: one expression, which every operation can answer.
pub(crate) fn check(condition: &str) -> Result<(), Error> {
    if condition.len() > MAX_BYTES {
        return Err(Error::Invalid(format!("a condition has at most {MAX_BYTES} bytes")));
    }
    Condition::compile(condition).map(|_| ()).map_err(Error::InvalidPolicy)
}

impl Condition {
    pub(crate) fn compile(condition: &str) -> Result<Self, Vec<String>> {
        let entries = text::compile(
            &Arc::from("condition"),
            &format!("permit(principal, action, resource) when {{ {condition}\n}};"),
        )?;
        let [entry] = &entries[..] else { return Err(vec!["a condition is one expression".into()]) };
        let set =
            PolicySet::from_policies([entry.policy.clone()]).map_err(|error| vec![error.to_string()])?;
        Ok(Self { set, needs: entry.needs })
    }

    /// Tells whether it holds for a request, whose principal has `roles` anyway. One that can't be answered does not.
    pub(crate) fn holds(
        &self,
        snapshot: &Snapshot,
        request: &Request<'_>,
        action: &Action,
        roles: &[&RoleName],
    ) -> bool {
        let scope = Scope::of(snapshot, request, roles);
        let Ok(slice) = Slice::new(snapshot, request, action, roles, scope, self.needs) else { return false };
        let answer = Authorizer::new().is_authorized(&slice.request, &self.set, &slice.entities);
        answer.decision() == Decision::Allow
    }
}
