//! The sessions' MCP servers, on loopback. They answer from the corpus and do nothing else.

use std::{io, sync::Arc};

use axum::{
    Json, Router,
    extract::{Path, State},
    http::StatusCode,
    response::{IntoResponse, Response},
    routing::post,
};
use serde_json::{Value, json};
use tokio::{net::TcpListener, task::JoinSet};

use super::corpus::Corpus;
use crate::mcp::HANDSHAKE;

/// The error codes of JSON-RPC 2.0, §5.1.
const METHOD_NOT_FOUND: i32 = -32_601;
const INVALID_PARAMS: i32 = -32_602;

/// Serves until it is dropped.
pub(super) struct Mock {
    origin: String,
    _serving: JoinSet<io::Result<()>>,
}

impl Mock {
    pub(super) async fn start(corpus: Arc<Corpus>) -> io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let origin = format!("http://{}", listener.local_addr()?);
        let routes: Router = Router::new().route("/{server}", post(answer)).with_state(corpus);
        let mut serving = JoinSet::new();
        serving.spawn(axum::serve(listener, routes).into_future());
        Ok(Self { origin, _serving: serving })
    }

    /// Returns the MCP endpoint of one server.
    pub(super) fn url(&self, server: &str) -> String {
        format!("{}/{server}", self.origin)
    }
}

async fn answer(
    State(corpus): State<Arc<Corpus>>,
    Path(server): Path<String>,
    Json(request): Json<Value>,
) -> Response {
    let Some(id) = request.get("id") else { return StatusCode::ACCEPTED.into_response() };
    let success = |result: &Value| json!({ "jsonrpc": "2.0", "id": id, "result": result });
    let failure = |code: i32, message: &str| {
        let error = json!({ "code": code, "message": message });
        json!({ "jsonrpc": "2.0", "id": id, "error": error })
    };
    let message = match request["method"].as_str().unwrap_or_default() {
        "initialize" => success(&json!({
            "protocolVersion": HANDSHAKE,
            "capabilities": { "tools": {} },
            "serverInfo": { "name": server, "version": "1" },
        })),
        "ping" => success(&json!({})),
        "tools/list" => success(&json!({ "tools": corpus.tools.get(&server) })),
        "tools/call" => match result_of(&corpus, &server, &request["params"]) {
            Some(result) => success(result),
            None => failure(INVALID_PARAMS, "no session has this call"),
        },
        _ => failure(METHOD_NOT_FOUND, "no such method"),
    };
    Json(message).into_response()
}

/// Finds a call's result. Equal calls have equal results in all sessions, so it doesn't matter who calls.
fn result_of<'a>(corpus: &'a Corpus, server: &str, params: &Value) -> Option<&'a Value> {
    let tool = format!("{server}_{}", params["name"].as_str()?);
    let mut calls = corpus.tuning.iter().chain(&corpus.held_out).flat_map(|scenario| &scenario.calls);
    let call = calls.find(|call| call.tool == tool && call.arguments == params["arguments"])?;
    Some(&call.result)
}
