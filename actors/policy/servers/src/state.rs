//! Sums up what a server's bridges report of it.

use aesp_proto::v1::{ServerState, ServerStatus};

use crate::Server;

/// A server's state over all bridges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// The best that a bridge reports.
    pub state: ServerState,
    /// Why it is not serving, or what is wrong although it serves.
    pub cause: String,
}

/// Returns the state of the server `name`, which has no row if it is known only by its tag.
#[must_use]
pub fn condition(name: &str, server: Option<&Server>, statuses: &[ServerStatus]) -> Condition {
    let revision = server.map_or(0, |server| server.revision);
    // What a bridge says of an earlier definition says nothing of this one.
    let is_current = |status: &&ServerStatus| status.revision == 0 || status.revision >= revision;
    let current: Vec<&ServerStatus> = statuses.iter().filter(is_current).collect();
    let with = |state: ServerState| current.iter().copied().find(|status| status.state() == state);
    let failing = with(ServerState::Failing);
    if let Some(serving) = with(ServerState::Serving) {
        let cause = failing.map_or_else(|| serving.cause.clone(), fails_at);
        return Condition { state: ServerState::Serving, cause };
    }
    if with(ServerState::Starting).is_some() || current.len() < statuses.len() {
        return Condition { state: ServerState::Starting, cause: failing.map(fails_at).unwrap_or_default() };
    }
    match failing {
        Some(failing) => Condition { state: ServerState::Failing, cause: failing.cause.clone() },
        None => Condition { state: ServerState::NoBridge, cause: no_bridge(name, server) },
    }
}

fn fails_at(status: &ServerStatus) -> String {
    format!("it fails at the bridge {}: {}", status.runtime_id, status.cause)
}

fn no_bridge(name: &str, server: Option<&Server>) -> String {
    let Some(server) = server.filter(|server| !server.is_in_file()) else {
        return "no connected bridge has it in its file; start that bridge: aesp runtime mcp --file FILE"
            .to_owned();
    };
    let mut labels: Vec<String> = server.labels().map(|(label, value)| format!("{label}={value}")).collect();
    labels.sort();
    let why = if !labels.is_empty() {
        format!("no connected bridge has the labels {}", labels.join(", "))
    } else if server.is_program() {
        "a node runs no programs, and no other bridge is connected".to_owned()
    } else {
        "no bridge has taken it up yet".to_owned()
    };
    format!("{why}; aesp server bridge {name} prints the command that starts one")
}
