//! Converts contract schemas for MCP clients.

use serde_json::{Map, Value};

use crate::Revision;

/// What a result of an MCP server is at the Host, and nothing else.
const CONTENT: &str = "content";
const STRUCTURED: &str = "structuredContent";
/// The `$id` that keeps the references of a server's output schema valid inside a contract's result schema.
const EMBEDDED: &str = "https://aesp.invalid/structured-content";

/// Returns a server's output schema as a contract's result schema holds it.
#[must_use]
pub fn embedded(mut schema: Value) -> Value {
    let mut refers = false;
    each_schema(&mut schema, &mut |keywords| refers |= keywords.get("$ref").is_some_and(Value::is_string));
    if refers && schema.is_object() && schema["$id"].as_str().is_none_or(|id| id.starts_with('#')) {
        schema["$id"] = EMBEDDED.into();
    }
    schema
}

/// Takes out what would make clients repeat arguments in headers, which nobody here routes by.
pub(crate) fn input(mut schema: Value) -> Value {
    each_schema(&mut schema, &mut |keywords| {
        // A parameter of this name is a schema, no text.
        if keywords.get("x-mcp-header").is_some_and(Value::is_string) {
            keywords.remove("x-mcp-header");
        }
    });
    schema
}

/// Returns the schema that the structured content of each result satisfies, if there is one.
///
/// INVARIANT: with one, every result that satisfies the contract has structured content ([`crate::succeeded`]).
pub(crate) fn output(revision: Revision, schema: Value) -> Option<Value> {
    let found = match form(&schema) {
        Form::Content => structured(schema)?,
        Form::Plain => schema,
        Form::Either => return None,
    };
    let object = found.get("type").and_then(Value::as_str) == Some("object");
    // Before 2026-07-28 structured content was an object.
    (object || revision == Revision::Stateless).then_some(found)
}

/// What the values are that satisfy a schema.
enum Form {
    /// Content as MCP servers give it.
    Content,
    /// Something else.
    Plain,
    /// The schema does not say.
    Either,
}

fn form(schema: &Value) -> Form {
    let kind = schema.get("type").and_then(Value::as_str);
    if matches!(kind, Some("string" | "number" | "integer" | "boolean" | "array")) {
        return Form::Plain;
    }
    let properties = schema.get("properties").and_then(Value::as_object);
    let closed = schema.get("additionalProperties") == Some(&Value::Bool(false))
        && schema.get("patternProperties").is_none();
    let own = |name: &str| ![CONTENT, STRUCTURED, "_meta"].contains(&name);
    if kind != Some("object") {
        return Form::Either;
    }
    // What has content and nothing but structured content beside it may be either, unless the contract says that it is an MCP server's.
    if required(schema).any(own) || closed && !properties.is_some_and(|all| all.contains_key(CONTENT)) {
        return Form::Plain;
    }
    let content_only = closed
        && properties.is_some_and(|all| !all.keys().any(|name| own(name)) && is_content(all.get(CONTENT)))
        && required(schema).any(|name| name == CONTENT);
    if content_only { Form::Content } else { Form::Either }
}

fn required(schema: &Value) -> impl Iterator<Item = &str> {
    schema.get("required").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
}

/// Recognises the schema of content that the import of MCP servers' tools writes.
fn is_content(schema: Option<&Value>) -> bool {
    let blocks = schema.and_then(|schema| schema.get("items"));
    blocks.is_some_and(|block| required(block).any(|name| name == "type"))
}

/// Takes the schema of the structured content out of that of the whole, if each result has some.
fn structured(mut schema: Value) -> Option<Value> {
    if !required(&schema).any(|name| name == STRUCTURED) {
        return None;
    }
    let mut inner = schema.get_mut("properties")?.get_mut(STRUCTURED)?.take();
    if let Some(keywords) = inner.as_object_mut()
        && let Some(id) = keywords.get("$id")
    {
        if id == EMBEDDED {
            keywords.retain(|keyword, _| keyword != "$id");
        }
        return Some(inner);
    }
    let mut whole = true;
    let base = format!("#/properties/{STRUCTURED}");
    each_schema(&mut inner, &mut |keywords| {
        if let Some(Value::String(reference)) = keywords.get_mut("$ref") {
            match reference.strip_prefix(&base) {
                Some(rest) => *reference = format!("#{rest}"),
                None => whole = false,
            }
        }
    });
    (whole && inner.is_object()).then_some(inner)
}

/// Visits each schema within a schema. Data in it, and names of properties, are not taken for keywords.
pub(crate) fn each_schema(schema: &mut Value, visit: &mut dyn FnMut(&mut Map<String, Value>)) {
    match schema {
        Value::Object(keywords) => {
            visit(keywords);
            for (keyword, value) in keywords {
                match (keyword.as_str(), value) {
                    ("const" | "enum" | "default" | "examples" | "dependentRequired", _) => {}
                    (
                        "properties" | "patternProperties" | "$defs" | "definitions" | "dependentSchemas"
                        | "dependencies",
                        Value::Object(named),
                    ) => named.values_mut().for_each(|schema| each_schema(schema, visit)),
                    (_, value) => each_schema(value, visit),
                }
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| each_schema(item, visit)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn parameters_are_not_repeated_in_headers() {
        let schema =
            json!({"type": "object", "properties": {"region": {"type": "string", "x-mcp-header": "Region"}}});
        assert_eq!(input(schema), json!({"type": "object", "properties": {"region": {"type": "string"}}}));
    }

    #[test]
    fn a_schema_that_promises_nothing_is_not_shown() {
        for schema in [json!(true), json!({}), json!({"type": "object"}), Value::Null] {
            assert_eq!(output(Revision::Stateless, schema.clone()), None, "{schema}");
        }
        let text = json!({"type": "string"});
        assert_eq!(output(Revision::Stateless, text.clone()), Some(text.clone()));
        assert_eq!(output(Revision::Handshake, text), None);
    }
}
