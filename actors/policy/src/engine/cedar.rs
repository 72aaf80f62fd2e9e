use cedar_policy_core::{
    ast::{Literal, ValueKind},
    evaluator::Evaluator,
};

use super::{Case, Engine};
use crate::index::Entry;

/// The built-in engine. It is asked policy by policy, so that no sets have to be kept or copied, and it can be stopped in between.
#[derive(Debug)]
pub(crate) struct Cedar;

impl Cedar {
    /// Evaluates what the index has left of a policy.
    pub(crate) fn evaluate(entry: &Entry, evaluator: Option<&Evaluator<'_>>) -> Result<bool, String> {
        let Some(residual) = &entry.residual else { return Ok(true) };
        let evaluator = evaluator.ok_or("the request was not put in Cedar's terms")?;
        let value = evaluator.interpret(residual, entry.policy.as_ref().env());
        match value.map_err(|error| error.to_string())?.value {
            ValueKind::Lit(Literal::Bool(holds)) => Ok(holds),
            _ => Err("the condition is neither true nor false".into()),
        }
    }
}

impl Engine for Cedar {
    fn holds(&self, entry: &Entry, case: &Case<'_>) -> Result<bool, String> {
        Self::evaluate(entry, case.cedar.as_ref())
    }
}
