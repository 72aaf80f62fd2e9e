//! Generates typical arguments from a schema.

use regex::Regex;
use serde_json::{Map, Value, json};

const MAX_DEPTH: usize = 8;
/// Texts that satisfy many a pattern.
const TEXTS: [&str; 12] = [
    "example",
    "a",
    "A",
    "1",
    "abc",
    "ABC",
    "123456",
    "2026-01-01",
    "10:00",
    "a@example.org",
    "https://example.org/",
    "6a2f41a3-c54c-4fce-9d26-5c1bd6ef3f6a",
];

/// Returns a document that satisfies the schema, as far as a simple look at it goes. Properties that need not be there are left out
/// unless `full`.
pub(crate) fn sample(schema: &Value, full: bool) -> Value {
    Sampler { root: schema, full }.of(schema, 0)
}

struct Sampler<'a> {
    root: &'a Value,
    full: bool,
}

impl Sampler<'_> {
    fn of(&self, schema: &Value, depth: usize) -> Value {
        let keywords = match schema.as_object() {
            Some(keywords) if depth < MAX_DEPTH => keywords,
            _ => return json!("example"),
        };
        let first = |word: &str| keywords.get(word).and_then(Value::as_array).and_then(|all| all.first());
        if let Some(said) = keywords.get("const").or(keywords.get("default")) {
            return said.clone();
        }
        if let Some(said) = first("enum").or(first("examples")) {
            return said.clone();
        }
        if let Some(target) = keywords.get("$ref").and_then(Value::as_str) {
            let found = target.strip_prefix('#').and_then(|pointer| self.root.pointer(pointer));
            return found.map_or(Value::Null, |found| self.of(found, depth + 1));
        }
        if let Some(one) = first("anyOf").or(first("oneOf")).or(first("allOf"))
            && !keywords.contains_key("type")
        {
            return self.of(one, depth + 1);
        }
        let kind = match keywords.get("type") {
            Some(Value::Array(kinds)) => kinds.iter().find(|kind| *kind != "null").and_then(Value::as_str),
            Some(kind) => kind.as_str(),
            None if keywords.contains_key("properties") => Some("object"),
            None => None,
        };
        match kind {
            Some("object") => self.object(keywords, depth),
            Some("array") => {
                let least = keywords.get("minItems").and_then(Value::as_u64).unwrap_or(u64::from(self.full));
                let item = keywords.get("items").map_or(json!("example"), |items| self.of(items, depth + 1));
                Value::Array(vec![item; usize::try_from(least.min(100)).unwrap_or_default()])
            }
            Some("integer") => json!(number(keywords).ceil() as i64),
            Some("number") => json!(number(keywords)),
            Some("boolean") => json!(true),
            Some("null") => Value::Null,
            _ => json!(text(keywords)),
        }
    }

    fn object(&self, keywords: &Map<String, Value>, depth: usize) -> Value {
        let required: Vec<_> =
            keywords.get("required").and_then(Value::as_array).into_iter().flatten().collect();
        let properties = keywords.get("properties").and_then(Value::as_object).into_iter().flatten();
        let wanted =
            properties.filter(|(name, _)| self.full || required.iter().any(|one| one.as_str() == Some(name)));
        Value::Object(wanted.map(|(name, schema)| (name.clone(), self.of(schema, depth + 1))).collect())
    }
}

fn number(keywords: &Map<String, Value>) -> f64 {
    let bound = |word: &str| keywords.get(word).and_then(Value::as_f64);
    let least = bound("minimum").or(bound("exclusiveMinimum").map(|least| least + 1.0));
    let most = bound("maximum").or(bound("exclusiveMaximum").map(|most| most - 1.0));
    let usual = least.unwrap_or(1.0).min(most.unwrap_or(f64::MAX));
    match bound("multipleOf") {
        Some(step) if step > 0.0 => (usual / step).ceil() * step,
        _ => usual,
    }
}

fn text(keywords: &Map<String, Value>) -> String {
    let length =
        |word: &str| keywords.get(word).and_then(Value::as_u64).and_then(|n| usize::try_from(n).ok());
    let least = length("minLength").unwrap_or(0).min(10_000);
    let most = length("maxLength").unwrap_or(usize::MAX);
    let pattern = keywords.get("pattern").and_then(Value::as_str).and_then(|text| Regex::new(text).ok());
    let padded = |text: &&str| format!("{text}{}", "a".repeat(least.saturating_sub(text.len())));
    let fits =
        |text: &String| text.len() <= most && pattern.as_ref().is_none_or(|pattern| pattern.is_match(text));
    TEXTS.iter().map(padded).find(fits).unwrap_or_default()
}
