//! Policies written as a JSON `PolicyDefinition`: one rule whose condition is evaluated by an engine other than Cedar. Its target
//! becomes a Cedar scope, so it shares the index and life cycle of all other policies.

use std::{collections::BTreeSet, sync::Arc};

use cedar_policy::{Policy, PolicyId};
use serde::{Deserialize, Serialize};

use crate::{
    engine::{Cel, DecisionPoint, Engine},
    index::Entry,
    needs::Needs,
    role::Extent,
    text::{MAX_POLICIES, check_copies},
};

const INVOKE: &str = "tool.invoke";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Definition {
    // For people, and for the command line.
    #[serde(rename = "name")]
    _name: Option<String>,
    #[serde(rename = "description")]
    _description: Option<String>,
    #[serde(rename = "version")]
    _version: Option<String>,
    /// As the resources of a grant.
    applies_to: Vec<String>,
    rule: Rule,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Rule {
    /// In CEL.
    condition: Option<String>,
    /// Instead of a condition: the rule applies to what this remote decision point does not permit.
    decision_point: Option<String>,
    /// The pointers of the arguments that the decision point gets; all visible ones if absent.
    arguments: Option<BTreeSet<String>>,
    effect: Effect,
    actions: Vec<String>,
    #[serde(default)]
    parameters: Parameters,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "UPPERCASE")]
enum Effect {
    Allow,
    Deny,
    /// Decides nothing; the record of what others permit says that it applied.
    Audit,
}
aesp_proto::any_case!(Effect);

/// What annotations are to Cedar.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Parameters {
    owner: Option<String>,
    reason: Option<String>,
    step_up: Option<String>,
    approval: Option<String>,
    obligation: Option<String>,
}

/// Returns how many policies a definition amounts to.
pub(crate) fn rules(text: &str) -> usize {
    serde_json::from_str::<Definition>(text).map_or(0, |definition| definition.applies_to.len())
}

/// Returns whether a policy's text is a `PolicyDefinition`, and not Cedar, which never begins so.
#[must_use]
pub fn is_definition(text: &str) -> bool {
    text.trim_start().starts_with('{')
}

/// Returns one policy for each thing that it applies to.
pub(crate) fn compile(source: &Arc<str>, text: &str) -> Result<Vec<Entry>, String> {
    let Definition { applies_to, rule, .. } =
        serde_json::from_str(text).map_err(|error| format!("this is no PolicyDefinition: {error}"))?;
    if rule.actions.is_empty() || !(1..=MAX_POLICIES).contains(&applies_to.len()) {
        return Err(format!(r#"a rule has actions, and applies to 1 to {MAX_POLICIES} things; "*" is all"#));
    }
    let (engine, needs) = rule.engine()?;
    let head = rule.head(source);
    check_copies(&head, applies_to.len())?;
    let one = |(number, resource): (usize, &String)| {
        let extent = resource.parse::<Extent>().map_err(|error| error.to_string())?;
        if extent.condition().is_some() {
            return Err(format!("applies_to {resource:?}: ask for versions and owners in the condition"));
        }
        let scope = extent.scope(&rule.actions).map_err(|error| error.to_string())?;
        let id = PolicyId::new(format!("{source}#{number}"));
        let policy = Policy::parse(Some(id), format!("{head}(principal, {scope});"))
            .map_err(|error| error.to_string())?;
        Ok(Entry {
            engine: Some(Arc::clone(&engine)),
            only_obliges: rule.effect == Effect::Audit,
            needs,
            one_of_many: applies_to.len() > 1,
            ..Entry::new(policy, source.clone())
        }
        .with_reads())
    };
    applies_to.iter().enumerate().map(one).collect()
}

impl Rule {
    fn engine(&self) -> Result<(Arc<dyn Engine>, Needs), String> {
        match (&self.condition, &self.decision_point) {
            (Some(_), None) if self.arguments.is_some() => {
                Err("arguments go with a decision_point; a condition gets those that it reads".into())
            }
            (Some(condition), None) => {
                let cel = Cel::compile(condition)?;
                if cel.looks_back() && self.actions != [INVOKE] {
                    return Err(format!(r#"a rule that reads history has the actions ["{INVOKE}"]"#));
                }
                let mut needs = Needs::empty();
                needs.set(Needs::HISTORY, cel.looks_back());
                needs.set(Needs::LABELS, cel.reads_labels);
                Ok((Arc::new(cel), needs))
            }
            // So one that is unavailable can lock no administrator out, and one that is taken over can give nothing.
            (None, Some(_)) if self.effect != Effect::Deny || self.actions != [INVOKE] => Err(format!(
                r#"a rule with a decision_point has the effect DENY and the actions ["{INVOKE}"]"#
            )),
            (None, Some(name)) => {
                let point = DecisionPoint { name: name.as_str().into(), arguments: self.arguments.clone() };
                Ok((Arc::new(point), Needs::default()))
            }
            _ => Err("a rule has either a condition or a decision_point".into()),
        }
    }

    /// Returns annotations and effect in Cedar. The condition is among them, because an approval is for the policy as it stands.
    fn head(&self, source: &str) -> String {
        let Parameters { owner, reason, step_up, approval, obligation } = &self.parameters;
        let noted = (self.effect == Effect::Audit).then(|| format!("audit:{source}"));
        let notes = [
            ("condition", &self.condition),
            ("decision_point", &self.decision_point),
            ("owner", owner),
            ("reason", reason),
            ("step_up", step_up),
            ("approval", approval),
            ("obligation", &obligation.clone().or(noted)),
        ];
        let notes = notes
            .iter()
            .filter_map(|(key, text)| Some(format!("@{key}(\"{}\") ", text.as_ref()?.escape_default())));
        notes.collect::<String>() + if self.effect == Effect::Deny { "forbid" } else { "permit" }
    }
}
