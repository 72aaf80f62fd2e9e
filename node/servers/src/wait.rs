//! Waits until a bridge runs a server's latest revision.

use std::time::Duration;

use aesp_node_command::failure::Failure;
use aesp_proto::{format_duration, printable_line, v1};
use tokio::time::{Instant, sleep};

use crate::{Scope, lacks_oauth, last_lines, oauth_of, openapi::is_rest};

/// How long a failure must last to count: another bridge may be about to start the server.
const FAILURE_GRACE: Duration = Duration::from_secs(2);
/// How long a connected bridge may take to report a new server.
const BRIDGE_GRACE: Duration = Duration::from_secs(5);
/// The same for a node's own bridge, which starts with the tenant's first remote server.
const NODE_GRACE: Duration = Duration::from_secs(15);
const FIRST_POLL: Duration = Duration::from_millis(50);
const LONGEST_POLL: Duration = Duration::from_secs(1);

/// How far the bridges have come with a revision, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Progress {
    NoBridge,
    Failing,
    Starting,
    Ready,
}

/// Waits until a bridge serves this revision of the server and has reported its tools. Returns the server as it is then.
///
/// # Errors
/// With the cause and remedy, if the server fails, no bridge runs it, or `timeout` has passed since `began`.
pub(crate) async fn until_ready(
    scope: &Scope<'_>,
    stored: &v1::Server,
    began: Instant,
    timeout: Duration,
) -> Result<v1::Server, Failure> {
    let name = &stored.name;
    let grace = if is_for_nodes(stored) { NODE_GRACE } else { BRIDGE_GRACE };
    let mut first_failure = None;
    let mut is_announced = false;
    let mut poll = FIRST_POLL;
    loop {
        let server = scope.server(name).await?;
        match progress(&server, stored.revision) {
            Progress::Ready => return Ok(server),
            Progress::NoBridge if began.elapsed() >= grace => return Err(no_bridge(scope, &server)),
            Progress::Failing
                if first_failure.get_or_insert_with(Instant::now).elapsed() >= FAILURE_GRACE =>
            {
                return Err(failing(scope, &scope.with_log_lines(server).await));
            }
            Progress::Starting if began.elapsed() >= timeout => {
                let message = format!("{name} has not listed its tools after {}", format_duration(timeout));
                let next = scope.command(&format!("aesp server show {name}"));
                return Err(Failure::local(
                    with_last_lines(message, &scope.with_log_lines(server).await),
                    next,
                ));
            }
            Progress::Starting if !is_announced => {
                is_announced = true;
                scope.ctx.console.note(&format!("{name} is starting …"))?;
            }
            _ => {}
        }
        sleep(poll).await;
        poll = LONGEST_POLL.min(poll * 3 / 2);
    }
}

fn progress(server: &v1::Server, revision: u64) -> Progress {
    // An MCP server with OAuth lists its tools only for an upgrade.
    let has_oauth = oauth_of(server).is_some() && !is_rest(server);
    let at_bridge = |status: &v1::ServerStatus| match status.state() {
        // A server of the bridge's own file has no revision.
        _ if status.revision != 0 && status.revision < revision => Progress::Starting,
        v1::ServerState::Serving if status.tools_reported || has_oauth => Progress::Ready,
        v1::ServerState::Failing => Progress::Failing,
        v1::ServerState::NoBridge => Progress::NoBridge,
        _ => Progress::Starting,
    };
    server.statuses.iter().map(at_bridge).max().unwrap_or(Progress::NoBridge)
}

fn is_for_nodes(server: &v1::Server) -> bool {
    server.definition.as_ref().is_some_and(|one| one.remote.is_some() && one.labels.is_empty())
}

fn no_bridge(scope: &Scope<'_>, server: &v1::Server) -> Failure {
    let definition = server.definition.clone().unwrap_or_default();
    let bridge = aesp_servers::bridge_command(&server.name, &definition);
    let next = format!("start a bridge for it: {}", scope.command(&bridge));
    let cause = if server.cause.is_empty() { "no connected bridge can run it" } else { &server.cause };
    Failure::local(format!("{} is not served: {}", server.name, printable_line(cause)), next)
}

fn failing(scope: &Scope<'_>, server: &v1::Server) -> Failure {
    let name = &server.name;
    let message = format!("{name} fails: {}", printable_line(&server.cause));
    if lacks_oauth(server) {
        let set = scope.command(&format!("aesp server set {name} --oauth"));
        return Failure::local(message, format!("if it wants an OAuth login: {set}"));
    }
    let next = format!(
        "remove the cause, or correct the server: {}",
        scope.command(&format!("aesp server set {name} …"))
    );
    Failure::local(with_last_lines(message, server), next)
}

fn with_last_lines(message: String, server: &v1::Server) -> String {
    last_lines(server).iter().fold(message, |message, line| format!("{message}\n  | {line}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_awaited_revision_counts_and_the_best_bridge_decides() {
        let status = |state: v1::ServerState, revision| v1::ServerStatus {
            state: state.into(),
            revision,
            tools_reported: true,
            ..Default::default()
        };
        let of = |statuses| progress(&v1::Server { statuses, ..Default::default() }, 2);
        assert_eq!(of(vec![]), Progress::NoBridge);
        assert_eq!(of(vec![status(v1::ServerState::Serving, 1)]), Progress::Starting);
        assert_eq!(of(vec![status(v1::ServerState::Failing, 1)]), Progress::Starting);
        assert_eq!(of(vec![status(v1::ServerState::Failing, 2)]), Progress::Failing);
        let mixed = vec![status(v1::ServerState::Failing, 2), status(v1::ServerState::Serving, 2)];
        assert_eq!(of(mixed), Progress::Ready);
    }
}
