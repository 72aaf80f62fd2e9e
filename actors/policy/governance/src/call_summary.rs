//! Reads what a list of requests shows of a held call.

use aesp_proto::{ApprovalId, PrincipalId, TenantId, v1};
use aesp_storage::Transaction;
use serde::Deserialize;

use crate::{Error, THREAT_WORKFLOW, content};

/// The workflow that the console's templates name. It tells an approver nothing.
const TEMPLATE_WORKFLOW: &str = "calls";
/// How the requirement of a budget without a workflow begins.
const BEYOND_BUDGET: &str = "spend beyond the budget ";

/// What the Host noted of a held call, beside its arguments.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct CallSummary {
    /// For whom it is made.
    pub on_behalf_of: Option<PrincipalId>,
    /// Why threat detection flagged it.
    pub flagged_because: Vec<String>,
    /// The version of the tool.
    pub(crate) version: String,
    suspect_targets: Vec<Target>,
    held_by_policies: Vec<String>,
    /// What the budget lacks.
    held_by_budget: Option<String>,
    /// Those of `flagged_because` that hold it. Older requests don't tell them from the others.
    held_by_flags: Option<Vec<String>>,
}

#[derive(Debug, Deserialize)]
struct Target {
    #[serde(rename = "target")]
    value: Option<String>,
    masked: Option<String>,
    source_tool: String,
}

impl CallSummary {
    /// Returns all that holds the call, in sentences. `justification` is that of its request, which lists the requirements.
    #[must_use]
    pub fn held_because(&self, justification: &str) -> String {
        let (threats, others): (Vec<&str>, Vec<&str>) =
            justification.split(", ").partition(|requirement| *requirement == THREAT_WORKFLOW);
        let mut sentences = Vec::from_iter(self.demanded_by(&others.join(", ")));
        if !threats.is_empty() {
            let flags = self.held_by_flags.as_ref().unwrap_or(&self.flagged_because);
            if flags.is_empty() {
                sentences.push("Threat detection holds it.".to_owned());
            } else {
                sentences.push(format!("Threat detection holds it because {}.", flags.join("; ")));
            }
        }
        sentences.join(" ")
    }

    /// Returns the sentence about the policies or the budget, if any of them holds the call.
    fn demanded_by(&self, requirements: &str) -> Option<String> {
        let budget = requirements.strip_prefix(BEYOND_BUDGET);
        let is_telling = budget.is_none() && !["", TEMPLATE_WORKFLOW].contains(&requirements);
        let workflow = if is_telling { format!(" (workflow {requirements})") } else { String::new() };
        if let Some(lack) = &self.held_by_budget {
            return Some(format!("A budget requires approval{workflow}: {lack}."));
        }
        let subject = match (self.held_by_policies.as_slice(), budget) {
            ([], Some(name)) => format!("The budget {name} requires"),
            ([], None) if requirements.is_empty() => return None,
            ([], None) => "A policy or a budget requires".to_owned(),
            ([name], _) => format!("The policy {name} requires"),
            (names, _) => format!("The policies {} require", names.join(", ")),
        };
        Some(format!("{subject} approval{workflow}."))
    }

    /// Returns its suspect targets, each as far as the request shows it.
    #[must_use]
    pub fn suspect_targets(&self) -> Vec<v1::SuspectTarget> {
        let to_wire = |one: &Target| v1::SuspectTarget {
            target: one.value.as_ref().or(one.masked.as_ref()).cloned().unwrap_or_default(),
            source_tool: one.source_tool.clone(),
        };
        self.suspect_targets.iter().map(to_wire).collect()
    }
}

/// Returns the summary of the call that a request is about. It is empty if the request's content is gone.
///
/// # Errors
/// [`Error::Store`].
pub async fn call_summary(tx: &Transaction, tenant: TenantId, id: ApprovalId) -> Result<CallSummary, Error> {
    let json = content(tx, tenant, id).await?;
    Ok(serde_json::from_str(&json).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn held_because(content: serde_json::Value, justification: &str) -> String {
        serde_json::from_value::<CallSummary>(content).unwrap().held_because(justification)
    }

    #[test]
    fn policies_and_the_flags_that_hold_are_named_and_no_other_flag() {
        let flagged = json!({ "held_by_policies": ["a"], "flagged_because": ["x"], "held_by_flags": [] });
        assert_eq!(held_because(flagged, "calls"), "The policy a requires approval.");
        let both =
            json!({ "held_by_policies": ["a", "b"], "flagged_because": ["x", "y"], "held_by_flags": ["y"] });
        assert_eq!(
            held_because(both, "pay, threat"),
            "The policies a, b require approval (workflow pay). Threat detection holds it because y."
        );
        let older = json!({ "flagged_because": ["x"] });
        assert_eq!(held_because(older, "threat"), "Threat detection holds it because x.");
        assert_eq!(held_because(json!({}), "threat"), "Threat detection holds it.");
    }

    #[test]
    fn a_budget_is_named_with_what_it_lacks() {
        let beyond = "spend beyond the budget team";
        let lacking = json!({ "held_by_budget": "team has 1 left" });
        assert_eq!(held_because(lacking.clone(), beyond), "A budget requires approval: team has 1 left.");
        assert_eq!(
            held_because(lacking, "cfo"),
            "A budget requires approval (workflow cfo): team has 1 left."
        );
        assert_eq!(held_because(json!({}), beyond), "The budget team requires approval.");
    }

    #[test]
    fn a_summary_has_the_hosts_notes_and_nothing_of_the_arguments() {
        let content = json!({
            "arguments": { "flagged_because": ["the agent's own words"] },
            "on_behalf_of": null,
            "flagged_because": ["its target came from untrusted text"],
            "suspect_targets": [
                { "target": "eve@example.com", "source_tool": "read" },
                { "target": null, "masked": "m***@example.com", "source_tool": "read" },
                { "target": null, "source_tool": "read" },
            ],
        });
        let summary: CallSummary = serde_json::from_value(content).unwrap();
        assert_eq!(summary.flagged_because, ["its target came from untrusted text"]);
        let targets = Vec::from_iter(summary.suspect_targets().into_iter().map(|one| one.target));
        assert_eq!(targets, ["eve@example.com", "m***@example.com", ""]);
    }
}
