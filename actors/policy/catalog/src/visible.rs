//! Which arguments a contract shows to policies: those that its draft lists, and by default the scalars and lists of strings.

mod parameters;
#[cfg(test)]
mod tests;

use std::collections::HashSet;

use aesp_policy::{CedarType, Tool, Visible};
use aesp_proto::{TenantId, v1};
use serde_json::Value;

pub use self::parameters::Declared;
use self::parameters::{MAX_POINTER_BYTES, Parameters};
use crate::Contract;

/// The path that stands for the default.
const DEFAULT: &str = "*";
/// How many arguments are visible at most, and how many of them are recorded.
const MAX_VISIBLE: usize = 1_000;
const MAX_RECORDED: usize = 50;

/// Returns the entry of a draft's `policy_visible` that shows every scalar argument and list of strings, redacted.
#[must_use]
pub fn default_visible() -> v1::PolicyVisible {
    v1::PolicyVisible { path: DEFAULT.into(), cedar_type: String::new(), redacted: true }
}

/// Checks what a draft lists, and expands the default. A stored contract names each argument, so its meaning never changes.
pub(crate) fn read(listed: &[v1::PolicyVisible], parameters: &Value) -> Result<Vec<Visible>, String> {
    let (default, named): (Vec<_>, Vec<_>) = listed.iter().partition(|one| one.path == DEFAULT);
    if named.len() > MAX_VISIBLE || named.iter().filter(|one| !one.redacted).count() > MAX_RECORDED {
        return Err(format!(
            "policy_visible are at most {MAX_RECORDED}, and {MAX_VISIBLE} with the redacted ones"
        ));
    }
    if default.iter().any(|one| !one.cedar_type.is_empty()) {
        return Err(format!("policy_visible {DEFAULT:?} takes no cedar_type"));
    }
    let parameters = Parameters(parameters);
    let mut seen = HashSet::new();
    let mut visible = Vec::new();
    for one in named {
        if !seen.insert(one.path.as_str()) {
            return Err(format!("policy_visible names {:?} twice", one.path));
        }
        visible.push(check(one, parameters)?);
    }
    if !default.is_empty() {
        let others = parameters.showable().into_iter().filter(|(path, _)| !seen.contains(path.as_str()));
        let others = others.map(|(path, cedar_type)| Visible { path, cedar_type, redacted: true });
        visible.extend(others.take(MAX_VISIBLE - visible.len()));
    }
    Ok(visible)
}

/// Returns what a new version with these parameters shows: the arguments of the earlier version's list that still fit, and the default
/// ones that it didn't leave out.
pub(crate) fn inherited(earlier: &Contract, parameters: &Value) -> Vec<Visible> {
    let parameters = Parameters(parameters);
    let listed = earlier.to_wire().policy_visible;
    let mut visible: Vec<_> = listed.iter().filter_map(|one| check(one, parameters).ok()).collect();
    let mut settled = HashSet::new();
    // An empty list is no reviewer's choice: the first release imported every tool so.
    if !listed.is_empty() {
        settled.extend(Parameters(earlier.parameters()).showable().into_iter().map(|(path, _)| path));
    }
    for one in &listed {
        settled.remove(&one.path);
    }
    settled.extend(visible.iter().map(|one| one.path.clone()));
    let others = parameters.showable().into_iter().filter(|(path, _)| !settled.contains(path));
    visible.extend(others.map(|(path, cedar_type)| Visible { path, cedar_type, redacted: true }));
    visible.truncate(MAX_VISIBLE);
    visible
}

fn check(listed: &v1::PolicyVisible, parameters: Parameters<'_>) -> Result<Visible, String> {
    let path = &listed.path;
    let Some(cedar_type) =
        CedarType::ALL.into_iter().find(|one| aesp_proto::choice::matches(&listed.cedar_type, one.as_str()))
    else {
        return Err("cedar_type is String, Long, Boolean, Decimal or Set<String>".into());
    };
    let schemas = if path.len() <= MAX_POINTER_BYTES { parameters.at(path) } else { Vec::new() };
    if schemas.is_empty() {
        return Err(format!("policy_visible {path:?} is not a declared property of the arguments"));
    }
    if !schemas.iter().any(|schema| suits(schema, cedar_type))
        && parameters.declared(path) != Declared::As(cedar_type)
    {
        return Err(format!("policy_visible {path:?} is not declared as a {}", cedar_type.as_str()));
    }
    Ok(Visible { path: path.clone(), cedar_type, redacted: listed.redacted })
}

/// Returns whether the schema's own type, if it has one, can be given as the Cedar type. Where it has none, a document that does
/// not fit is refused when it comes.
fn suits(schema: &Value, cedar_type: CedarType) -> bool {
    let Some(declared) = schema.get("type").and_then(Value::as_str) else { return true };
    match cedar_type {
        CedarType::String => declared == "string",
        CedarType::Long => declared == "integer",
        CedarType::Boolean => declared == "boolean",
        CedarType::Decimal => declared == "number" || declared == "integer",
        CedarType::StringSet => declared == "array",
    }
}

impl Contract {
    /// Returns whether the records of its calls have any of their arguments for policies.
    #[must_use]
    pub fn records_arguments(&self) -> bool {
        self.policy_visible().iter().any(|visible| !visible.redacted)
    }

    /// Returns what the schema of its parameters says of an argument, visible or not.
    #[must_use]
    pub fn declares(&self, pointer: &str) -> Declared {
        Parameters(self.parameters()).declared(pointer)
    }

    /// Returns whether the [default](default_visible) would show an argument.
    #[must_use]
    pub fn shows_by_default(&self, pointer: &str) -> bool {
        let room = MAX_VISIBLE.saturating_sub(self.policy_visible().len());
        Parameters(self.parameters()).showable().iter().take(room).any(|(path, _)| path == pointer)
    }

    /// Returns what policies would see of the tool in `tenant`.
    #[must_use]
    pub fn tool(&self, tenant: TenantId) -> Tool {
        Tool {
            tenant,
            name: self.name().to_owned(),
            version: self.version().to_string(),
            effects: self.effects().as_str().to_owned(),
            risk: self.risk().as_str().to_owned(),
            classification: self.classification().as_str().to_owned(),
            tags: self.tags().to_vec(),
            required_roles: self.required_roles().to_vec(),
            development: self.is_development(),
        }
    }
}
