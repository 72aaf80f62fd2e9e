//! Adds to a search for tool calls what AuthZEN's yes or no leaves out: the calls that are granted, and limited by a policy or a condition.

use std::{collections::BTreeSet, sync::Arc};

use aesp_call::View;
use aesp_policy::Limits;
use aesp_proto::{
    ErrorCode, Timestamp,
    v1::{AccessAnswer, AccessQuestion},
};
use serde_json::{Value, json};

const INVOKE: &str = "tool.invoke";

/// Returns the properties of a call that is granted or, if the question names no principal, of a tool that is forbidden to all.
pub(super) fn of(
    view: &View,
    question: &AccessQuestion,
    said: &AccessAnswer,
    now: Timestamp,
) -> Option<Value> {
    let named = question.resource.as_ref()?;
    if question.action != INVOKE || named.r#type != "tool" {
        return None;
    }
    let (name, version) = named.id.split_once('@').unwrap_or((named.id.as_str(), ""));
    let tool = view.catalog.find(name, (!version.is_empty()).then_some(version))?;
    let resource = tool.resource(view.policy.tenant());
    let Some(subject) = &question.subject else {
        let blocking = view.policy.blocking(INVOKE, &resource, now);
        let version = tool.contract().version().to_string();
        return (!blocking.is_empty())
            .then(|| json!({ "forbidden_by": listed(&blocking), "version": version }));
    };
    let principal = super::find(view, subject).ok()?;
    let abilities = view.policy.abilities(principal.id, principal.kind.as_str_name(), now);
    let mut properties = match abilities.limits(INVOKE, &resource)? {
        Limits::Forbidden(sources) => json!({ "forbidden_by": listed(&sources) }),
        Limits::Conditions(sources) if abilities.always_needs_approval(INVOKE, &resource) => {
            json!({ "depends_on": listed(&sources), "needs_approval": true })
        }
        Limits::Conditions(sources) => json!({ "depends_on": listed(&sources) }),
    };
    let step_ups = abilities.step_ups(INVOKE, &resource);
    if !step_ups.is_empty() {
        properties["step_ups"] = json!(listed(&step_ups));
    }
    if !said.decision && said.code != ErrorCode::ApprovalRequired.as_str_name() {
        properties["refusal"] = json!(said.reason);
    }
    Some(properties)
}

fn listed(sources: &BTreeSet<Arc<str>>) -> Vec<String> {
    sources.iter().map(ToString::to_string).collect()
}
