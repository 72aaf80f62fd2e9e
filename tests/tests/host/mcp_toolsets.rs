//! A toolset at `/mcp/NAME`: its clients, its sessions and its tokens.

mod clients;
mod search;
mod sessions;
mod tokens;

use aesp_tests::{Host, McpClient, command::json_of};
use serde_json::Value;

/// Runs a command about the tenant `acme`, as the platform's administrator.
async fn run(node: &Host, line: &str) -> Value {
    let mut command = node.command();
    command.env("AESP_API_KEY", node.administrator_key());
    command.args(["--output", "json", "--tenant", "acme", "--yes"]).args(line.split(' '));
    json_of(command).await.unwrap()
}

fn url(node: &Host, path: &str) -> String {
    format!("https://localhost:{}{path}", node.https().port())
}

fn client(node: &Host, path: &str, token: &str) -> McpClient {
    McpClient::new(node, Some(token), None).unwrap().at(url(node, path))
}
