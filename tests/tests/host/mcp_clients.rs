//! MCP's own SDKs as clients, the oldest and the newest, over HTTP and through `aesp mcp stdio`.

use aesp_tests::{World, command::json_of, peers};
use serde_json::json;
use tokio::process::Command;

use crate::mcp_revisions::serve;

/// The blocks of `media` as clients of 2025-03-26 get them, and as later ones do.
const OLD_BLOCKS: [&str; 3] = ["audio", "text", "text"];
const NEW_BLOCKS: [&str; 2] = ["audio", "resource_link"];

async fn connects_lists_and_calls(client: impl Fn() -> anyhow::Result<Command>, blocks: &[&str]) {
    if let Err(error) = client() {
        return peers::skip(&error.to_string());
    }
    let world = World::new().await.unwrap();
    let _worker = serve(&world).await;
    let url = format!("https://localhost:{}/mcp", world.host.https().port());
    for stdio in [false, true] {
        let mut command = client().unwrap();
        command.env("AESP_API_KEY", &world.agent.api_key).env("AESP_CA", world.host.ca());
        if stdio {
            command.arg(world.host.site().binary()).args(["mcp", "stdio", "--url", &url]);
        } else {
            command
                .arg(&url)
                .env("NODE_EXTRA_CA_CERTS", world.host.ca())
                .env("SSL_CERT_FILE", world.host.ca());
        }
        let mut seen = json_of(command).await.unwrap();
        // Some clients drop progress that they read together with the result.
        let progress = seen["progress"].take();
        assert!(stdio || progress == json!([1]), "{progress}");
        let expected =
            json!({"tools": ["echo", "media", "steps"], "media": blocks, "progress": null, "steps": "done"});
        assert_eq!(seen, expected, "stdio: {stdio}");
    }
}

#[tokio::test]
async fn the_oldest_python_client() {
    connects_lists_and_calls(|| peers::mcp_python_client("oldest"), &OLD_BLOCKS).await;
}

#[tokio::test]
async fn the_newest_python_client() {
    connects_lists_and_calls(|| peers::mcp_python_client("newest"), &NEW_BLOCKS).await;
}

#[tokio::test]
async fn the_oldest_typescript_client() {
    connects_lists_and_calls(|| peers::mcp_js_client("mcp-oldest"), &OLD_BLOCKS).await;
}

#[tokio::test]
async fn the_newest_typescript_client_of_version_1() {
    connects_lists_and_calls(|| peers::mcp_js_client("@modelcontextprotocol/sdk"), &NEW_BLOCKS).await;
}

#[tokio::test]
async fn the_newest_typescript_client() {
    connects_lists_and_calls(|| peers::mcp_js_client("@modelcontextprotocol/client"), &NEW_BLOCKS).await;
}
