//! Calls of an MCP server's tool that no Runtime fulfils. Such a server usually stays down, so the caller is not told to try again.
//! The Host waits a moment instead, which covers an activation that a peer has not announced yet and a bridge that reconnects.

use std::time::Duration;

use aesp_catalog::Contract;
use aesp_proto::{Error, ErrorCode};
use tokio::time::Instant;

use crate::validated::Validated;

const GRACE: Duration = Duration::from_secs(1);

/// Returns until when the call waits for its first Runtime, if it does.
pub(super) fn grace(call: &Validated) -> Option<Instant> {
    let contract = call.contract.contract();
    let is_mcp = contract.source().is_some() || server(contract).is_some();
    is_mcp.then(|| call.deadline.min(Instant::now() + GRACE))
}

/// Returns what the caller hears. The cause is for administrators only. The code stays retryable, for clients with their own backoff.
pub(super) fn explain(error: aesp_runtime::Error, contract: &Contract) -> Error {
    let aesp_runtime::Error::NoRuntime { name, .. } = &error else { return error.into() };
    match server(contract) {
        Some(server) => Error::new(
            ErrorCode::ResourceUnavailable,
            format!("{name} is not served: no bridge serves it for the MCP server {server}"),
        )
        .remedy(format!("ask an administrator; `aesp server show {server}` says why")),
        None if contract.source().is_some() => {
            Error::new(ErrorCode::ResourceUnavailable, format!("{name} is not served: no bridge serves it"))
                .remedy("ask an administrator; `aesp runtime list` shows which bridges are connected")
        }
        None => error.into(),
    }
}

fn server(contract: &Contract) -> Option<&str> {
    aesp_servers::names_in(contract.tags()).next()
}
