//! Recognises results that only say that a node or the Runtime stopped, or gave a call up. The tool may have had its effect all the same.

use aesp_proto::v1::{FunctionResult, ToolResult};

/// The reason with which a stopping node cancels its calls.
pub(crate) const NODE_STOPPED: &str = "the node stopped";
/// How the SDKs and the bridge begin their answer to a cancellation.
const CANCELLED: &str = "the call was cancelled: ";

/// Recognises what the SDKs and the bridge answer in a tool's place, in all releases. It goes by the message too, because a tool
/// may fail with the same types.
pub(crate) fn is_cut_by_stop(result: &ToolResult) -> bool {
    let Some(error) = result.result.as_ref().and_then(|result| result.error.as_ref()) else { return false };
    let is_echo = match error.r#type.as_str() {
        "CANCELLED" => error.message.strip_prefix(CANCELLED) == Some(NODE_STOPPED),
        "SERVICE_UNAVAILABLE" => error.message == "the Runtime has left",
        _ => false,
    };
    is_echo && !result.not_run
}

/// Adds a warning to a result that only says that the Runtime gave the call up, at a cancellation or at its deadline. Returns whether it did.
pub(crate) fn warn_if_given_up(result: &mut FunctionResult) -> bool {
    let Some(error) = result.error.as_mut() else { return false };
    let is_echo = match error.r#type.as_str() {
        "CANCELLED" => error.message.starts_with(CANCELLED),
        "DEADLINE_EXCEEDED" => error.message == "the time of the call was over",
        _ => false,
    };
    if is_echo {
        error.message.push_str("; the tool may have had its effect, so check that before you call it again");
    }
    is_echo
}
