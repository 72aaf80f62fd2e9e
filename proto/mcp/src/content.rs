//! Converts content blocks for older MCP revisions. A block type that a revision lacks becomes one that it supports.

use serde_json::{Value, value::RawValue};

use crate::{
    Revision,
    json::{Object, raw},
};

/// An embedded resource needs a URI, and audio has none.
const AUDIO_URI: &str = "aesp://audio";

/// Makes a text block.
pub(crate) fn text(text: &str) -> Object {
    Object::default().with("type", "text").with("text", text)
}

/// Returns an array of content blocks as `revision` can read it.
pub(crate) fn blocks(revision: Revision, all: &RawValue) -> Box<RawValue> {
    each(revision, all, |one| block(revision, one))
}

/// Returns the messages of a prompt as `revision` can read them.
pub(crate) fn messages(revision: Revision, all: &RawValue) -> Box<RawValue> {
    each(revision, all, |mut message| {
        message.edit("content", |content| *content = block(revision, std::mem::take(content)));
        message
    })
}

/// Returns the contents of a resource as `revision` can read them.
pub(crate) fn contents(revision: Revision, all: &RawValue) -> Box<RawValue> {
    each(revision, all, |mut part| {
        strip(revision, &mut part);
        part
    })
}

fn each(revision: Revision, all: &RawValue, convert: impl Fn(Object) -> Object) -> Box<RawValue> {
    // No later revision has changed content.
    if revision >= Revision::Handshake {
        return all.to_owned();
    }
    match serde_json::from_str::<Vec<Object>>(all.get()) {
        Ok(objects) => raw(&objects.into_iter().map(convert).collect::<Vec<_>>()),
        Err(_) => all.to_owned(),
    }
}

fn block(revision: Revision, mut block: Object) -> Object {
    strip(revision, &mut block);
    let annotations = block.get("annotations").map(RawValue::to_owned);
    let mut converted = match block.read::<String>("type").as_deref() {
        Some("text" | "image") => return block,
        Some("audio") if revision >= Revision::Batching => return block,
        Some("resource_link") if revision >= Revision::Structured => return block,
        Some("resource") => {
            block.edit("resource", |resource| strip(revision, resource));
            return block;
        }
        Some("audio") => {
            let mut resource = Object::default().with("uri", AUDIO_URI);
            resource.set_some("mimeType", block.get("mimeType"));
            resource.set_some("blob", block.get("data"));
            Object::default().with("type", "resource").with("resource", resource)
        }
        _ => {
            block.remove("annotations");
            text(raw(&block).get())
        }
    };
    converted.set_some("annotations", annotations);
    converted
}

/// Removes the members that blocks and list entries have in later revisions only.
pub(crate) fn strip(revision: Revision, object: &mut Object) {
    if revision < Revision::Handshake {
        object.remove("icons");
    }
    if revision < Revision::Structured {
        object.remove("_meta");
        object.edit("annotations", |annotations| annotations.remove("lastModified"));
    }
}

/// Appends structured content to the blocks as text, for a client that has no other place for it.
pub(crate) fn with_structured(blocks: Box<RawValue>, structured: &RawValue) -> Box<RawValue> {
    let Ok(mut all) = serde_json::from_str::<Vec<Object>>(blocks.get()) else { return blocks };
    all.push(text(structured.get()));
    raw(&all)
}

/// Returns whether the blocks hold the structured content already: as JSON text, as the specification asks of servers, or as the one value that
/// server frameworks wrap in an object.
pub(crate) fn repeats(blocks: &RawValue, structured: &RawValue) -> bool {
    let parse = |json: &str| serde_json::from_str::<Value>(json).ok();
    let Some(blocks) = parse(blocks.get()) else { return false };
    let Some(structured) = parse(structured.get()) else { return false };
    let wrapped = structured.as_object().filter(|all| all.len() == 1).and_then(|all| all.values().next());
    let is_it = |value: &Value| *value == structured || Some(value) == wrapped;
    let mut texts = blocks.as_array().into_iter().flatten().map(|block| &block["text"]);
    let holds_it = |text: &Value| {
        text.as_str().is_some_and(|json| is_it(text) || parse(json).is_some_and(|read| is_it(&read)))
    };
    is_it(&blocks) || texts.any(holds_it)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn shown(revision: Revision, block: &Value) -> Value {
        serde_json::from_str::<Value>(blocks(revision, &raw(&[block])).get()).unwrap()[0].take()
    }

    #[test]
    fn audio_is_an_embedded_resource_before_2025_03_26() {
        let audio = json!({"type": "audio", "data": "AA==", "mimeType": "audio/wav", "annotations": {"priority": 0.7}});
        assert_eq!(shown(Revision::Batching, &audio), audio);
        let resource = json!({"uri": AUDIO_URI, "mimeType": "audio/wav", "blob": "AA=="});
        let expected = json!({"type": "resource", "resource": resource, "annotations": {"priority": 0.7}});
        assert_eq!(shown(Revision::Initial, &audio), expected);
    }

    #[test]
    fn a_link_is_text_before_2025_06_18() {
        let plain = json!({"type": "resource_link", "uri": "file:///a", "name": "a"});
        let mut link = plain.clone();
        link["icons"] = json!([{"src": "https://example.org/a.png"}]);
        assert_eq!(shown(Revision::Handshake, &link), link);
        assert_eq!(shown(Revision::Structured, &link), plain);
        let text = shown(Revision::Batching, &link);
        assert_eq!(text["type"], "text");
        assert_eq!(serde_json::from_str::<Value>(text["text"].as_str().unwrap()).unwrap(), plain);
    }

    #[test]
    fn later_members_are_left_out() {
        let block = json!({
            "type": "resource", "_meta": {}, "annotations": {"lastModified": "2025-01-12T15:00:58Z"},
            "resource": {"uri": "a:b", "text": "x", "_meta": {}},
        });
        assert_eq!(shown(Revision::Structured, &block), block);
        let expected =
            json!({"type": "resource", "annotations": {}, "resource": {"uri": "a:b", "text": "x"}});
        assert_eq!(shown(Revision::Batching, &block), expected);
    }

    #[test]
    fn structured_content_is_found_in_the_blocks() {
        let found = |text: &str, structured: Value| {
            repeats(&raw(&json!([{"type": "text", "text": text}])), &raw(&structured))
        };
        assert!(found("{\n  \"a\": 1, \"b\": 2\n}", json!({"a": 1, "b": 2})));
        assert!(found("hello", json!({"result": "hello"})) && found("7", json!({"result": 7})));
        assert!(!found("it is warm", json!({"celsius": 21})));
    }
}
