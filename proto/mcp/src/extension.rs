//! The `_meta` keys defined by MCP and by the Host.

use crate::json::Object;

pub(crate) const VERSION: &str = "io.modelcontextprotocol/protocolVersion";
pub(crate) const CAPABILITIES: &str = "io.modelcontextprotocol/clientCapabilities";
pub(crate) const SERVER: &str = "io.modelcontextprotocol/serverInfo";
pub(crate) const SUBSCRIPTION: &str = "io.modelcontextprotocol/subscriptionId";
pub(crate) const RELATED_TASK: &str = "io.modelcontextprotocol/related-task";
/// The names of extensions in `capabilities.extensions`.
pub(crate) const APPS: &str = "io.modelcontextprotocol/ui";
pub(crate) const TASKS: &str = "io.modelcontextprotocol/tasks";

/// What the Host's own names begin with.
const PREFIX: &str = "aesp/";
/// Of a tool: the version of its contract, and what the contract says of it.
pub(crate) const TOOL_VERSION: &str = "aesp/version";
pub(crate) const RISK: &str = "aesp/risk";
pub(crate) const CLASSIFICATION: &str = "aesp/classification";
pub(crate) const DEVELOPMENT: &str = "aesp/development";
pub(crate) const DEPRECATED: &str = "aesp/deprecated";
/// Of an outcome: the audit record of the answer, and whether an earlier attempt came to it.
pub(crate) const EVENT: &str = "aesp/eventId";
pub(crate) const INVOCATION: &str = "aesp/invocationId";
pub(crate) const REPLAYED: &str = "aesp/replayed";
/// Of an outcome: why there is none.
pub(crate) const ERROR: &str = "aesp/error";

/// Returns whether a key of `_meta` is the Host's, or describes one connection. Some clients ignore the case of keys.
#[must_use]
pub fn is_reserved(key: &str) -> bool {
    let key = key.to_uppercase();
    key.get(..PREFIX.len()).is_some_and(|start| start.eq_ignore_ascii_case(PREFIX))
        || [SERVER, SUBSCRIPTION, RELATED_TASK].iter().any(|reserved| key.eq_ignore_ascii_case(reserved))
}

/// Returns what is passed on of a server's `_meta`.
pub(crate) fn passed(meta: Option<Object>) -> Object {
    let mut meta = meta.unwrap_or_default();
    meta.retain(|key| !is_reserved(key));
    meta
}
