//! What an index has of contracts and toolsets.

use std::collections::{BTreeSet, VecDeque};

use aesp_catalog::{Contract, Digest};
use aesp_privacy::{Hints, Rules, redacted};
use aesp_tool_search::Text;
use aesp_toolsets::Toolset;
use serde_json::Value;

/// Schemas that are made from OpenAPI documents can be very large.
const MAX_ARGUMENTS_BYTES: usize = 4 << 10;
/// Begin the tags that instruct the Host, and say nothing of what a tool is for.
const HOST_TAGS: [&str; 5] = ["mcp-", "results:", "acts:", "data-subject:", "max-units:"];

/// Names a text of a contract in an index.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    /// The contract's real name.
    pub contract: String,
    /// Which of its texts.
    pub wording: Wording,
}

/// Whose words a text has. When they change, so does this.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Wording {
    /// Those of the version with this digest.
    Own(Digest),
    /// Those that a toolset shows instead.
    Toolset {
        /// The toolset's name.
        toolset: String,
        /// The short name, or the empty text.
        name: String,
        /// The description, or the empty text.
        description: String,
    },
}

impl Key {
    pub(crate) fn of_contract(contract: &Contract) -> Self {
        Self { contract: contract.name().to_owned(), wording: Wording::Own(contract.digest()) }
    }

    /// Returns a key for each contract that a toolset renames or describes.
    pub(crate) fn of_toolset(toolset: &Toolset) -> BTreeSet<Self> {
        let definition = toolset.definition.to_wire();
        let key = |contract: &String| Self {
            contract: contract.clone(),
            wording: Wording::Toolset {
                toolset: toolset.name.clone(),
                name: definition.names.get(contract).cloned().unwrap_or_default(),
                description: definition.descriptions.get(contract).cloned().unwrap_or_default(),
            },
        };
        definition.names.keys().chain(definition.descriptions.keys()).map(key).collect()
    }
}

pub(crate) fn text_of(contract: &Contract) -> Text {
    Text {
        name: contract.name().to_owned(),
        title: contract.traits().map(|traits| traits.title.clone()).unwrap_or_default(),
        description: contract.description().to_owned(),
        tags: tags_text(contract.tags()),
        arguments: arguments_text(contract.parameters()),
    }
}

/// Of `server:github`, only `github` is searched.
fn tags_text(tags: &[String]) -> String {
    let mut words = Vec::new();
    for tag in tags {
        if tag != "mcp" && !HOST_TAGS.iter().any(|prefix| tag.starts_with(prefix)) {
            words.push(tag.split_once(':').map_or(tag.as_str(), |(_, value)| value));
        }
    }
    words.join("\n")
}

/// Returns the names, descriptions and choices in a schema. The outer ones come first, so the limit cuts the deepest.
fn arguments_text(parameters: &Value) -> String {
    let mut text = String::new();
    let mut schemas = VecDeque::from([parameters]);
    while text.len() < MAX_ARGUMENTS_BYTES
        && let Some(schema) = schemas.pop_front()
    {
        let mut said: Vec<&str> = schema["description"].as_str().into_iter().collect();
        said.extend(schema["enum"].as_array().into_iter().flatten().filter_map(Value::as_str));
        for (name, property) in schema["properties"].as_object().into_iter().flatten() {
            said.push(name);
            schemas.push_back(property);
        }
        schemas.extend(schema.get("items"));
        for keyword in ["allOf", "anyOf", "oneOf"] {
            schemas.extend(schema[keyword].as_array().into_iter().flatten());
        }
        for keyword in ["$defs", "definitions"] {
            schemas.extend(schema[keyword].as_object().into_iter().flat_map(|named| named.values()));
        }
        for line in said {
            text.push_str(line);
            text.push('\n');
        }
    }
    // At the end of a line, so that masking sees no value in part.
    let limit = text.floor_char_boundary(MAX_ARGUMENTS_BYTES);
    text.truncate(text[..limit].rfind('\n').unwrap_or(0));
    text
}

/// Takes personal data and credentials out of a tool's text, as lists do. They can then be neither searched for nor sent to the model.
pub(crate) fn mask_text(text: &mut Text, rules: &Rules) {
    for field in [&mut text.title, &mut text.description, &mut text.tags, &mut text.arguments] {
        *field = masked(field, rules).unwrap_or_default();
    }
}

/// Replaces each value that the rules' detector finds by its type. Returns nothing if the text can't be scanned.
pub(crate) fn masked(text: &str, rules: &Rules) -> Option<String> {
    let findings = rules.detector().scan_text(text, &Hints::default()).ok()?;
    String::from_utf8(redacted(text.as_bytes(), &findings)).ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn arguments_give_their_names_descriptions_and_choices_up_to_the_limit() {
        let mode = json!({ "anyOf": [{ "enum": ["squash", 1] }, true] });
        let schema =
            json!({ "properties": { "mode": mode }, "$defs": { "a": { "description": "A branch." } } });
        assert_eq!(arguments_text(&schema), "mode\nA branch.\nsquash");
        let long = json!({ "properties": { "note": { "description": "ä".repeat(MAX_ARGUMENTS_BYTES) } } });
        assert_eq!(arguments_text(&long), "note");
        assert_eq!(arguments_text(&json!(true)), "");
    }

    #[test]
    fn tags_that_instruct_the_host_are_not_searched() {
        let tags = ["mcp", "mcp-tool:0a1b", "results:untrusted", "server:wiki", "finance"].map(String::from);
        assert_eq!(tags_text(&tags), "wiki\nfinance");
    }
}
