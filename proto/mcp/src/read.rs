use aesp_proto::v1::{InvokeResponse, ToolSummary};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json, value::RawValue};

use crate::{
    Refusal, Revision, Sought, Written, content, extension,
    json::{Object, raw},
    lists::Freshness,
    upstream::well_formed,
};

/// How many values are proposed at once. Source: MCP, "Completion".
const PROPOSED: usize = 100;

/// What a resource holds, or a prompt says.
#[derive(Debug, Serialize)]
pub struct Reading {
    #[serde(skip_serializing_if = "Option::is_none")]
    contents: Option<Box<RawValue>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    messages: Option<Box<RawValue>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<String>,
    #[serde(flatten)]
    freshness: Option<Freshness>,
    #[serde(rename = "_meta")]
    meta: Object,
}

#[derive(Default, Deserialize)]
struct Given<'a> {
    #[serde(borrow)]
    contents: Option<&'a RawValue>,
    #[serde(borrow)]
    messages: Option<&'a RawValue>,
    description: Option<String>,
    #[serde(rename = "_meta", borrow)]
    meta: Option<&'a RawValue>,
}

/// Returns the result of reading a resource or prompt. A Runtime may give any value: a text is one, and everything else is JSON.
///
/// # Errors
/// The refusal, where it failed.
pub fn read(
    revision: Revision,
    sought: Sought,
    name: &str,
    answer: &InvokeResponse,
) -> Result<Reading, Refusal> {
    let json = well_formed(answer.result.as_ref().map(|result| &*result.content_json).unwrap_or_default());
    if let Some(error) = answer.result.as_ref().and_then(|result| result.error.as_ref()) {
        return Err(Refusal::tool_failed(error).about(sought, name));
    }
    let given: Given<'_> = if json.trim_start().starts_with('{') {
        serde_json::from_str(&json).unwrap_or_default()
    } else {
        Given::default()
    };
    let own = || match serde_json::from_str::<String>(&json) {
        Ok(text) => (text, "text/plain"),
        Err(_) => (json.to_string(), "application/json"),
    };
    let mut contents = None;
    let mut messages = None;
    let mut freshness = None;
    if sought == Sought::Prompt {
        messages = Some(given.messages.map(|all| content::messages(revision, all)).unwrap_or_else(|| {
            raw(&json!([{ "role": "user", "content": { "type": "text", "text": own().0 } }]))
        }));
    } else {
        contents = Some(given.contents.map(|all| content::contents(revision, all)).unwrap_or_else(|| {
            let (text, media) = own();
            raw(&json!([{ "uri": name, "mimeType": media, "text": text }]))
        }));
        // It may hold something else at any time.
        freshness = Some(Freshness::of(revision, 0));
    }
    let meta = extension::passed(given.meta.and_then(|meta| Object::parse(meta.get())));
    let meta = meta.with(extension::EVENT, &answer.event_id);
    Ok(Reading { contents, messages, description: given.description, freshness, meta })
}

/// Returns completions of an argument, as the contract for that says; nothing is proposed where it failed.
#[must_use]
pub fn completed(answer: &InvokeResponse) -> Value {
    let content = answer.result.as_ref().map(|result| &*result.content_json).unwrap_or_default();
    let proposed: Value = serde_json::from_str(&well_formed(content)).unwrap_or_default();
    json!({ "completion": if proposed["values"].is_array() { proposed } else { json!({ "values": [] }) } })
}

/// Returns completions of an argument from the contract alone: with the values that its schema lists.
#[must_use]
pub fn proposed(one: Option<&ToolSummary>, written: &Written) -> Value {
    let schema = one.and_then(|one| serde_json::from_slice::<Value>(&one.parameters_json).ok());
    let listed = schema.map(|schema| schema["properties"][&written.name]["enum"].clone()).unwrap_or_default();
    let listed = listed.as_array().map(Vec::as_slice).unwrap_or_default();
    let fits = |value: &&str| value.starts_with(&written.value);
    let all: Vec<_> = listed.iter().filter_map(Value::as_str).filter(fits).collect();
    let values = &all[..all.len().min(PROPOSED)];
    json!({ "completion": { "values": values, "total": all.len(), "hasMore": all.len() > PROPOSED } })
}

#[cfg(test)]
mod tests {
    use aesp_proto::v1::{FunctionResult, ToolError};

    use super::*;

    fn answer(content: &str) -> InvokeResponse {
        let result = FunctionResult { content_json: content.to_owned().into(), ..FunctionResult::default() };
        InvokeResponse { result: Some(result), event_id: "evt_1".into(), ..InvokeResponse::default() }
    }

    fn shown(sought: Sought, content: &str) -> Value {
        let answer = answer(content);
        serde_json::to_value(read(Revision::Stateless, sought, "a:b", &answer).unwrap()).unwrap()
    }

    #[test]
    fn what_an_mcp_server_holds_comes_out_as_it_was() {
        let given = shown(Sought::Resource, r#"{"contents":[{"uri":"a:b","blob":"AA=="}]}"#);
        let expected = json!({
            "contents": [{"uri": "a:b", "blob": "AA=="}], "ttlMs": 0, "cacheScope": "private", "_meta": {"aesp/eventId": "evt_1"},
        });
        assert_eq!(given, expected);
        let said = shown(Sought::Prompt, r#"{"messages":[],"description":"d"}"#);
        assert_eq!(
            (&said["messages"], &said["description"], said.get("ttlMs")),
            (&json!([]), &json!("d"), None)
        );
    }

    #[test]
    fn any_value_can_be_read() {
        let text = shown(Sought::Resource, r#""hello""#);
        assert_eq!(text["contents"], json!([{"uri": "a:b", "mimeType": "text/plain", "text": "hello"}]));
        assert_eq!(shown(Sought::Resource, r#"{"n":1}"#)["contents"][0]["text"], r#"{"n":1}"#);
        assert_eq!(shown(Sought::Prompt, r#""hello""#)["messages"][0]["content"]["text"], "hello");
    }

    #[test]
    fn a_resource_that_fails_is_named() {
        let error = Some(ToolError { message: "gone".into(), r#type: "TOOL_FAILED".into() });
        let result = Some(FunctionResult { error, ..FunctionResult::default() });
        let failed = InvokeResponse { result, ..InvokeResponse::default() };
        let refusal = read(Revision::Handshake, Sought::Resource, "a:b", &failed).unwrap_err();
        assert_eq!((refusal.code(), &refusal.body()["data"]["uri"]), (-32_603, &json!("a:b")));
    }

    #[test]
    fn values_of_the_contract_are_proposed() {
        let schema = json!({"properties": {"tone": {"enum": ["formal", "friendly", "terse"]}}});
        let prompt = ToolSummary { parameters_json: schema.to_string().into(), ..ToolSummary::default() };
        let written = |name: &str, value: &str| Written { name: name.into(), value: value.into() };
        let found = proposed(Some(&prompt), &written("tone", "f"));
        assert_eq!(
            found["completion"],
            json!({"values": ["formal", "friendly"], "total": 2, "hasMore": false})
        );
        assert_eq!(proposed(Some(&prompt), &written("x", ""))["completion"]["total"], 0);
        assert_eq!(completed(&answer(r#"{"values":["a"]}"#))["completion"]["values"], json!(["a"]));
        assert_eq!(completed(&answer("null"))["completion"]["values"], json!([]));
    }
}
