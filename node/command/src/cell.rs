//! Writes the values of an answer for people.

use std::time::Duration;

use aesp_proto::{Timestamp, format_duration, printable_line};
use serde_json::{Map, Value};

use super::render::is_default;

/// The fields that map names to texts.
const PAIRS: [&str; 4] = ["annotations", "attributes", "labels", "metadata"];

/// Returns whether a field holds somebody's JSON document, such as a schema or a tool's result, which is shown as JSON.
pub(crate) fn is_document(name: &str) -> bool {
    name.ends_with("_json")
        || ["parameters", "return_type", "chunk_schema", "result", "chunk"].contains(&name)
}

/// Returns an object as one line for each field, with nested objects indented below their field's name.
pub(crate) fn block(fields: &Map<String, Value>) -> Vec<String> {
    let width = fields.keys().map(|name| name.chars().count()).max().unwrap_or(0);
    let mut lines = Vec::new();
    for (name, field) in fields {
        let label = printable_line(name);
        let (objects, first): (Vec<_>, _) = match field {
            _ if is_document(name) || PAIRS.contains(&name.as_str()) => (Vec::new(), ""),
            Value::Object(inner) => (vec![inner], "    "),
            Value::Array(items) => (items.iter().filter_map(Value::as_object).collect(), "  - "),
            _ => (Vec::new(), ""),
        };
        if objects.is_empty() {
            lines.push(format!("{label:width$}  {}", cell(name, field)));
            continue;
        }
        lines.push(label);
        for object in objects {
            let indents = std::iter::once(first).chain(std::iter::repeat("    "));
            lines.extend(indents.zip(block(object)).map(|(indent, line)| format!("{indent}{line}")));
        }
    }
    lines
}

/// Returns a value on one line.
pub fn cell(name: &str, value: &Value) -> String {
    match value {
        Value::Null => "-".into(),
        // What others wrote must not move the cursor or colour the terminal.
        Value::String(text) => printable_line(text),
        Value::Number(number) => quantity(name, number).unwrap_or_else(|| number.to_string()),
        Value::Bool(_) => value.to_string(),
        _ if is_document(name) => value.to_string(),
        Value::Object(fields) if PAIRS.contains(&name) => {
            let pairs =
                fields.iter().map(|(key, value)| format!("{}={}", printable_line(key), cell("", value)));
            pairs.collect::<Vec<_>>().join(", ")
        }
        Value::Object(fields) => {
            let set = fields.iter().filter(|(_, value)| !is_default(value));
            let pairs = set.map(|(key, value)| format!("{}={}", printable_line(key), cell(key, value)));
            pairs.collect::<Vec<_>>().join(" ")
        }
        Value::Array(items) => {
            let separator = if items.iter().any(Value::is_object) { "; " } else { ", " };
            items.iter().map(|item| cell("", item)).collect::<Vec<_>>().join(separator)
        }
    }
}

/// Writes a time, duration or size for people; the field's name says which it is.
fn quantity(name: &str, number: &serde_json::Number) -> Option<String> {
    // No duration is as long as the time from 1970 to 2001.
    if is_time(name) || (name.ends_with("_ms") && number.as_i64()? >= 1_000_000_000_000) {
        Some(number.as_i64().and_then(moment).unwrap_or_else(|| "-".into()))
    } else if name.ends_with("_ms") {
        number.as_u64().filter(|ms| *ms > 0).map(|ms| format_duration(Duration::from_millis(ms)))
    } else if name == "bytes" || name.ends_with("_bytes") {
        number.as_u64().map(|bytes| indicatif::HumanBytes(bytes).to_string())
    } else {
        None
    }
}

fn is_time(name: &str) -> bool {
    name.ends_with("_at_ms")
        || name.ends_with("_at")
        || ["timestamp_ms", "start_ms", "from_ms", "to_ms", "newest_ms", "not_after_ms", "unused_since_ms"]
            .contains(&name)
}

fn moment(milliseconds: i64) -> Option<String> {
    if milliseconds == 0 { None } else { Timestamp(milliseconds).rfc3339() }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn quantities_and_labels_are_readable() {
        for (name, value, shown) in [
            ("began_ms", json!(1_700_000_000_000_i64), "2023-11-14T22:13:20Z"),
            ("timeout_ms", json!(300_000), "5m"),
            ("stored_bytes", json!(3 << 20), "3.00 MiB"),
            ("rows", json!(3 << 20), "3145728"),
            ("labels", json!({"a": "1", "b": "x\ny"}), "a=1, b=x\\ny"),
        ] {
            assert_eq!(cell(name, &value), shown);
        }
    }

    #[test]
    fn only_documents_are_shown_as_json() {
        let role = json!({"grants": [{"actions": ["a", "b"], "until_at_ms": 0}, {"actions": ["c"]}], "parameters": {"type": "object"}});
        assert_eq!(cell("grants", &role["grants"]), "actions=a, b; actions=c");
        let lines = block(role.as_object().unwrap());
        let parameters = r#"parameters  {"type":"object"}"#;
        assert_eq!(
            lines,
            ["grants", "  - actions      a, b", "    until_at_ms  -", "  - actions  c", parameters]
        );
    }
}
