//! The MCP front door: streamable HTTP at `/mcp`, on any node.
//!
//! What is said is read and written by `aesp-mcp`; what is asked goes to `AgentService`. Clients that send `initialize` get a session of
//! their own, which is an AESP session and is found at any node; all others work in the standing session of their account.

mod answers;
mod batch;
mod call;
mod complete;
mod conversations;
mod endpoint;
mod events;
mod flow;
mod listen;
mod metadata;
mod metrics;
mod notifications;
mod post;
mod relay;
mod sessions;
mod subscribed;
mod threshold;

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

/// Returns the routes of the door.
pub(super) fn router(
    front: Front,
    config: &Config,
    registry: &Registry,
) -> Result<Router, prometheus::Error> {
    let door = Arc::new(Endpoint::new(front, config, registry)?);
    let knock = middleware::from_fn_with_state(Arc::clone(&door), threshold::knock);
    let routes = with_slashes([
        ("/mcp", post(post::post).get(listen::get).delete(endpoint::delete)),
        // Clients look beside the path first, then at the root.
        ("/.well-known/oauth-protected-resource/mcp", get(metadata::serve)),
        ("/.well-known/oauth-protected-resource", get(metadata::serve)),
    ]);
    Ok(routes.route_layer(knock).with_state(door))
}
