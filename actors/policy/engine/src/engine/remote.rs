//! Remote policy decision points, without I/O. A decision that lacks a remote answer is a denial and hands the query to the caller, which
//! sends it and authorises again. The recheck before dispatch catches changes made in the meantime.
//!
//! Source: OpenID AuthZEN Authorization API 1.0, Access Evaluation API.

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use serde_json::{Value, json};

use super::{Case, Engine};
use crate::{Resource, arguments::Reads, authorize::GUARD_RAIL, index::Entry, needs::Needs};

/// What a decision knows of remote decision points.
#[derive(Clone, Copy, Debug)]
pub enum Remote<'a> {
    /// Nothing: a policy that needs one denies.
    Unasked,
    /// They are taken to permit. For tests of policies, simulations and reports; nothing is done under such a decision.
    Presumed,
    /// What they have answered; what they have not is noted there.
    Asked(&'a Inquiries),
}

/// One question to a decision point.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Inquiry {
    /// To which, by the name that the operator gave it.
    pub point: Arc<str>,
    /// Whether a guard-rail of the platform asks, and not a policy of the tenant.
    pub by_platform: bool,
    /// The Access Evaluation request, JSON.
    pub body: String,
}

/// Whether it is permitted, or why that is not known; none while nobody has asked.
type Answers = HashMap<Inquiry, Option<Result<bool, String>>>;

/// The questions of one call or list, with their answers. An answer counts for the very same question only.
#[derive(Debug, Default)]
pub struct Inquiries(Mutex<Answers>);

impl Inquiries {
    /// Returns the questions that have no answer yet.
    #[must_use]
    pub fn open(&self) -> Vec<Inquiry> {
        self.answers()
            .iter()
            .filter(|(_, answer)| answer.is_none())
            .map(|(inquiry, _)| inquiry.clone())
            .collect()
    }

    /// Notes whether a decision point permits, or why that is not known.
    pub fn answer(&self, inquiry: Inquiry, permits: Result<bool, String>) {
        self.answers().insert(inquiry, Some(permits));
    }

    fn answers(&self) -> MutexGuard<'_, Answers> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The condition that the decision point of this name does not permit.
#[derive(Debug)]
pub(crate) struct DecisionPoint {
    pub(crate) name: Arc<str>,
    /// The pointers of the arguments that it gets; all visible ones if there is no list.
    pub(crate) arguments: Option<BTreeSet<String>>,
}

impl Engine for DecisionPoint {
    fn holds(&self, entry: &Entry, case: &Case<'_>) -> Result<bool, String> {
        let answer = match case.request.context.remote {
            Remote::Unasked => None,
            Remote::Presumed => Some(Ok(true)),
            Remote::Asked(inquiries) => {
                let inquiry = Inquiry {
                    point: Arc::clone(&self.name),
                    by_platform: entry.source.starts_with(GUARD_RAIL),
                    body: evaluation(case.facts()?, self.arguments.as_ref()).to_string(),
                };
                inquiries.answers().entry(inquiry).or_default().clone()
            }
        };
        let permits = answer.unwrap_or_else(|| Err("it was not asked".into()));
        permits.map(|permits| !permits).map_err(|why| format!("decision point {}: {why}", self.name))
    }

    fn reads(&self, _: &Entry, _: Option<&Resource<'_>>) -> Reads {
        let pointers = self.arguments.iter().flatten().map(|pointer| (pointer.clone(), Needs::empty()));
        let unnamed = if self.arguments.is_none() { Needs::HOLDERS } else { Needs::empty() };
        Reads { pointers: pointers.collect(), unnamed }
    }

    fn is_remote(&self) -> bool {
        true
    }
}

/// Returns the question. Nothing in it depends on the time, so that it is the same one when it is decided again.
fn evaluation(facts: &Value, listed: Option<&BTreeSet<String>>) -> Value {
    let principal = &facts["principal"];
    let mut resource = facts["resource"].clone();
    let mut context = facts["context"].as_object().cloned().unwrap_or_default();
    context.retain(|name, _| !["now", "hour", "weekday"].contains(&name.as_str()));
    let mut arguments = context.remove("arguments").unwrap_or_default();
    if let Some(arguments) = arguments.as_object_mut()
        && let Some(listed) = listed
    {
        arguments.retain(|pointer, _| listed.contains(pointer));
    }
    resource["visibleArguments"] = arguments;
    json!({
        "subject": { "type": "principal", "id": principal["id"], "properties": principal },
        "action": { "name": facts["action"] },
        "resource": { "type": resource["type"], "id": resource["id"], "properties": resource },
        "context": context,
    })
}
