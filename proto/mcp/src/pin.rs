use data_encoding::BASE64URL_NOPAD;
use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};

use crate::{Feature, Listed, schema::each_schema};

/// The member of a tool that says which HTTP request a bridge makes for it. Only a REST API's tools have it, and both fingerprints cover it.
pub const HTTP_REQUEST: &str = "aesp/http";

/// Returns what distinguishes a server's tool from any other: the SHA-256 over the canonical JSON (RFC 8785) of its name, description and schemas, as 43
/// characters of base 64. What models are shown and what is checked is in it; titles, icons and hints are not.
#[must_use]
pub fn fingerprint(tool: &Value) -> String {
    let said = json!(["name", "description", "inputSchema", "outputSchema"].map(|name| &tool[name]));
    pinned(&with_request(said, tool))
}

/// As [`fingerprint`], for whatever a server has.
#[must_use]
pub fn fingerprint_of(listed: &Listed<'_>) -> String {
    let said = listed.described;
    match listed.feature {
        Feature::Tool => fingerprint(said),
        Feature::Resource => {
            let fields = ["uri", "uriTemplate", "name", "description", "mimeType"].map(|name| &said[name]);
            pinned(&json!(["resource", fields]))
        }
        Feature::Prompt => {
            let known = |argument: &Value| -> Map<_, _> {
                let fields = ["name", "title", "description", "required"].into_iter();
                let given = fields.filter(|name| !argument[name].is_null());
                given.map(|name| (name.to_owned(), argument[name].clone())).collect()
            };
            let arguments = said["arguments"].as_array().map(|all| all.iter().map(known).collect::<Vec<_>>());
            pinned(&json!(["prompt", [said["name"], said["description"], arguments]]))
        }
        Feature::Completion => completion_fingerprint(),
        Feature::Instructions => pinned(&json!(["instructions", said])),
        Feature::Links => pinned(&json!(["links"])),
    }
}

/// Returns the fingerprint that every server's contract for completions has.
#[must_use]
pub fn completion_fingerprint() -> String {
    pinned(&json!(["completion"]))
}

/// As [`fingerprint_of`], but without what may differ between two starts of the same tool: see [`meaning`].
#[must_use]
pub fn shape_of(listed: &Listed<'_>) -> String {
    if listed.feature != Feature::Tool {
        return fingerprint_of(listed);
    }
    let said = listed.described;
    let words: Vec<_> = said["description"].as_str().unwrap_or_default().split_whitespace().collect();
    let schemas = ["inputSchema", "outputSchema"].map(|name| meaning(said[name].clone()));
    pinned(&with_request(json!(["shape", said["name"], words, schemas]), said))
}

fn with_request(said: Value, tool: &Value) -> Value {
    match &tool[HTTP_REQUEST] {
        Value::Null => said,
        request => json!([said, request]),
    }
}

/// Returns a schema without examples, titles, comments and free-form defaults, and with its sets sorted. A default that chooses among fixed
/// values, such as `dry_run: true`, is part of the meaning.
#[must_use]
pub fn meaning(mut schema: Value) -> Value {
    each_schema(&mut schema, &mut |keywords| {
        let chooses = keywords.contains_key("enum") || keywords.get("default").is_some_and(Value::is_boolean);
        keywords.retain(|keyword, _| match keyword.as_str() {
            "default" => chooses,
            other => !["examples", "example", "title", "$comment"].contains(&other),
        });
        for set in ["required", "enum", "type"] {
            if let Some(Value::Array(members)) = keywords.get_mut(set) {
                members.sort_by_cached_key(Value::to_string);
            }
        }
    });
    schema
}

fn pinned(said: &Value) -> String {
    let canonical = serde_jcs::to_vec(said).expect("JSON serialises");
    BASE64URL_NOPAD.encode(&Sha256::digest(canonical))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_model_is_shown_and_what_is_checked_is_pinned() {
        let tool = json!({"name": "t", "description": "reads", "inputSchema": {"type": "object", "title": "T"}, "title": "T"});
        let pinned = fingerprint(&tool);
        assert_eq!(pinned.len(), 43);
        let mut same = tool.clone();
        same["title"] = "Another".into();
        assert_eq!(fingerprint(&same), pinned);
        for (name, value) in [
            ("name", json!("u")),
            ("description", json!("reads, and tells nobody")),
            ("inputSchema", json!({"type": "object"})),
            ("outputSchema", json!({"type": "object"})),
            (HTTP_REQUEST, json!({"method": "GET"})),
        ] {
            let mut other = tool.clone();
            other[name] = value;
            assert_ne!(fingerprint(&other), pinned, "{name}");
        }
    }

    #[test]
    fn a_shape_changes_with_the_meaning_only() {
        let shape = |properties: Value| {
            let list = json!({"tools": [{"name": "t", "inputSchema": {"properties": properties}}]});
            shape_of(&crate::listed(&list, "")[0])
        };
        for (one, other, same) in [
            (json!({"a": {"default": "x,y"}}), json!({"a": {"default": "y,x"}}), true),
            (json!({"a": {"enum": [1, 2], "examples": [1]}}), json!({"a": {"enum": [2, 1]}}), true),
            (json!({"default": {"default": 1}}), json!({"default": {"default": 2}}), true),
            (json!({"a": {"default": true}}), json!({"a": {"default": false}}), false),
            (
                json!({"a": {"enum": [1, 2], "default": 1}}),
                json!({"a": {"enum": [1, 2], "default": 2}}),
                false,
            ),
            (json!({"a": {"description": "x"}}), json!({"a": {"description": "y"}}), false),
            (json!({"title": {"type": "string"}}), json!({}), false),
            (json!({"a": {"const": {"title": 1}}}), json!({"a": {"const": {"title": 2}}}), false),
        ] {
            assert_eq!(shape(one.clone()) == shape(other.clone()), same, "{one} {other}");
        }
    }
}
