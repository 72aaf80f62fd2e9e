use cedar_policy_core::{evaluator::Evaluator, extensions::Extensions};

use super::{Case, Engine};
use crate::{entities::Slice, index::Entry};

/// The built-in engine. It is asked policy by policy, so that no sets have to be kept or copied, and it can be stopped in between.
#[derive(Debug)]
pub(crate) struct Cedar;

impl Engine for Cedar {
    fn holds(&self, entry: &Entry, case: &Case<'_>) -> Result<bool, String> {
        if entry.settled {
            return Ok(true);
        }
        let evaluator = case.cedar.as_ref().ok_or("the request was not put in Cedar's terms")?;
        evaluator.evaluate(entry.policy.as_ref()).map_err(|error| error.to_string())
    }
}

pub(super) fn evaluator(slice: &Slice) -> Evaluator<'_> {
    Evaluator::new(slice.request.as_ref().clone(), slice.entities.as_ref(), Extensions::all_available())
}
