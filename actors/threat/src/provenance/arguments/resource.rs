//! A repository's file that is read as an MCP resource.

use aesp_destination::decoded;
use serde_json::{Value, json};

/// Returns the arguments with which a tool would read the same file.
///
/// Source: the resource templates of GitHub's MCP server, such as `repo://{owner}/{repo}/refs/heads/{branch}/contents{/path*}`.
pub(super) fn as_file(arguments: &Value) -> Option<Value> {
    let members = arguments.as_object().filter(|members| members.len() == 1)?;
    let (owner, rest) = members.get("uri")?.as_str()?.strip_prefix("repo://")?.split_once('/')?;
    let repository = rest.split('/').next()?;
    let (_, path) = rest.split_once("/contents/")?;
    Some(json!({ "owner": owner, "repo": repository, "path": decoded(path) }))
}
