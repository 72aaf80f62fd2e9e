//! Notes which steps of an upgrade failed, and makes the answer.

use std::collections::HashMap;

use aesp_catalog::{Plan, Stage, Step};
use aesp_proto::{Error, v1};

/// The most bytes of differences and reasons in an answer. gRPC clients read 4 MiB by default.
const MAX_TEXT_BYTES: usize = 1 << 20;
/// The most refusals in an answer.
const MAX_REFUSALS: usize = 500;

/// An upgrade under way. A step that fails doesn't stop the others.
#[derive(Debug)]
pub struct Progress {
    plan: Plan,
    digest: String,
    drafts_only: bool,
    /// Whether any step was tried; not in a dry run.
    has_begun: bool,
    failures: HashMap<String, Error>,
}

impl Progress {
    /// Begins to follow a plan that was made from the list with this digest.
    #[must_use]
    pub fn new(plan: Plan, digest: String, drafts_only: bool) -> Self {
        Self { plan, digest, drafts_only, has_begun: false, failures: HashMap::new() }
    }

    fn steps(&self) -> impl Iterator<Item = &Step> {
        let held = if self.drafts_only { self.plan.held.as_slice() } else { &[] };
        self.plan.steps.iter().chain(held)
    }

    /// Returns whether there is nothing to do.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.steps().next().is_none()
    }

    /// Returns those of the wanted steps that have not failed.
    #[must_use]
    pub fn open(&self, is_wanted: impl Fn(&Step) -> bool) -> Vec<Step> {
        self.steps()
            .filter(|step| is_wanted(step) && !self.failures.contains_key(&step.name))
            .cloned()
            .collect()
    }

    /// Notes how a part of a tool's step ended.
    ///
    /// # Errors
    /// The failure itself if it is temporary, since the other steps would meet it too.
    pub fn note(&mut self, name: &str, outcome: Result<(), Error>) -> Result<(), Error> {
        self.has_begun = true;
        match outcome {
            Err(error) if error.is_retryable() => return Err(error),
            Err(error) => self.failures.insert(name.to_owned(), error),
            Ok(()) => None,
        };
        Ok(())
    }

    /// Returns what the upgrade's audit event says.
    #[must_use]
    pub fn fields(&self) -> Vec<(String, String)> {
        vec![
            ("tools_digest".to_owned(), self.digest.clone()),
            ("changes".to_owned(), self.steps().count().to_string()),
            ("applied".to_owned(), self.steps().filter(|step| self.is_applied(step)).count().to_string()),
        ]
    }

    fn is_applied(&self, step: &Step) -> bool {
        self.has_begun && !self.drafts_only && !self.failures.contains_key(&step.name)
    }

    /// Returns the answer. It names every change; as many as fit have their differences.
    #[must_use]
    pub fn into_answer(self) -> v1::UpgradeServerResponse {
        let mut bytes = 0;
        // Counted apart, so that many new tools don't crowd out what has changed of the others.
        let mut introduced_bytes = 0;
        let mut changes = Vec::new();
        for step in self.steps() {
            let mut change = v1::ToolChange { applied: self.is_applied(step), ..step.to_wire() };
            let failure = self.failures.get(&step.name);
            change.reason = failure.map(|error| error.message().to_owned()).unwrap_or_default();
            bytes += change.reason.len() + change.differences.iter().map(String::len).sum::<usize>();
            if bytes > MAX_TEXT_BYTES {
                change.differences.clear();
                change.reason =
                    failure.map(|error| error.code().as_str_name().to_owned()).unwrap_or_default();
            }
            if !self.has_begun && introduced_bytes < MAX_TEXT_BYTES {
                let sentences = introduction(step);
                introduced_bytes += sentences.iter().map(String::len).sum::<usize>();
                change.differences = [sentences, change.differences].concat();
            }
            changes.push(change);
        }
        v1::UpgradeServerResponse {
            changes,
            refused: bounded(self.plan.refused),
            skipped: bounded(self.plan.skipped),
            unchanged: u32::try_from(self.plan.unchanged).unwrap_or(u32::MAX),
            tools_digest: self.digest,
            listed_for: String::new(),
            unseen: self.plan.unseen.iter().map(Step::to_wire).collect(),
            retired: self.plan.held.into_iter().map(|step| step.name).collect(),
        }
    }
}

/// Returns whether the step's new version is served already, as after the activation of its draft.
pub(crate) fn only_retires(step: &Step) -> bool {
    step.target.as_ref().is_some_and(|target| target.stage == Stage::Activated)
}

/// Says what is left of an accepted change, or describes an added tool, which may have no draft to look at. The console reads an
/// added tool's sentences by their beginnings.
fn introduction(step: &Step) -> Vec<String> {
    let Some(target) = &step.target else { return Vec::new() };
    let contract = &target.contract;
    if only_retires(step) {
        let old: Vec<_> = step.retires.iter().map(ToString::to_string).collect();
        let served = contract.version();
        return vec![format!("{served} is served already; all that remains is to retire {}", old.join(", "))];
    }
    if step.from.is_some() {
        return Vec::new();
    }
    vec![
        format!("the risk is {}", contract.risk().as_str()),
        format!("its effect is {}", contract.effects().as_str()),
        format!("its description is: {}", contract.description()),
    ]
}

fn bounded(mut refused: Vec<v1::ImportRefusal>) -> Vec<v1::ImportRefusal> {
    if refused.len() > MAX_REFUSALS {
        let reason = format!("{} tools from this one on were refused", refused.len() - MAX_REFUSALS + 1);
        refused.truncate(MAX_REFUSALS);
        refused[MAX_REFUSALS - 1].reason = reason;
    }
    refused
}

#[cfg(test)]
mod tests {
    use aesp_catalog::Target;
    use aesp_proto::TenantId;

    use super::*;
    use crate::{ToolList, tools::awaits_acceptance};

    /// Returns the step from 0.9.0 to 1.0.0.
    fn change(stage: Stage) -> Step {
        let list = ToolList::parse(br#"{"tools": [{"name": "read", "inputSchema": {"type": "object"}}]}"#);
        let (mut drafted, _) = list.unwrap().drafted(TenantId::PLATFORM, "wiki", None).unwrap();
        Step {
            name: "read".into(),
            from: Some("0.9.0".parse().unwrap()),
            target: Some(Target { contract: drafted.contracts.remove(0), stage }),
            differences: Vec::new(),
            retires: vec!["0.9.0".parse().unwrap()],
        }
    }

    #[test]
    fn a_change_whose_draft_was_activated_only_leaves_the_old_version_to_retire() {
        let accepted = change(Stage::Activated);
        assert!(!awaits_acceptance(&accepted));
        assert_eq!(introduction(&accepted), ["1.0.0 is served already; all that remains is to retire 0.9.0"]);
    }

    #[test]
    fn a_draft_and_a_removal_await_acceptance() {
        let drafted = change(Stage::Stored);
        assert!(awaits_acceptance(&drafted));
        assert_eq!(introduction(&drafted), Vec::<String>::new());
        assert!(awaits_acceptance(&Step { target: None, ..drafted }));
    }
}
