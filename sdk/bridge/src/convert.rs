//! Between what MCP servers answer and what AESP tools return.

use std::collections::BTreeMap;

use aesp_mcp::is_reserved;
use aesp_sdk::ToolFailure;
use serde::Deserialize;
use serde_json::{
    Value, json,
    value::{RawValue, to_raw_value},
};

use crate::{
    fault::{Fault, INVALID_PARAMS, METHOD_NOT_FOUND},
    pass::Outcome,
    url_elicitation,
};

const MESSAGE_BYTES: usize = 4096;
pub(crate) const MAY_HAVE_RUN: &str = "; the tool may have had its effect";

type Members<'a> = BTreeMap<String, &'a RawValue>;

#[derive(Deserialize)]
struct Block {
    text: Option<String>,
}

/// Maps the result of a method: the members that the imported contract has, each as the server wrote it, and `_meta` if the caller
/// takes that.
///
/// # Errors
/// The server's own failure when it says `isError`, or its question.
pub(crate) fn result(method: &str, answer: &RawValue, takes_meta: bool) -> Outcome {
    let mut result = members(answer)?;
    let text = |name: &str| result.get(name).map_or("null", |value| value.get());
    if text("resultType") == "\"input_required\"" {
        let requests = serde_json::from_str(text("inputRequests")).unwrap_or_default();
        return Err(question(
            &requests,
            serde_json::from_str::<String>(text("requestState")).ok().as_deref(),
        ));
    }
    let failed = text("isError") == "true";
    let meta = if takes_meta { result.get("_meta").and_then(|meta| passed(meta)) } else { None };
    let kept: &[&str] = match method {
        "tools/call" => &["content", "structuredContent"],
        "prompts/get" => &["messages", "description"],
        "resources/read" => &["contents"],
        _ => {
            result = members(result.get("completion").copied().unwrap_or(RawValue::NULL))?;
            &["values", "total", "hasMore"]
        }
    };
    result.retain(|name, value| kept.contains(&name.as_str()) && value.get() != "null");
    // Some servers leave an empty list out.
    let list =
        *result.entry(kept[0].to_owned()).or_insert_with(|| serde_json::from_str("[]").expect("is JSON"));
    result.extend(meta.as_deref().map(|meta| ("_meta".to_owned(), meta)));
    let result = to_raw_value(&result).expect("JSON serialises");
    if !failed {
        return Ok(result);
    }
    let blocks: Vec<Block> = serde_json::from_str(list.get()).unwrap_or_default();
    let texts: Vec<_> = blocks.into_iter().filter_map(|block| block.text).collect();
    let message =
        if texts.is_empty() { "the tool failed without a message".to_owned() } else { texts.join("\n") };
    Err(ToolFailure::new(bounded(message)).with_content(result.get()))
}

/// Returns a result's `_meta` without the keys that are not the server's to pass on; nothing if none is left.
fn passed(meta: &RawValue) -> Option<Box<RawValue>> {
    let mut meta = members(meta).ok()?;
    meta.retain(|key, _| !is_reserved(key));
    if meta.is_empty() { None } else { to_raw_value(&meta).ok() }
}

fn members(object: &RawValue) -> Result<Members<'_>, ToolFailure> {
    let read = serde_json::from_str(object.get());
    read.map_err(|_| failure(Fault::Broken("its result is not an object".to_owned())))
}

/// Maps what a server asks of its caller before it answers.
pub(crate) fn question(requests: &Value, state: Option<&str>) -> ToolFailure {
    let mut asked = json!({ "inputRequests": requests });
    if let Some(state) = state {
        asked["requestState"] = state.into();
    }
    ToolFailure::of_type(ToolFailure::INPUT_REQUIRED, asked.to_string())
}

/// Maps a call that got no result. The body of an HTTP error is for the log, not for agents, unless it is a 403.
pub(crate) fn failure(fault: Fault) -> ToolFailure {
    if let Some(failure) = fault.forbidden() {
        return failure;
    }
    let warning = if may_have_run(&fault) { MAY_HAVE_RUN } else { "" };
    let (kind, message) = match fault {
        Fault::Refused { code: INVALID_PARAMS, message } => (ToolFailure::SCHEMA_VIOLATION, message),
        Fault::Refused { code: METHOD_NOT_FOUND, message } => (ToolFailure::NOT_FOUND, message),
        Fault::Refused { message, .. } => (ToolFailure::FAILED, message),
        Fault::UrlRequired { message, elicitations } => {
            (ToolFailure::FAILED, url_elicitation::text(&message, &elicitations))
        }
        Fault::Rejected(rejection) => return rejection.to_failure(),
        Fault::NotRun(cause) => {
            tracing::warn!(cause, "mcp server did not take a call");
            (ToolFailure::UNAVAILABLE, "the MCP server is unavailable; the tool did not run".to_owned())
        }
        Fault::Status { status, .. } => {
            tracing::warn!(%fault, "mcp server failed a call");
            (ToolFailure::TRANSPORT_ERROR, format!("the MCP server answered with HTTP {status}"))
        }
        Fault::Broken(cause) => (ToolFailure::TRANSPORT_ERROR, format!("the MCP server failed: {cause}")),
        Fault::TooLong => (ToolFailure::RESULT_TOO_LARGE, format!("{fault}: ask for less")),
    };
    ToolFailure::of_type(kind, bounded(message) + warning)
}

/// Returns whether the server may have done its work, and only the answer is missing.
fn may_have_run(fault: &Fault) -> bool {
    match fault {
        Fault::Broken(_) | Fault::TooLong => true,
        Fault::Status { status, .. } => status.is_server_error(),
        _ => false,
    }
}

fn bounded(mut text: String) -> String {
    if text.len() > MESSAGE_BYTES {
        text.truncate(text.floor_char_boundary(MESSAGE_BYTES));
        text.push('…');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn called(json: &str) -> Result<String, ToolFailure> {
        result("tools/call", serde_json::from_str(json).expect("is JSON"), false)
            .map(|result| result.get().to_owned())
    }

    #[test]
    fn content_and_structure_pass_as_written_and_nothing_else() {
        let both = r#""content":[{"type":"new","annotations":{"priority":0.70}}],"structuredContent":{"n":100000000000000000001}"#;
        assert_eq!(called(&format!(r#"{{{both},"_meta":{{"secret":1}}}}"#)), Ok(format!("{{{both}}}")));
        assert_eq!(
            called(r#"{"structuredContent":null,"isError":false}"#),
            Ok(r#"{"content":[]}"#.to_owned())
        );
        assert_eq!(called("null").expect_err("is no result").kind(), ToolFailure::TRANSPORT_ERROR);
    }

    #[test]
    fn a_lost_answer_says_that_the_tool_may_have_run() {
        let status = |code: u16| Fault::Status {
            status: code.try_into().unwrap(),
            body: String::new(),
            refusal: None,
            retry_after: None,
        };
        let warns = |fault| failure(fault).message().ends_with(MAY_HAVE_RUN);
        assert!(warns(Fault::Broken("x".repeat(2 * MESSAGE_BYTES))));
        assert!(warns(status(504)));
        assert!(!warns(status(429)));
        assert!(!warns(Fault::NotRun("refused".to_owned())));
    }

    #[test]
    fn meta_passes_to_a_caller_that_takes_it() {
        let answer = r#"{"content":[],"_meta":{"rows":[0.70],"aesp/eventId":"x"}}"#;
        let passed = result("tools/call", serde_json::from_str(answer).unwrap(), true).unwrap();
        assert_eq!(passed.get(), r#"{"_meta":{"rows":[0.70]},"content":[]}"#);
    }

    #[test]
    fn an_error_becomes_a_failure_with_its_text_and_its_content() {
        let content = r#""content":[{"type":"text","text":"no such zone"}]"#;
        let expected = ToolFailure::new("no such zone").with_content(format!("{{{content}}}"));
        assert_eq!(called(&format!(r#"{{{content},"isError":true}}"#)), Err(expected));
        let long = json!({"content": [{"type": "text", "text": "ä".repeat(10_000)}], "isError": true});
        assert!(called(&long.to_string()).expect_err("failed").message().len() <= MESSAGE_BYTES + 3);
    }
}
