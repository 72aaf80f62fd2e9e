//! What MCP Apps say in a tool's `_meta`.
//!
//! Source: the extension `io.modelcontextprotocol/ui`, revision 2026-01-26.

use serde_json::Value;

/// Begins the URI of an app's view.
pub const SCHEME: &str = "ui://";
/// The media type of a view.
pub const MEDIA_TYPE: &str = "text/html;profile=mcp-app";
/// The JSON pointers at which a tool's list entry names its view: the extension's, its deprecated form, and that of OpenAI's Apps SDK.
pub const VIEW_POINTERS: [&str; 3] =
    ["/_meta/ui/resourceUri", "/_meta/ui~1resourceUri", "/_meta/openai~1outputTemplate"];
/// Marks the list entry of a view that only a tool names. It can be read, and clients don't get it in their lists.
pub const UNLISTED: &str = "unlisted";

/// Returns the URIs by which a tool's list entry names its view.
pub fn views(tool: &Value) -> impl Iterator<Item = &str> {
    let named = VIEW_POINTERS.into_iter().filter_map(|pointer| tool.pointer(pointer)?.as_str());
    named.filter(|uri| uri.starts_with(SCHEME))
}

/// Returns whether a tool is meant for the `model`, or for an `app`.
#[must_use]
pub fn is_visible(tool: &Value, audience: &str) -> bool {
    tool["_meta"]["ui"]["visibility"].as_array().is_none_or(|all| all.iter().any(|one| one == audience))
}
