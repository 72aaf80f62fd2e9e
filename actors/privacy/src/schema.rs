//! The schemas that clients are shown while calls are masked: masked results satisfy them, and so do tokens in arguments.

use std::collections::HashSet;

use serde_json::{Map, Value};

const TOKEN_PATTERN: &str = "<[A-Z0-9_]+_[0-9a-f]{16}>";
/// Formats of values that may be tokens.
const PERSONAL_FORMATS: [&str; 9] =
    ["email", "idn-email", "ipv4", "ipv6", "date", "phone", "uri", "uri-reference", "iri"];
/// What a masked value can fail, and what turns a laxer subschema into a stricter schema.
const ON_VALUES: [&str; 25] = [
    "pattern",
    "format",
    "minLength",
    "maxLength",
    "contentEncoding",
    "contentMediaType",
    "contentSchema",
    "enum",
    "const",
    "minimum",
    "maximum",
    "exclusiveMinimum",
    "exclusiveMaximum",
    "multipleOf",
    "uniqueItems",
    "maxContains",
    "propertyNames",
    "patternProperties",
    "unevaluatedProperties",
    "unevaluatedItems",
    "not",
    "if",
    "then",
    "else",
    "oneOf",
];
/// Keywords whose members are schemas under names of the author's choice.
const MAPS: [&str; 6] =
    ["properties", "patternProperties", "$defs", "definitions", "dependentSchemas", "dependencies"];
const DATA: [&str; 6] = ["enum", "const", "default", "examples", "example", "dependentRequired"];
/// The members that make MCP's content what it is.
const MCP_NAMES: [&str; 11] = [
    "content",
    "structuredContent",
    "contents",
    "messages",
    "type",
    "text",
    "data",
    "blob",
    "resource",
    "uri",
    "mimeType",
];

/// Returns a schema that every masked form of a valid result satisfies. Types, members and descriptions stay.
#[must_use]
pub fn relax_result(schema: &Value) -> Value {
    let mut relaxed = schema.clone();
    each_schema(&mut relaxed, &mut |keywords| {
        if let Some(choices) = keywords.remove("oneOf") {
            keywords.entry("anyOf").or_insert(choices);
        }
        if keywords.contains_key("patternProperties") {
            keywords.remove("additionalProperties");
        }
        keywords.retain(|keyword, _| !ON_VALUES.contains(&keyword.as_str()));
    });
    let root = relaxed.clone();
    each_schema(&mut relaxed, &mut |keywords| {
        let target = keywords.get("$ref").and_then(Value::as_str).and_then(|target| target.strip_prefix('#'));
        if target.is_some_and(|pointer| schema.pointer(pointer).is_some() && root.pointer(pointer).is_none())
        {
            keywords.remove("$ref");
        }
    });
    relaxed
}

/// Returns a schema that also accepts a token where a text is expected. The Host validates the value behind it against the contract.
#[must_use]
pub fn relax_parameters(schema: &Value) -> Value {
    let mut relaxed = schema.clone();
    each_schema(&mut relaxed, &mut |keywords| {
        if let Some(Value::String(pattern)) = keywords.get_mut("pattern") {
            *pattern = format!("{pattern}|{TOKEN_PATTERN}");
        }
        keywords.retain(|keyword, value| match keyword.as_str() {
            "format" => !value.as_str().is_some_and(|format| PERSONAL_FORMATS.contains(&format)),
            // A token has 20 to 67 characters.
            "maxLength" => value.as_u64().is_none_or(|length| length >= 67),
            "minLength" => value.as_u64().is_none_or(|length| length <= 20),
            _ => true,
        });
    });
    relaxed
}

/// Returns the names of members that are structure and not data, and so are never masked.
pub(crate) fn declared_names(schema: Option<&Value>) -> HashSet<String> {
    let mut names: HashSet<String> = MCP_NAMES.map(str::to_owned).into();
    each_schema(&mut schema.cloned().unwrap_or_default(), &mut |keywords| {
        let declared = keywords.get("properties").and_then(Value::as_object).into_iter().flat_map(Map::keys);
        let required = keywords.get("required").and_then(Value::as_array).into_iter().flatten();
        names.extend(declared.cloned().chain(required.filter_map(Value::as_str).map(str::to_owned)));
    });
    names
}

/// Visits a schema and then what is left of its subschemas, also those under unknown keywords, to which a reference may lead.
fn each_schema(schema: &mut Value, visit: &mut impl FnMut(&mut Map<String, Value>)) {
    match schema {
        Value::Array(schemas) => schemas.iter_mut().for_each(|one| each_schema(one, visit)),
        Value::Object(keywords) => {
            visit(keywords);
            for (keyword, value) in
                keywords.iter_mut().filter(|(keyword, _)| !DATA.contains(&keyword.as_str()))
            {
                match value {
                    Value::Object(named) if MAPS.contains(&keyword.as_str()) => {
                        named.values_mut().for_each(|one| each_schema(one, visit));
                    }
                    _ => each_schema(value, visit),
                }
            }
        }
        _ => {}
    }
}
