//! Checks whether a tool's next version is backward compatible. Pure and conservative: what can't be compared counts as a breaking change.

use std::collections::BTreeSet;

use semver::Version;
use serde_json::{Map, Value};

use crate::{Contract, Effects};

/// How many breaks are named.
const MOST: usize = 10;

/// Keywords that say nothing about which documents are valid.
const NOTES: [&str; 11] = [
    "$schema",
    "$id",
    "title",
    "description",
    "default",
    "examples",
    "$comment",
    "deprecated",
    "readOnly",
    "writeOnly",
    "format",
];
/// Keywords that are compared one by one.
const COMPARED: [&str; 15] = [
    "type",
    "enum",
    "const",
    "required",
    "properties",
    "additionalProperties",
    "items",
    "minimum",
    "exclusiveMinimum",
    "minLength",
    "minItems",
    "maximum",
    "exclusiveMaximum",
    "maxLength",
    "maxItems",
];

/// Returns whether semantic versioning promises that callers of `before` can use `next`: within a major version, and below 1.0.0 within
/// a minor one.
pub(crate) fn is_promised(before: &Version, next: &Version) -> bool {
    before.major == next.major && (next.major > 0 || before.minor == next.minor) && before < next
}

/// Returns in what way `next` breaks those who use `before`: arguments that were right are refused, or results may be such as there
/// were none.
pub(crate) fn breaks(before: &Contract, next: &Contract) -> Vec<String> {
    let mut found = Found(Vec::new());
    found.narrows(before.parameters(), next.parameters(), "parameters");
    // Whoever reads results is to a new version what the schema of the arguments is to the caller.
    found.narrows(next.result(), before.result(), "return_type");
    match (before.chunk(), next.chunk()) {
        (Some(before), Some(next)) => found.narrows(next, before, "chunk_schema"),
        (Some(_), None) => found.add("chunk_schema", "no longer streams"),
        (None, _) => {}
    }
    let seen = |contract: &Contract| contract.traits().map(|traits| (traits.kind, traits.uri.clone()));
    if seen(before).unwrap_or_default() != seen(next).unwrap_or_default() {
        found.add("traits", "it is found under another URI, or is of another kind");
    }
    let harmless = |effects| match effects {
        Effects::ReadOnly => 2,
        Effects::Idempotent => 1,
        Effects::NonIdempotent => 0,
    };
    if harmless(next.effects()) < harmless(before.effects()) {
        found.add("effects", "a repeat does more than it did");
    }
    found.0
}

struct Found(Vec<String>);

impl Found {
    fn add(&mut self, place: &str, what: &str) {
        if self.0.len() < MOST {
            self.0.push(format!("{place}: {what}"));
        }
    }

    /// Looks for documents that `from` accepts and `to` does not.
    fn narrows(&mut self, from: &Value, to: &Value, place: &str) {
        if from == to || accepts_all(to) || *from == Value::Bool(false) {
            return;
        }
        let nothing = Map::new();
        let Some(to) = to.as_object() else { return self.add(place, "takes nothing any more") };
        let from = from.as_object().unwrap_or(&nothing);
        self.types(from, to, place);
        self.bounds(from, to, place);
        self.members(from, to, place);
        if let Some(items) = to.get("items") {
            self.narrows(from.get("items").unwrap_or(&Value::Bool(true)), items, &format!("{place}/*"));
        }
        let others = to.keys().filter(|word| ![&NOTES[..], &COMPARED].concat().contains(&word.as_str()));
        for word in others.filter(|word| from.get(*word) != to.get(*word)) {
            self.add(place, &format!("{word} has changed"));
        }
    }

    fn types(&mut self, from: &Map<String, Value>, to: &Map<String, Value>, place: &str) {
        if let Some(allowed) = types(to) {
            let fits =
                |kind: &String| allowed.contains(kind) || (kind == "integer" && allowed.contains("number"));
            if types(from).is_none_or(|kinds| !kinds.iter().all(fits)) {
                self.add(place, "is of fewer types");
            }
        }
        if let Some(allowed) = values(to) {
            let fits = values(from).is_some_and(|values| values.iter().all(|value| allowed.contains(value)));
            if !fits {
                self.add(place, "has fewer values");
            }
        }
    }

    fn bounds(&mut self, from: &Map<String, Value>, to: &Map<String, Value>, place: &str) {
        let number = |schema: &Map<String, Value>, word: &str| schema.get(word).and_then(Value::as_f64);
        for word in ["minimum", "exclusiveMinimum", "minLength", "minItems"] {
            if number(to, word).is_some_and(|least| number(from, word).is_none_or(|before| before < least)) {
                self.add(place, &format!("{word} is more"));
            }
        }
        for word in ["maximum", "exclusiveMaximum", "maxLength", "maxItems"] {
            if number(to, word).is_some_and(|most| number(from, word).is_none_or(|before| before > most)) {
                self.add(place, &format!("{word} is less"));
            }
        }
    }

    fn members(&mut self, from: &Map<String, Value>, to: &Map<String, Value>, place: &str) {
        let required = |schema: &Map<String, Value>| -> BTreeSet<String> {
            let names = schema.get("required").and_then(Value::as_array).into_iter().flatten();
            names.filter_map(|name| name.as_str().map(str::to_owned)).collect()
        };
        for name in required(to).difference(&required(from)) {
            self.add(place, &format!("{name} must be there"));
        }
        let any = Value::Bool(true);
        let nothing = Map::new();
        let properties =
            |schema: &'_ Map<String, Value>| schema.get("properties").and_then(Value::as_object).cloned();
        let before = properties(from).unwrap_or_default();
        let after = properties(to).unwrap_or(nothing);
        let others = to.get("additionalProperties").unwrap_or(&any);
        for (name, schema) in &before {
            self.narrows(schema, after.get(name).unwrap_or(others), &format!("{place}/{name}"));
        }
        if !accepts_all(others) && from.get("additionalProperties") != Some(others) {
            self.add(place, "takes no undeclared properties any more");
        }
    }
}

fn accepts_all(schema: &Value) -> bool {
    *schema == Value::Bool(true) || schema.as_object().is_some_and(Map::is_empty)
}

/// Returns the types that a schema allows; nothing if it allows all.
fn types(schema: &Map<String, Value>) -> Option<BTreeSet<String>> {
    match schema.get("type")? {
        Value::String(one) => Some(BTreeSet::from([one.clone()])),
        Value::Array(several) => {
            Some(several.iter().filter_map(|one| one.as_str().map(str::to_owned)).collect())
        }
        _ => None,
    }
}

/// Returns the only values that a schema allows.
fn values(schema: &Map<String, Value>) -> Option<Vec<Value>> {
    match (schema.get("const"), schema.get("enum")) {
        (Some(one), _) => Some(vec![one.clone()]),
        (None, Some(Value::Array(several))) => Some(several.clone()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn narrowed(from: &Value, to: &Value) -> Vec<String> {
        let mut found = Found(Vec::new());
        found.narrows(from, to, "at");
        found.0
    }

    fn object(properties: &Value, required: &[&str], open: bool) -> Value {
        json!({ "type": "object", "properties": properties, "required": required, "additionalProperties": open })
    }

    #[test]
    fn what_takes_more_breaks_nobody() {
        let before = object(
            &json!({ "a": { "type": "integer", "maximum": 5 }, "b": { "enum": ["x"] } }),
            &["a"],
            false,
        );
        let after = object(
            &json!({ "a": { "type": "number", "maximum": 9, "description": "more" }, "b": { "enum": ["x", "y"] }, "c": {} }),
            &[],
            false,
        );
        assert_eq!(narrowed(&before, &after), Vec::<String>::new());
        assert_eq!(narrowed(&before, &json!(true)), Vec::<String>::new());
        assert!(!narrowed(&after, &before).is_empty());
    }

    #[test]
    fn each_way_to_take_less_is_found() {
        let before = object(&json!({ "a": { "type": ["string", "null"] }, "b": {} }), &["a"], true);
        for (after, why) in [
            (object(&json!({ "a": { "type": "string" }, "b": {} }), &["a"], true), "fewer types"),
            (object(&json!({ "a": {}, "b": {} }), &["a", "b"], true), "b must be there"),
            (object(&json!({ "a": {} }), &["a"], false), "takes nothing"),
            (object(&json!({ "a": {}, "b": {} }), &["a"], false), "undeclared"),
            (object(&json!({ "a": { "maxLength": 5 }, "b": {} }), &[], true), "maxLength is less"),
            (object(&json!({ "a": { "pattern": "^x" }, "b": {} }), &[], true), "pattern has changed"),
            (json!({ "type": "object", "not": {} }), "not has changed"),
            (json!(false), "takes nothing"),
        ] {
            let found = narrowed(&before, &after);
            assert!(found.iter().any(|one| one.contains(why)), "{after}: {found:?}");
        }
    }
}
