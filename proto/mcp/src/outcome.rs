use aesp_proto::{Error, v1::InvokeResponse};
use serde::{Deserialize, Serialize};
use serde_json::{json, value::RawValue};

use crate::{
    Revision, content, extension,
    json::{Object, raw},
    refusal::{described, with_next_step},
    upstream::well_formed,
};

/// What a call came to, as clients read it.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Outcome {
    content: Box<RawValue>,
    #[serde(skip_serializing_if = "Option::is_none")]
    structured_content: Option<Box<RawValue>>,
    is_error: bool,
    #[serde(rename = "_meta")]
    meta: Object,
}

/// A result as MCP servers give it, through a bridge.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Given<'a> {
    #[serde(borrow)]
    content: &'a RawValue,
    #[serde(borrow)]
    structured_content: Option<&'a RawValue>,
    #[serde(rename = "_meta", borrow)]
    meta: Option<&'a RawValue>,
}

#[derive(Deserialize)]
struct Block {
    r#type: String,
}

const BLOCKS: [&str; 5] = ["text", "image", "audio", "resource", "resource_link"];

impl<'a> Given<'a> {
    /// Takes content apart that is content; anything else is a tool's own value.
    fn parse(json: &'a str) -> Option<Self> {
        if !json.trim_start().starts_with('{') {
            return None;
        }
        let given: Self = serde_json::from_str(json).ok()?;
        let blocks: Vec<Block> = serde_json::from_str(given.content.get()).ok()?;
        let known = blocks.iter().all(|block| BLOCKS.contains(&block.r#type.as_str()));
        (known || given.structured_content.is_some()).then_some(given)
    }
}

/// Returns the result of a call that was made, whether its tool succeeded or not.
#[must_use]
pub fn succeeded(revision: Revision, answer: &InvokeResponse) -> Outcome {
    let error = answer.result.as_ref().and_then(|result| result.error.as_ref());
    let json = well_formed(answer.result.as_ref().map(|result| &*result.content_json).unwrap_or_default());
    let mut outcome = match (Given::parse(&json), error) {
        (Some(given), _) => {
            let meta = extension::passed(given.meta.and_then(|meta| Object::parse(meta.get())));
            Outcome { meta, ..Outcome::given(revision, &given) }
        }
        (None, Some(error)) => Outcome::text(&error.message),
        (None, None) => Outcome::own(revision, &json),
    };
    let meta = &mut outcome.meta;
    meta.set(extension::EVENT, &answer.event_id);
    meta.set(extension::INVOCATION, &answer.invocation_id);
    meta.set_some(extension::REPLAYED, answer.replayed.then_some(true));
    meta.set_some(
        extension::ERROR,
        error.map(|error| json!({ "code": "TOOL_FAILED", "type": error.r#type })),
    );
    Outcome { is_error: error.is_some(), ..outcome }
}

/// Returns whether a revision can carry the value as structured content: 2025-06-18 introduced it for objects, 2026-07-28 for any value.
fn carries(revision: Revision, value: &RawValue) -> bool {
    revision == Revision::Stateless || revision >= Revision::Structured && value.get().starts_with('{')
}

/// Reports to the model that its call was not made, and what to do about it. Also programs can read it.
#[must_use]
pub fn refused(error: &Error) -> Outcome {
    let text = with_next_step(error);
    let meta = Object::default().with(extension::ERROR, described(error));
    Outcome { is_error: true, meta, ..Outcome::text(&text) }
}

/// Returns whether a refusal is of the request itself, and not for the model, which can't do anything about it.
#[must_use]
pub fn failed(error: &Error) -> bool {
    use aesp_proto::ErrorCode as E;
    match error.code() {
        // The model can replace an unknown data token by reading the data again.
        E::InvalidRequest => error.told("token").is_none(),
        E::ToolNotFound | E::InternalError | E::ConfigurationError => true,
        _ => false,
    }
}

impl Outcome {
    fn new(content: Box<RawValue>, structured: Option<&RawValue>) -> Self {
        let structured_content = structured.map(RawValue::to_owned);
        Self { content, structured_content, is_error: false, meta: Object::default() }
    }

    pub(crate) fn text(text: &str) -> Self {
        Self::new(raw(&[content::text(text)]), None)
    }

    /// Passes on what an MCP server gave.
    fn given(revision: Revision, given: &Given<'_>) -> Self {
        let blocks = content::blocks(revision, given.content);
        match given.structured_content {
            Some(structured) if carries(revision, structured) => Self::new(blocks, Some(structured)),
            Some(structured) if !content::repeats(given.content, structured) => {
                Self::new(content::with_structured(blocks, structured), None)
            }
            _ => Self::new(blocks, None),
        }
    }

    /// Shows a tool's own value as text, and as structured content.
    fn own(revision: Revision, json: &str) -> Self {
        // A tool that has nothing to say.
        let Ok(value) = serde_json::from_str::<&RawValue>(json) else { return Self::text("") };
        let text = serde_json::from_str::<String>(json).ok();
        let structured_content = carries(revision, value).then(|| value.to_owned());
        Self { structured_content, ..Self::text(text.as_deref().unwrap_or(json)) }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use aesp_proto::{
        ErrorCode,
        v1::{FunctionResult, ToolError},
    };
    use proptest::prelude::*;
    use serde_json::Value;

    use super::*;
    use crate::schema;

    fn answer(content: &str) -> InvokeResponse {
        let result = FunctionResult { content_json: content.to_owned().into(), ..FunctionResult::default() };
        InvokeResponse { result: Some(result), event_id: "evt_1".into(), ..InvokeResponse::default() }
    }

    fn shown(revision: Revision, content: &str) -> Value {
        serde_json::to_value(succeeded(revision, &answer(content))).unwrap()
    }

    #[test]
    fn what_an_mcp_server_gave_comes_out_as_it_was() {
        let image = r#"{"content":[{"type":"image","data":"AA==","mimeType":"image/png"}]}"#;
        let found = shown(Revision::Stateless, image);
        assert_eq!(found["content"][0]["mimeType"], "image/png");
        assert_eq!(found.get("structuredContent"), None);
        let both = r#"{"content":[],"structuredContent":{"n":9}}"#;
        assert_eq!(shown(Revision::Handshake, both)["structuredContent"], json!({"n": 9}));
    }

    #[test]
    fn a_servers_meta_passes_without_the_hosts_keys() {
        let forged = json!({"rows": [1], "aesp/eventId": "x", "AESP/replayed": true, "aeſp/error": 1, extension::SERVER: {}});
        let found = shown(Revision::Handshake, &json!({"content": [], "_meta": forged}).to_string());
        assert_eq!(found["_meta"], json!({"rows": [1], "aesp/eventId": "evt_1", "aesp/invocationId": ""}));
    }

    #[test]
    fn a_tools_own_value_is_structured_and_text() {
        let found = shown(Revision::Handshake, r#"{"n":9}"#);
        assert_eq!(found["structuredContent"], json!({"n": 9}));
        assert_eq!(found["content"], json!([{"type": "text", "text": "{\"n\":9}"}]));
        let text = shown(Revision::Handshake, r#""hello""#);
        assert_eq!((&text["content"][0]["text"], text.get("structuredContent")), (&json!("hello"), None));
        assert_eq!(shown(Revision::Stateless, r#""hello""#)["structuredContent"], "hello");
        let own = r#"{"content":[{"type":"invoice"}]}"#;
        assert_eq!(shown(Revision::Stateless, own)["structuredContent"]["content"][0]["type"], "invoice");
    }

    #[test]
    fn numbers_come_out_digit_for_digit_in_every_revision() {
        let given = r#"{"content":[{"type":"text","text":"a","annotations":{"priority":0.70}}],"structuredContent":{"n":100000000000000000001}}"#;
        for revision in Revision::ALL {
            let written = raw(&succeeded(revision, &answer(given)));
            assert!(written.get().contains(":0.70}") && written.get().contains(":100000000000000000001}"));
        }
    }

    #[test]
    fn structured_content_becomes_text_before_2025_06_18_once() {
        let only = shown(Revision::Batching, r#"{"content":[],"structuredContent":{"n":9}}"#);
        let text = json!([{"type": "text", "text": "{\"n\":9}"}]);
        assert_eq!((&only["content"], only.get("structuredContent")), (&text, None));
        let both = json!({"content": text, "structuredContent": {"n": 9}});
        assert_eq!(shown(Revision::Initial, &both.to_string())["content"], text);
        assert_eq!(shown(Revision::Initial, r#"{"n":9}"#).get("structuredContent"), None);
    }

    #[test]
    fn ill_formed_unicode_does_not_lose_a_result() {
        let given = shown(Revision::Handshake, r#"{"content":[{"type":"text","text":"a\ud83d"}]}"#);
        assert_eq!(given["content"][0]["text"], "a\u{fffd}");
        let result =
            FunctionResult { content_json: b"\"a\xff\"".to_vec().into(), ..FunctionResult::default() };
        let answer = InvokeResponse { result: Some(result), ..InvokeResponse::default() };
        let own = serde_json::to_value(succeeded(Revision::Handshake, &answer)).unwrap();
        assert_eq!(own["content"][0]["text"], "a\u{fffd}");
    }

    #[test]
    fn an_error_result_comes_out_whole() {
        let given =
            json!({"content": [{"type": "image", "data": "AA=="}], "structuredContent": {"status": 409}});
        let mut answer = answer(&given.to_string());
        answer.result.as_mut().unwrap().error =
            Some(ToolError { message: "cut".into(), ..ToolError::default() });
        let found = serde_json::to_value(succeeded(Revision::Handshake, &answer)).unwrap();
        assert_eq!((&found["isError"], &found["content"]), (&json!(true), &given["content"]));
        assert_eq!(found["structuredContent"], given["structuredContent"]);
    }

    #[test]
    fn failures_are_reported_to_the_model() {
        let error = Some(ToolError { message: "no such zone".into(), r#type: "TOOL_FAILED".into() });
        let result = FunctionResult { error, ..FunctionResult::default() };
        let answer = InvokeResponse { result: Some(result), ..InvokeResponse::default() };
        let found = serde_json::to_value(succeeded(Revision::Stateless, &answer)).unwrap();
        assert_eq!((&found["isError"], &found["content"][0]["text"]), (&json!(true), &json!("no such zone")));
        let error = Error::new(ErrorCode::RateLimitExceeded, "too many calls")
            .remedy("call less often")
            .retry_after(Duration::from_millis(1_500));
        let found = serde_json::to_value(refused(&error)).unwrap();
        let text = "too many calls. Next: call less often. Try again in 1.5 s";
        assert_eq!((&found["isError"], &found["content"][0]["text"]), (&json!(true), &json!(text)));
        assert_eq!(found["_meta"]["aesp/error"]["code"], "RATE_LIMIT_EXCEEDED");
    }

    #[test]
    fn an_unknown_data_token_is_reported_to_the_model() {
        let malformed = Error::invalid("the request is malformed");
        assert!(failed(&malformed));
        let unknown = Error::invalid("the token is unknown").detail("token", "<EMAIL_ADDRESS_1>");
        assert!(!failed(&unknown));
    }

    fn value() -> impl Strategy<Value = Value> {
        let block = prop_oneof![
            Just(json!({"type": "text", "text": "x"})),
            Just(json!({"type": "own"})),
            Just(json!(1))
        ];
        let leaf = prop_oneof![
            any::<bool>().prop_map(Value::from),
            any::<i32>().prop_map(Value::from),
            ".{0,4}".prop_map(Value::from)
        ];
        let list = proptest::collection::vec(block, 0..3).prop_map(Value::from);
        let name = prop_oneof![Just("content"), Just("structuredContent"), Just("_meta"), Just("total")];
        let field = prop_oneof![leaf.clone(), list.clone()];
        let object = proptest::collection::btree_map(name.prop_map(str::to_owned), field, 0..3)
            .prop_map(|all| Value::Object(all.into_iter().collect()));
        prop_oneof![leaf, list, object]
    }

    fn contract() -> impl Strategy<Value = Value> {
        let kind = prop_oneof![Just("object"), Just("array"), Just("string"), Just("integer")];
        let names =
            proptest::sample::subsequence(vec!["content", "structuredContent", "_meta", "total"], 0..=4);
        (kind, names.clone(), names, any::<bool>()).prop_map(|(kind, required, known, open)| {
            let blocks = json!({"type": "array", "items": {"type": "object", "required": ["type"]}});
            let properties = known.into_iter().map(|name| (name.to_owned(), if name == "content" { blocks.clone() } else { json!({}) }));
            let properties = Value::Object(properties.collect());
            json!({"type": kind, "required": required, "properties": properties, "additionalProperties": open})
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(2_000))]
        #[test]
        fn what_a_schema_promises_a_result_has(value in value(), contract in contract(), old: bool) {
            let revision = if old { Revision::Handshake } else { Revision::Stateless };
            if jsonschema::is_valid(&contract, &value)
                && let Some(promised) = schema::output(revision, contract)
            {
                let shown = shown(revision, &value.to_string());
                prop_assert!(shown.get("structuredContent").is_some_and(|found| jsonschema::is_valid(&promised, found)));
            }
        }
    }
}
