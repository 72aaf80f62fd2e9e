//! Maps the error by which a server of 2025-11-25 sends its user to URLs before a call can succeed.
//!
//! The server's request is over by then. To the Host it is a question all the same, whose answer is a new request.

use aesp_sdk::{CallContext, ToolFailure};
use serde_json::{Map, Value, json};

/// The state of such a question.
const STATE: &str = "aesp-url-elicitation";

/// Returns the question, for a caller that can be asked it.
pub(crate) fn question(message: &str, elicitations: Vec<Value>) -> ToolFailure {
    // Names of one length keep their order.
    let request = |(number, params): (usize, Value)| {
        (format!("url-{number:03}"), json!({ "method": "elicitation/create", "params": params }))
    };
    let requests: Map<_, _> = elicitations.into_iter().enumerate().map(request).collect();
    let asked =
        json!({ "inputRequests": requests, "requestState": STATE, "urlElicitationRequired": message });
    ToolFailure::of_type(ToolFailure::INPUT_REQUIRED, asked.to_string())
}

/// Returns the same as text, for any other caller.
pub(crate) fn text(message: &str, elicitations: &[Value]) -> String {
    let mut lines = vec![message.to_owned(), "The user must open this first; then call again:".to_owned()];
    for one in elicitations {
        let said = |member: &str| one[member].as_str().unwrap_or_default();
        lines.push(format!("{} {}", said("url"), said("message")));
    }
    lines.join("\n")
}

/// Returns whether a call answers such a question.
pub(crate) fn is_answered(context: &CallContext) -> bool {
    context.answers.state.as_deref() == Some(STATE)
}

/// Fails a call whose user has refused to open a URL.
pub(crate) fn check_consent(context: &CallContext) -> Result<(), ToolFailure> {
    if is_answered(context) && context.answers.responses.values().any(|answer| answer["action"] != "accept") {
        return Err(ToolFailure::new(
            "the user did not open the URL that the MCP server needs; the tool did not run",
        ));
    }
    Ok(())
}
