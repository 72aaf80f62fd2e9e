//! The `_meta` keys defined by MCP and by the Host.

pub(crate) const VERSION: &str = "io.modelcontextprotocol/protocolVersion";
pub(crate) const CAPABILITIES: &str = "io.modelcontextprotocol/clientCapabilities";
pub(crate) const SERVER: &str = "io.modelcontextprotocol/serverInfo";
pub(crate) const SUBSCRIPTION: &str = "io.modelcontextprotocol/subscriptionId";

/// What the Host's own names begin with.
pub(crate) const PREFIX: &str = "aesp/";
/// Of a tool: the version of its contract, and what the contract says of it.
pub(crate) const TOOL_VERSION: &str = "aesp/version";
pub(crate) const RISK: &str = "aesp/risk";
pub(crate) const CLASSIFICATION: &str = "aesp/classification";
pub(crate) const DEVELOPMENT: &str = "aesp/development";
/// Of an outcome: the audit record of the answer, and whether an earlier attempt came to it.
pub(crate) const EVENT: &str = "aesp/eventId";
pub(crate) const INVOCATION: &str = "aesp/invocationId";
pub(crate) const REPLAYED: &str = "aesp/replayed";
/// Of an outcome: why there is none.
pub(crate) const ERROR: &str = "aesp/error";
