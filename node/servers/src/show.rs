//! `aesp server list`, `show` and `logs`.

use aesp_node_command::{
    console::Format,
    failure::Failure,
    page::Page,
    render::{is_default, to_json},
};
use aesp_proto::{printable_line, v1};
use aesp_sdk::Client;
use serde_json::{Value, json};

use crate::{Scope, oauth::is_personal, oauth_of, openapi::is_rest};

const COLUMNS: &[&str] = &["name", "state", "isolation", "tools", "drafts", "changed", "source", "cause"];
/// How many lines of standard error go with a cause.
const LAST_LINES: usize = 5;
/// For how many servers of a listing they are fetched.
const MAX_LOGS: usize = 20;
/// How much of a command the listing shows, in characters.
const SOURCE_WIDTH: usize = 48;

/// Returns whether the Host, and not a bridge's file, says how the server is reached.
#[must_use]
pub fn is_managed(server: &v1::Server) -> bool {
    server.definition.as_ref().is_some_and(|one| one.remote.is_some() || one.program.is_some())
}

/// Returns a server's isolation. One without a definition is shared.
#[must_use]
pub fn isolation_of(server: &v1::Server) -> v1::ServerIsolation {
    server.definition.as_ref().map_or(v1::ServerIsolation::Shared, v1::ServerDefinition::isolation)
}

/// Returns the value of `--isolation` that means this.
#[must_use]
pub fn isolation_name(isolation: v1::ServerIsolation) -> &'static str {
    match isolation {
        v1::ServerIsolation::Unspecified | v1::ServerIsolation::User => "user",
        v1::ServerIsolation::Session => "session",
        v1::ServerIsolation::Shared => "shared",
    }
}

/// Fetches the lines of standard error for the first servers that are in trouble, if the caller may read them.
pub async fn add_log_lines(client: &Client, tenant: &str, servers: &mut [v1::Server]) {
    let troubled = servers.iter_mut().filter(|server| server.statuses.iter().any(is_troubled));
    for server in troubled.take(MAX_LOGS) {
        let request = v1::GetServerLogsRequest { tenant_id: tenant.into(), name: server.name.clone() };
        let Ok(answer) = client.servers().get_server_logs(request).await else { return };
        server.statuses = answer.into_inner().statuses;
    }
}

fn is_troubled(status: &v1::ServerStatus) -> bool {
    status.state() != v1::ServerState::Serving
}

/// Returns the last lines of standard error at a bridge where the server is not serving, safe for a terminal.
#[must_use]
pub fn last_lines(server: &v1::Server) -> Vec<String> {
    let troubled = server.statuses.iter().filter(|status| is_troubled(status));
    let lines = troubled.map(|status| status.log_lines.as_slice()).find(|lines| !lines.is_empty());
    let mut lines = lines.unwrap_or_default().to_vec();
    // A server that keeps failing writes the same at each start.
    lines.dedup();
    lines[lines.len().saturating_sub(LAST_LINES)..].iter().map(|line| printable_line(line)).collect()
}

/// Returns what each caller must do first, if the server takes their own credentials.
pub(crate) fn credential_step(server: &v1::Server) -> Option<String> {
    if is_personal(server) {
        let open = format!("aesp connection open {}", server.name);
        return Some(format!("each caller connects their account at the first call, or with: {open}"));
    }
    let definition = server.definition.as_ref()?;
    if definition.credential_in.is_empty() || definition.credential.starts_with("audience:") {
        return None;
    }
    let name = match definition.credential.as_str() {
        "" => server.name.to_ascii_lowercase(),
        name => name.to_owned(),
    };
    Some(format!("each caller stores a credential: aesp credential set {name}"))
}

pub(crate) async fn list(scope: &Scope<'_>, page: Page) -> Result<(), Failure> {
    let console = scope.ctx.console;
    let request = v1::ListServersRequest { tenant_id: scope.tenant.clone(), page: page.into() };
    let mut answer = scope.client.servers().list_servers(request).await?.into_inner();
    add_log_lines(&scope.client, &scope.tenant, &mut answer.servers).await;
    if console.format == Format::Json {
        return console.one("ListServersResponse", &answer);
    }
    let rows: Vec<_> = answer.servers.iter().map(row).collect();
    console.listing(&json!({ "servers": rows, "next_cursor": answer.next_cursor }), "servers", COLUMNS)?;
    for server in &answer.servers {
        let lines = last_lines(server);
        if !lines.is_empty() {
            console.note(&format!("\n{} wrote:\n  | {}", server.name, lines.join("\n  | ")))?;
        }
    }
    answer.servers.iter().try_for_each(|server| suggest_upgrade(scope, server))
}

fn row(server: &v1::Server) -> Value {
    json!({
        "name": server.name,
        "state": state_name(server.state()),
        "isolation": isolation_name(isolation_of(server)),
        "tools": server.active_tools,
        "drafts": server.draft_tools,
        "changed": server.changed_tools,
        "source": source(server),
        "cause": server.cause,
    })
}

fn state_name(state: v1::ServerState) -> &'static str {
    match state {
        v1::ServerState::Unspecified => "unknown",
        v1::ServerState::NoBridge => "no bridge",
        v1::ServerState::Starting => "starting",
        v1::ServerState::Serving => "serving",
        v1::ServerState::Failing => "failing",
    }
}

fn source(server: &v1::Server) -> String {
    let source = match &server.definition {
        Some(v1::ServerDefinition { remote: Some(remote), .. }) => remote.url.clone(),
        Some(v1::ServerDefinition { program: Some(program), .. }) => program.command.join(" "),
        _ => "a bridge's file".to_owned(),
    };
    match source.char_indices().nth(SOURCE_WIDTH) {
        Some((end, _)) => format!("{}…", &source[..end]),
        None => source,
    }
}

fn suggest_upgrade(scope: &Scope<'_>, server: &v1::Server) -> Result<(), Failure> {
    let name = &server.name;
    let upgrade = scope.command(&format!("aesp server upgrade {name}"));
    if is_unlisted(server) {
        return scope
            .ctx
            .console
            .note(&format!("\n{name} lists its tools only with a token. Next:  {upgrade}"));
    }
    if server.changed_tools == 0 {
        return Ok(());
    }
    scope.ctx.console.note(&format!("\nThe tools of {name} have changed. Next:  {upgrade}"))
}

/// Returns whether a server with OAuth waits for its first upgrade, without which it has no tools.
#[must_use]
pub fn is_unlisted(server: &v1::Server) -> bool {
    let has_tools = server.active_tools > 0 || server.draft_tools > 0;
    let needs_token = oauth_of(server).is_some() && !is_rest(server);
    needs_token && server.state() == v1::ServerState::Serving && !has_tools
}

pub(crate) async fn show(scope: &Scope<'_>, name: &str) -> Result<(), Failure> {
    print(scope, &scope.with_log_lines(scope.server(name).await?).await)
}

/// Prints a server. The table leaves out what is not set.
pub(crate) fn print(scope: &Scope<'_>, server: &v1::Server) -> Result<(), Failure> {
    let mut shown = to_json("Server", server)?;
    if scope.ctx.console.format == Format::Json {
        return scope.ctx.console.value(&shown);
    }
    shown["tenant_id"] = Value::Null;
    shown["state"] = state_name(server.state()).into();
    shown["definition"]["isolation"] = isolation_name(isolation_of(server)).into();
    for (at, status) in server.statuses.iter().enumerate() {
        shown["statuses"][at]["state"] = state_name(status.state()).into();
        shown["statuses"][at]["log_lines"] = Value::Null;
    }
    let program = server.definition.as_ref().and_then(|definition| definition.program.as_ref());
    if program.and_then(|program| program.network.as_ref()).is_some_and(|network| network.hosts.is_empty()) {
        shown["definition"]["program"]["network"] = "none".into();
    }
    if oauth_of(server).is_some() {
        let grant = if is_personal(server) { "each person logs in" } else { "client credentials" };
        shown["definition"]["remote"]["oauth"]["grant"] = grant.into();
    }
    prune(&mut shown);
    scope.ctx.console.value(&shown)?;
    let lines = last_lines(server);
    if !lines.is_empty() {
        scope.ctx.console.line(&format!("last lines\n  | {}", lines.join("\n  | ")))?;
    }
    suggest_upgrade(scope, server)
}

fn prune(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(prune),
        Value::Object(fields) => {
            // An empty prefix is a setting.
            fields.retain(|name, field| !is_default(field) || (name == "prefix" && field.is_string()));
            fields.values_mut().for_each(prune);
        }
        _ => {}
    }
}

pub(crate) async fn logs(scope: &Scope<'_>, name: String) -> Result<(), Failure> {
    let console = scope.ctx.console;
    let request = v1::GetServerLogsRequest { tenant_id: scope.tenant.clone(), name: name.clone() };
    let answer = scope.client.servers().get_server_logs(request).await?.into_inner();
    if console.format == Format::Json {
        return console.one("GetServerLogsResponse", &answer);
    }
    if answer.statuses.is_empty() {
        return console.note(&format!("no connected bridge runs {name}"));
    }
    for status in &answer.statuses {
        let cause = if status.cause.is_empty() { String::new() } else { format!(": {}", status.cause) };
        let heading = format!("{name} at {}: {}{cause}", status.runtime_id, state_name(status.state()));
        console.line(&format!("== {}", printable_line(&heading)))?;
        status.log_lines.iter().try_for_each(|line| console.line(&printable_line(line)))?;
    }
    Ok(())
}
