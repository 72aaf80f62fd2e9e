//! Conditional roles: Cedar conditions on the current request under which a principal has a role.

use std::sync::Arc;

use crate::{
    Error, Request, Snapshot,
    engine::Cedar,
    entities::{Parties, Slice},
    index::Entry,
    schema::Action,
    snapshot::RoleName,
    text,
};

/// The longest condition.
const MAX_BYTES: usize = 2_000;

/// A condition, ready to be asked.
#[derive(Debug)]
pub(crate) struct Condition(Entry);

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
        Ok(Self(entry.clone()))
    }

    /// Returns whether it holds for a request, whose principal has `roles` anyway. One that can't be answered does not.
    pub(crate) fn holds(
        &self,
        snapshot: &Snapshot,
        request: &Request<'_>,
        action: &Action,
        roles: &[&RoleName],
    ) -> bool {
        let slice =
            Slice::new(snapshot, request, action, Parties::of(snapshot, request, roles), self.0.needs);
        slice.is_ok_and(|slice| Cedar::evaluate(&self.0, Some(&slice.evaluator())) == Ok(true))
    }
}
