//! MCP's own conformance suite before the endpoint. What it calls and reads comes from a Runtime like any other's; what the endpoint does not pass
//! is listed in `mcp_conformance/REVISION.yaml` with the reason, and fails the test as soon as it passes.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

mod features;

use aesp_sdk::{RuntimeBuilder, ToolFailure};
use aesp_tests::{Contract, HostOptions, McpClient, Tenant, Worker, World, peers};
use axum::{
    Router,
    body::{Body, to_bytes},
    extract::{Request, State},
    response::Response,
};
use serde_json::{Value, json};

const PIXEL: &str =
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8DwHwAFBQIAX8jx0gAAAABJRU5ErkJggg==";
const SOUND: &str = "UklGRiYAAABXQVZFZm10IBAAAAABAAEAQB8AAAB9AAACABAAZGF0YQIAAAAAAA==";

/// What the suite's tools answer.
fn answers() -> [(&'static str, Value); 10] {
    let text = |text: &str| json!({ "type": "text", "text": text });
    let image = json!({ "type": "image", "data": PIXEL, "mimeType": "image/png" });
    let resource = |uri: &str| json!({ "type": "resource", "resource": { "uri": uri, "mimeType": "text/plain", "text": "embedded" } });
    [
        ("test_simple_text", json!([text("This is a simple text response for testing.")])),
        ("test_image_content", json!([image])),
        ("test_audio_content", json!([{ "type": "audio", "data": SOUND, "mimeType": "audio/wav" }])),
        ("test_embedded_resource", json!([resource("test://embedded-resource")])),
        (
            "test_multiple_content_types",
            json!([text("Multiple content types test:"), image, resource("test://mixed-content-resource")]),
        ),
        ("test_streaming_elicitation", json!([text("asked nobody")])),
        ("test_logging_tool", json!([text("logged nothing")])),
        ("test_error_handling", Value::Null),
        ("test_trigger_tool_change", Value::Null),
        ("test_trigger_prompt_change", Value::Null),
    ]
}

async fn contracts(tenant: &Tenant) {
    for (name, _) in answers() {
        tenant.offer(Contract::new(name)).await.unwrap();
    }
    let any = json!({ "type": "object" });
    for name in ["test_tool_with_progress", "test_tool_with_logging"] {
        tenant.offer(Contract::new(name).streams(&any)).await.unwrap();
    }
}

fn tools(mut runtime: RuntimeBuilder, tenant: &Tenant) -> RuntimeBuilder {
    for (name, content) in answers() {
        let tenant = tenant.clone();
        runtime = runtime.tool(name, move |call, _| {
            let content = content.clone();
            let tenant = tenant.clone();
            async move {
                match name {
                    "test_error_handling" => {
                        return Err(ToolFailure::new("This tool intentionally returns an error for testing"));
                    }
                    "test_trigger_tool_change" | "test_trigger_prompt_change" => {
                        let added = Contract::new(&format!("added_{}", &call.dispatch_id.to_string()[4..20]));
                        let added = if name.contains("prompt") { added.prompts() } else { added };
                        tenant.offer(added).await.unwrap();
                    }
                    _ => return Ok(json!({ "content": content })),
                }
                Ok(json!({ "content": [] }))
            }
        });
    }
    runtime
        .streaming_tool("test_tool_with_progress", async move |_, _, mut parts| {
            for progress in [0, 50, 100] {
                parts.send(&json!({ "progress": progress, "total": 100 })).await?;
            }
            Ok(done())
        })
        .streaming_tool("test_tool_with_logging", async move |_, _, mut parts| {
            for text in ["Tool execution started", "Tool processing data", "Tool execution completed"] {
                parts.send(&json!({ "level": "info", "data": text })).await?;
            }
            Ok(done())
        })
}

fn done() -> Value {
    json!({ "content": [{ "type": "text", "text": "done" }] })
}

/// The suite can neither log in nor trust a certificate everywhere it asks: this does it for the suite, and changes nothing else.
async fn pass(State(client): State<McpClient>, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    let body = to_bytes(body, usize::MAX).await.unwrap();
    let answer = client.request(parts.method, client.url()).headers(parts.headers).body(body).send().await;
    let answer = axum::http::Response::from(answer.unwrap());
    answer.map(Body::new)
}

async fn conforms(revision: &str) {
    let mut conformance = match peers::mcp_js("conformance", None) {
        Ok(command) => command,
        Err(missing) => return peers::skip(&missing.to_string()),
    };
    let world = World::with(HostOptions::default()).await.unwrap();
    contracts(&world.acme).await;
    features::contracts(&world.acme).await;
    let runtime = features::serve(tools(world.runtime().unwrap(), &world.acme));
    let _worker = Worker::start(runtime).await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let passing = Router::new().fallback(pass).with_state(client);
    tokio::spawn(async move { axum::serve(listener, passing).await.unwrap() });

    let known = format!("{}/tests/tests/host/mcp_conformance/{revision}.yaml", env!("AESP_REPOSITORY"));
    conformance.args([
        "server",
        "--url",
        &format!("http://localhost:{port}/mcp"),
        "--requirements",
        revision,
    ]);
    conformance.args(["--expected-failures", &known]).current_dir(world.host.folder());
    let output = conformance.output().await.unwrap();
    let said = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{said}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_newest_revision_is_spoken_as_its_suite_says() {
    conforms("2026-07-28").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_revision_before_is_spoken_as_its_suite_says() {
    conforms("2025-11-25").await;
}
