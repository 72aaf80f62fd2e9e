//! Playbooks: which alerts are answered with which actions.

use std::{collections::BTreeMap, time::Duration};

use aesp_audit_formats::Severity;
use aesp_proto::parse_duration;
use serde::Deserialize;

use crate::{Action, measure::LONGEST};

const MAX_PLAYBOOKS: usize = 100;
const MAX_STEPS: usize = 11;

/// Actions for the alerts of some rules.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Playbook {
    pub(crate) name: String,
    /// Empty for every rule with the label `threat`.
    #[serde(default)]
    pub(crate) rules: Vec<String>,
    min_severity: Option<Severity>,
    pub(crate) actions: Vec<Step>,
    #[serde(default)]
    pub(crate) dry_run: bool,
    #[serde(default = "ten")]
    pub(crate) max_per_hour: u32,
}

/// What a playbook names.
#[derive(Debug)]
pub struct PlaybookNames<'a> {
    /// Its own name.
    pub playbook: &'a str,
    /// The alert rules that it answers.
    pub rules: &'a [String],
    /// The receivers of its webhooks.
    pub receivers: Vec<&'a str>,
}

/// The alerts that a rule can fire.
#[derive(Debug)]
pub struct RuleAlerts {
    /// The rule's name.
    pub rule: String,
    /// Their labels. Those of their groups may be empty.
    pub labels: BTreeMap<String, String>,
    /// Their severity.
    pub severity: Severity,
}

fn ten() -> u32 {
    10
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Step {
    pub(crate) action: Action,
    #[serde(rename = "for")]
    lasts: Option<String>,
    #[serde(default)]
    pub(crate) calls_per_minute: u32,
    pub(crate) receiver: Option<String>,
}

impl Step {
    pub(crate) fn lasts(&self) -> Option<Duration> {
        parse_duration(self.lasts.as_ref()?).ok()
    }

    fn check(&self) -> Result<(), String> {
        if self.lasts.is_some() && self.lasts().is_none_or(|lasts| lasts.is_zero() || lasts > LONGEST) {
            return Err("`for` is a time such as 30m, at most 30d".into());
        }
        if self.receiver.is_some() != (self.action == Action::Webhook) {
            return Err("webhook needs a `receiver`, and no other action takes one".into());
        }
        self.action.check(self.lasts(), self.calls_per_minute)
    }
}

impl Playbook {
    /// Reads the setting `threat.playbooks`, a JSON array.
    pub(crate) fn read(text: &str) -> Result<Vec<Self>, String> {
        let all: Vec<Self> =
            serde_json::from_str(text.trim_start_matches('\u{feff}')).map_err(|error| error.to_string())?;
        if all.len() > MAX_PLAYBOOKS {
            return Err(format!("there are at most {MAX_PLAYBOOKS} playbooks"));
        }
        for (at, playbook) in all.iter().enumerate() {
            let Self { name, actions, .. } = playbook;
            let checked =
                if !(1..=64).contains(&name.len()) || all[..at].iter().any(|other| other.name == *name) {
                    Err("`name` has 1 to 64 bytes, and is no other playbook's".into())
                } else if playbook.rules.is_empty() && playbook.min_severity.is_none() {
                    Err("give `rules`, `min_severity` or both".into())
                } else if !(1..=MAX_STEPS).contains(&actions.len()) || playbook.max_per_hour == 0 {
                    Err(format!("it has 1 to {MAX_STEPS} `actions`, and `max_per_hour` is above 0"))
                } else {
                    actions.iter().try_for_each(Step::check)
                };
            checked.map_err(|why| format!("playbook {}: {why}", at + 1))?;
        }
        Ok(all)
    }

    pub(crate) fn names(&self) -> PlaybookNames<'_> {
        let receivers = self.actions.iter().filter_map(|step| step.receiver.as_deref()).collect();
        PlaybookNames { playbook: &self.name, rules: &self.rules, receivers }
    }

    /// Returns a warning for each rule that it names and never answers, and for each step that gets no target.
    pub(crate) fn warnings(&self, rules: &[RuleAlerts]) -> Vec<String> {
        let subject = format!("the playbook {:?}", self.name);
        let mut warnings = Vec::new();
        let mut answered = Vec::new();
        for one in rules {
            if self.answers(&one.labels, one.severity) {
                answered.push(one);
            } else if self.rules.contains(&one.rule) {
                warnings.push(format!(
                    "{subject} never answers {}, whose severity is below its min_severity",
                    one.rule
                ));
            }
        }
        for step in &self.actions {
            let Some(label) = step.action.target_label() else { continue };
            let lacking = answered.iter().filter(|one| !one.labels.contains_key(label));
            let lacking = Vec::from_iter(lacking.map(|one| one.rule.as_str()));
            // A playbook for all threats is expected to meet some alerts without its target.
            if lacking.is_empty() || (self.rules.is_empty() && lacking.len() < answered.len()) {
                continue;
            }
            warnings.push(format!(
                "{subject} can never take {} for {}: that needs a rule that groups by {label}",
                step.action.name(),
                lacking.join(", ")
            ));
        }
        warnings
    }

    pub(crate) fn answers(&self, labels: &BTreeMap<String, String>, severity: Severity) -> bool {
        let by_rule = match labels.get("alertname") {
            Some(rule) if !self.rules.is_empty() => self.rules.contains(rule),
            _ => labels.contains_key(aesp_audit::incidents::THREAT_LABEL),
        };
        by_rule && self.min_severity.is_none_or(|least| severity >= least)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_without_a_target_and_a_rule_that_is_never_answered_get_warnings() {
        let rule = |name: &str, group: &str| {
            let labels = [("alertname", name), ("threat", "true"), (group, "")];
            let labels = BTreeMap::from(labels.map(|(label, value)| (label.to_owned(), value.to_owned())));
            RuleAlerts { rule: name.into(), labels, severity: Severity::High }
        };
        let rules = [rule("planted", "principal"), rule("poisoned", "tool")];
        for (choice, action, expected) in [
            (r#""rules": ["planted", "poisoned"]"#, "quarantine_tool", "quarantine_tool for planted: "),
            (r#""rules": ["poisoned"]"#, "quarantine_tool", ""),
            (r#""min_severity": "high""#, "quarantine_tool", ""),
            (r#""min_severity": "high""#, "block_address", "groups by source_ip"),
            (r#""rules": ["planted"], "min_severity": "critical""#, "suspend", "never answers planted"),
        ] {
            let text = format!(r#"[{{"name": "a", {choice}, "actions": [{{"action": "{action}"}}]}}]"#);
            let warnings = Playbook::read(&text).unwrap()[0].warnings(&rules);
            assert_eq!(warnings.len(), usize::from(!expected.is_empty()), "{text}: {warnings:?}");
            assert!(warnings.concat().contains(expected), "{text}: {warnings:?}");
        }
    }

    #[test]
    fn a_playbook_that_would_do_nothing_or_something_else_is_refused() {
        let read = |step: &str| {
            Playbook::read(&format!(r#"[{{"name": "a", "rules": ["r"], "actions": [{step}]}}]"#))
        };
        assert_eq!(
            read(r#"{"action": "suspend", "for": "2h"}"#).unwrap()[0].actions[0].lasts(),
            Some(Duration::from_secs(7_200))
        );
        for (step, cause) in [
            ("", "1 to 11"),
            (r#"{"action": "ban"}"#, "end_session"),
            (r#"{"action": "throttle"}"#, "calls_per_minute"),
            (r#"{"action": "webhook"}"#, "receiver"),
            (r#"{"action": "suspend", "for": "31d"}"#, "30d"),
            (r#"{"action": "legal_hold", "for": "1d"}"#, "no duration"),
        ] {
            assert!(read(step).unwrap_err().contains(cause), "{step}");
        }
    }
}
