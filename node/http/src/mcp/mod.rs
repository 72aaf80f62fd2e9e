//! The MCP endpoint: streamable HTTP at `/mcp`, and at `/mcp/NAME` for a toolset, on any node.
//!
//! `aesp-mcp` parses and writes the messages; requests go to `AgentService`. A client that sends `initialize` gets its own AESP session,
//! which it can reach through any node. All other clients use their account's default session. An account has only one at a time across the
//! cluster, so a call repeated with the same idempotency key finds the original from any node.
//!
//! A session's MCP revision and toolset are stored in its metadata. Content is converted for older revisions, and a session is refused at
//! any other address than the one where it began.

mod answers;
mod batch;
mod call;
mod complete;
mod confirming;
mod conversations;
mod endpoint;
mod events;
mod flow;
mod keyed;
mod listen;
mod metadata;
mod metrics;
mod names;
mod notifications;
mod outage;
mod post;
mod recent;
mod relay;
mod search;
mod sessions;
mod subscribed;
mod task_runner;
mod tasks;
mod threshold;
mod toolset;
mod unanswered;

use std::sync::Arc;

use aesp_node_config::Config;
use axum::{
    Router, middleware,
    routing::{get, post},
};
use prometheus::Registry;

use super::{Front, with_slashes};
use endpoint::Endpoint;

pub use conversations::Conversations;
pub(crate) use toolset::toolset_segment;

/// Returns the routes of the endpoint.
pub(super) fn router(
    front: Front,
    config: &Config,
    registry: &Registry,
) -> Result<Router, prometheus::Error> {
    let endpoint = Arc::new(Endpoint::new(front, config, registry)?);
    let knock = middleware::from_fn_with_state(Arc::clone(&endpoint), threshold::knock);
    let methods = post(post::post).get(listen::get).delete(endpoint::delete);
    let routes = with_slashes([
        ("/mcp", methods.clone()),
        ("/mcp/{toolset}", methods),
        // Clients look beside the path first, then at the root.
        ("/.well-known/oauth-protected-resource/mcp", get(metadata::serve)),
        ("/.well-known/oauth-protected-resource/mcp/{toolset}", get(metadata::serve)),
        ("/.well-known/oauth-protected-resource", get(metadata::serve)),
    ]);
    Ok(routes.route_layer(knock).with_state(endpoint))
}
