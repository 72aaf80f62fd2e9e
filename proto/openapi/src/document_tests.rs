//! Tests of documents as people and generators write them.

mod bodies;
mod choosing;
mod generators;
mod parameters;
mod schemas;
mod syntax;

use serde_json::{Value, json};

use crate::{Document, Draft, Operation, Selection, fuzzing};

fn draft_of(text: &str) -> Draft {
    fuzzing::document(text.as_bytes());
    Document::parse(text.as_bytes()).unwrap().draft(&Selection::default()).unwrap()
}

/// Drafts an OpenAPI 3 document with these members.
fn draft(mut document: Value) -> Draft {
    if document.get("swagger").is_none() {
        document["openapi"] = "3.1.0".into();
    }
    draft_of(&document.to_string())
}

fn only(document: Value) -> Operation {
    let mut draft = draft(document);
    assert_eq!(draft.skipped, []);
    assert_eq!(draft.operations.len(), 1);
    draft.operations.remove(0)
}

fn post(operation: Value) -> Operation {
    only(json!({"paths": {"/a": {"post": operation}}}))
}

fn names(draft: &Draft) -> Vec<&str> {
    draft.operations.iter().map(|operation| operation.name.as_str()).collect()
}

fn reference(name: &str) -> Value {
    json!({ "$ref": format!("#/components/schemas/{name}") })
}

fn json_body(schema: Value) -> Value {
    json!({"requestBody": {"content": {"application/json": {"schema": schema}}}})
}
