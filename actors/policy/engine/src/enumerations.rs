//! The attributes that policies read and that have a fixed set of values.

use aesp_proto::choice;

pub(crate) const CLASSIFICATIONS: &[&str] = &["PUBLIC", "INTERNAL", "CONFIDENTIAL", "RESTRICTED"];
pub(crate) const EFFECTS: &[&str] = &["READ_ONLY", "IDEMPOTENT", "NON_IDEMPOTENT"];
pub(crate) const RISKS: &[&str] = &["LOW", "MEDIUM", "HIGH"];
pub(crate) const ENVIRONMENTS: &[&str] = &["PRODUCTION", "STAGING", "TEST", "DEVELOPMENT"];
pub(crate) const BUDGET_STATES: &[&str] = &["WITHIN", "WARNING", "EXCEEDED"];
const THREAT_FLAGS: &[&str] = &["destination", "destructive", "exfiltration", "indicator"];
const DIRECTIONS: &[&str] = &["arguments", "results"];
const PRINCIPAL_KINDS: &[&str] = &["USER", "SERVICE_ACCOUNT", "SYSTEM_ACCOUNT", "UNSPECIFIED"];

/// Returns the values that an attribute, or the members of one that is a set, can have.
pub(crate) fn values_of(attribute: &str) -> Option<&'static [&'static str]> {
    match attribute {
        "classification" | "classifications" | "dataClassification" => Some(CLASSIFICATIONS),
        "effects" => Some(EFFECTS),
        "risk" => Some(RISKS),
        "environment" => Some(ENVIRONMENTS),
        "budget" => Some(BUDGET_STATES),
        "threatFlags" => Some(THREAT_FLAGS),
        "direction" => Some(DIRECTIONS),
        "kind" => Some(PRINCIPAL_KINDS),
        _ => None,
    }
}

/// Replaces `text` with the one of `values` that it spells, if any.
pub(crate) fn canonicalize(text: &mut String, values: &[&str]) {
    if let Some(value) = choice::find(text, values) {
        value.clone_into(text);
    }
}

/// Writes the classification in a grant's resource in capitals, as contracts have it.
pub(crate) fn canonicalize_resource(resource: &mut String) {
    let classification =
        resource.strip_prefix("classification:").and_then(|name| choice::find(name, CLASSIFICATIONS));
    if let Some(classification) = classification {
        *resource = format!("classification:{classification}");
    }
}
