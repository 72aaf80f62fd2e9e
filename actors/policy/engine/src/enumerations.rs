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

/// Returns the threat flags that `names` spell.
///
/// # Errors
/// Which name is no flag, and which flags there are.
pub fn threat_flags<'a>(names: impl IntoIterator<Item = &'a str>) -> Result<Vec<&'static str>, String> {
    let flag = |name: &str| {
        choice::find(name.trim(), THREAT_FLAGS).ok_or_else(|| {
            let name: String = name.chars().take(64).collect();
            format!("{name:?} is no threat flag; there are {}", THREAT_FLAGS.join(", "))
        })
    };
    names.into_iter().map(flag).collect()
}

/// Returns `number` as a risk score, if it is one: 0 to 100.
#[must_use]
pub fn risk_score(number: i64) -> Option<u8> {
    u8::try_from(number).ok().filter(|score| *score <= 100)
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
