use serde_json::Value;

use crate::{Scanner, Severity, Subject};

/// Looks whether the schemas say enough to keep anything out.
pub(crate) struct Soundness;

impl Scanner for Soundness {
    fn name(&self) -> &'static str {
        "schema"
    }

    fn scan(&self, subject: Subject<'_>) -> Vec<(Severity, String, String)> {
        let Subject::Contract(contract) = subject else { return Vec::new() };
        let mut found = Vec::new();
        if contract.description().trim().is_empty() {
            found.push((Severity::Warning, "description".into(), "nothing says what the tool does".into()));
        }
        let result = contract.result();
        if *result == Value::Bool(true) || result.as_object().is_some_and(serde_json::Map::is_empty) {
            found.push((Severity::Warning, "return_type".into(), "any result satisfies it".into()));
        }
        walk(contract.parameters(), "parameters", &mut found);
        found
    }
}

fn walk(schema: &Value, place: &str, found: &mut Vec<(Severity, String, String)>) {
    let Some(keywords) = schema.as_object() else { return };
    let is = |kind: &str| keywords.get("type").is_some_and(|declared| declared == kind);
    if is("object") && keywords.get("additionalProperties") != Some(&Value::Bool(false)) {
        let what = "takes properties that are not declared: add \"additionalProperties\": false";
        found.push((Severity::Note, place.to_owned(), what.into()));
    }
    let bounded =
        ["maxLength", "enum", "const", "format", "pattern"].iter().any(|word| keywords.contains_key(*word));
    if is("string") && !bounded {
        found.push((
            Severity::Note,
            place.to_owned(),
            "takes any text: add \"maxLength\" or a pattern".into(),
        ));
    }
    for (name, below) in keywords.get("properties").and_then(Value::as_object).into_iter().flatten() {
        walk(below, &format!("{place}/{name}"), found);
    }
    if let Some(items) = keywords.get("items") {
        walk(items, &format!("{place}/*"), found);
    }
}
