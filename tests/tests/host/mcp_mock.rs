//! An MCP server over HTTP that reports who calls it, and quotes the request in its errors.
#![expect(clippy::disallowed_methods, reason = "the server ends with the test")]

use axum::{
    Router,
    http::{HeaderMap, StatusCode, Uri},
};
use serde_json::{Value, json};
use tokio::net::TcpListener;

/// Starts the server, and returns its origin. Below `/gone` it answers 404.
pub(crate) async fn start() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let origin = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, Router::new().fallback(answer)).into_future());
    origin
}

async fn answer(uri: Uri, headers: HeaderMap, body: String) -> (StatusCode, String) {
    let caller = headers.get("authorization").map_or("nobody", |value| value.to_str().unwrap());
    let quoted = format!("cannot serve {uri} for {caller}");
    let request: Value = serde_json::from_str(&body).unwrap_or_default();
    if uri.path().starts_with("/gone") {
        return (StatusCode::NOT_FOUND, quoted);
    }
    let Some(id) = request.get("id") else { return (StatusCode::ACCEPTED, String::new()) };
    let text = json!({ "type": "text", "text": caller });
    let tool = |name: &str| json!({ "name": name, "inputSchema": { "type": "object" } });
    let result = match request["method"].as_str().unwrap() {
        "initialize" => json!({
            "protocolVersion": "2025-11-25",
            "capabilities": { "tools": {}, "resources": {}, "prompts": {} },
        }),
        "tools/list" => json!({ "tools": [tool("whoami"), tool("refuses"), tool("crashes")] }),
        "resources/list" => json!({ "resources": [{ "uri": "mock://me", "name": "me" }] }),
        "resources/templates/list" => json!({ "resourceTemplates": [] }),
        "prompts/list" => json!({ "prompts": [{ "name": "greet" }] }),
        "resources/read" => json!({ "contents": [{ "uri": "mock://me", "text": caller }] }),
        "prompts/get" => json!({ "messages": [{ "role": "user", "content": text }] }),
        "tools/call" if request["params"]["name"] == "whoami" => json!({ "content": [text] }),
        "tools/call" if request["params"]["name"] == "crashes" => {
            return (StatusCode::INTERNAL_SERVER_ERROR, quoted);
        }
        _ => {
            let error = json!({ "code": -32_000, "message": quoted });
            return (StatusCode::OK, json!({ "jsonrpc": "2.0", "id": id, "error": error }).to_string());
        }
    };
    (StatusCode::OK, json!({ "jsonrpc": "2.0", "id": id, "result": result }).to_string())
}
