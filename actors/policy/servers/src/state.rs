//! Sums up what a server's bridges report of it.

use aesp_proto::{
    TenantId,
    v1::{ServerDefinition, ServerState, ServerStatus},
};

use crate::Server;

/// What a bridge says if its operator's rules keep it from trying a server. Such a cause says nothing about the server itself.
const BARRED: [&str; 5] = [
    "is not a public address",
    "plain HTTP is not encrypted",
    "so its address can't be checked",
    "this bridge has no secret",
    "this bridge runs no programs",
];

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
pub fn condition(
    tenant: TenantId,
    name: &str,
    server: Option<&Server>,
    statuses: &[ServerStatus],
) -> Condition {
    let revision = server.map_or(0, |server| server.revision);
    // What a bridge says of an earlier definition says nothing of this one.
    let is_current = |status: &&ServerStatus| status.revision == 0 || status.revision >= revision;
    let current: Vec<&ServerStatus> = statuses.iter().filter(is_current).collect();
    let with = |state: ServerState| current.iter().copied().find(|status| status.state() == state);
    let failures = current.iter().copied().filter(|status| status.state() == ServerState::Failing);
    let failing = failures.min_by_key(|status| is_barred(status));
    if let Some(serving) = with(ServerState::Serving) {
        let cause = match failing {
            Some(failing) if !is_barred(failing) || serving.cause.is_empty() => fails_at(failing),
            _ => serving.cause.clone(),
        };
        return Condition { state: ServerState::Serving, cause };
    }
    if with(ServerState::Starting).is_some() || current.len() < statuses.len() {
        return Condition { state: ServerState::Starting, cause: failing.map(fails_at).unwrap_or_default() };
    }
    match failing {
        Some(failing) => Condition { state: ServerState::Failing, cause: failing.cause.clone() },
        None => Condition { state: ServerState::NoBridge, cause: no_bridge(tenant, name, server) },
    }
}

fn is_barred(status: &ServerStatus) -> bool {
    BARRED.iter().any(|words| status.cause.contains(words))
}

fn fails_at(status: &ServerStatus) -> String {
    format!("it fails at the bridge {}: {}", status.runtime_id, status.cause)
}

fn no_bridge(tenant: TenantId, name: &str, server: Option<&Server>) -> String {
    let Some(server) = server.filter(|server| !server.is_in_file()) else {
        return "no connected bridge has it in its file; start that bridge: aesp runtime mcp --file FILE"
            .to_owned();
    };
    let mut labels: Vec<String> = server.labels().map(|(label, value)| format!("{label}={value}")).collect();
    labels.sort();
    let why = if !labels.is_empty() {
        let ability = if server.is_program() {
            " and runs programs"
        } else if server.is_rest() {
            " and runs REST APIs, which a bridge of an earlier release doesn't"
        } else {
            ""
        };
        format!("no connected bridge has the labels {}{ability}", labels.join(", "))
    } else if server.is_rest() {
        "no bridge has taken it up yet; a bridge of an earlier release runs no REST APIs".to_owned()
    } else if server.is_program() {
        "a node runs no programs, and no connected bridge does".to_owned()
    } else {
        "no bridge has taken it up yet".to_owned()
    };
    format!("{why}; to start one: {} -t {tenant}", bridge_command(name, &server.definition))
}

/// Returns the command line, without its tenant, that registers a bridge which can run the server.
#[must_use]
pub fn bridge_command(name: &str, definition: &ServerDefinition) -> String {
    let label = |(key, value): (&String, &String)| format!(" --label {}", quoted(&format!("{key}={value}")));
    let mut labels: Vec<String> = definition.labels.iter().map(label).collect();
    labels.sort();
    let programs = if definition.program.is_some() { " --allow-programs" } else { "" };
    format!("aesp server bridge {name}{}{programs}", labels.concat())
}

/// Quotes a word for a shell, if it needs that.
#[must_use]
pub fn quoted(word: &str) -> String {
    if word.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.,:/=".contains(letter)) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}
