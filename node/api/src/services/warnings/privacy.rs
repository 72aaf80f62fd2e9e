//! Warns of privacy rules that refuse every call of a tool, that damage what a tool writes, or whose tools go.

use std::collections::BTreeSet;

use aesp_call::View;
use aesp_catalog::Effects;
use aesp_policy::{NameKind, Reference};
use aesp_privacy::Action;
use serde_json::Value;

use super::MAX_MISSING;

pub(in crate::services) const RULES: &str = "privacy.rules";

/// `text` is the value of `privacy.rules` as it was stored.
pub(in crate::services) fn warnings(view: &View, text: &str, has_name_model: bool) -> Vec<String> {
    let Ok(written) = serde_json::from_str::<Value>(text) else { return Vec::new() };
    let mut warnings = Vec::new();
    let name_tools = strings(&written["name_tools"]);
    if !has_name_model && !name_tools.is_empty() {
        warnings.push(format!(
            "this node has no model for names, so calls of the tools in name_tools will be refused: {}; \
             ask the operator to set privacy.names_endpoint, or take them out of name_tools",
            name_tools.join(", ")
        ));
    }
    let rules = written.get("rules").or_else(|| written.get("rule")).and_then(Value::as_array);
    let numbered = rules.into_iter().flatten().zip(1_usize..);
    let damaging = numbered.filter(|(rule, _)| masks_writes(view, rule)).take(MAX_MISSING);
    warnings.extend(damaging.map(|(_, number)| {
        format!(
            "privacy rule {number} applies to results and arguments, so tools that write get masked arguments, and the values are lost; \
             limit it to results (\"In\" in the console, direction = \"results\" in a file), \
             and add a second rule for arguments if you mean both"
        )
    }));
    warnings
}

/// Returns what protects a server's tools by their names, and wouldn't protect the same program under another.
pub(in crate::services) fn of_removal(view: &View, server: &str) -> Vec<String> {
    let tag = aesp_servers::tag(server);
    let contracts = view.catalog.all().map(|tool| tool.contract());
    let own = contracts.filter(|contract| contract.tags().contains(&tag));
    let rules = view.tenant.config().privacy().rules().ok();
    let mut with_consent = BTreeSet::new();
    let mut with_rules = BTreeSet::new();
    for contract in own {
        if contract.purposes().next().is_some() {
            with_consent.insert(contract.name());
        }
        if rules.as_ref().is_some_and(|rules| rules.weaken_on_rename(contract.name(), "")) {
            with_rules.insert(contract.name());
        }
    }
    let warning = |tools: BTreeSet<&str>, control: &str, remedy: &str| {
        let named = Vec::from_iter(tools.into_iter().take(MAX_MISSING)).join(", ");
        (!named.is_empty()).then(|| {
            format!("if you add this server under another name, {remedy}: {control} only for {named}")
        })
    };
    let consent = warning(with_consent, "consent was checked", "tag its tools again");
    let rules = warning(with_rules, "some rules hold", "add its tools to the privacy rules");
    consent.into_iter().chain(rules).collect()
}

/// Returns whether a rule irreversibly masks the arguments of a tool that writes, without saying so.
fn masks_writes(view: &View, rule: &Value) -> bool {
    let action = serde_json::from_value::<Action>(rule["action"].clone());
    let is_irreversible = matches!(action, Ok(Action::Partial | Action::Hash | Action::Redact));
    if !is_irreversible || !rule["direction"].is_null() {
        return false;
    }
    let tools: Vec<Reference> =
        strings(&rule["tools"]).into_iter().map(|name| Reference::new(NameKind::Tool, name)).collect();
    let contracts = view.catalog.all().map(|tool| tool.contract());
    let mut writers = contracts.filter(|contract| contract.effects() != Effects::ReadOnly);
    tools.is_empty() || writers.any(|contract| tools.iter().any(|tool| tool.matches(contract.name())))
}

fn strings(list: &Value) -> Vec<&str> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}
