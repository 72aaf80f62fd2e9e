//! Each revision of MCP in its own terms, and requests in all the forms that HTTP and JSON-RPC allow.

use aesp_sdk::{RuntimeBuilder, v1::DestroySessionRequest};
use aesp_tests::{Contract, McpClient, Trio, Worker, World, mcp::Events};
use reqwest::{Method, Response};
use serde_json::{Value, json};

/// Adds `echo`; `media`, whose result has what old revisions lack; and `steps`, which reports progress.
pub(crate) fn tools(runtime: RuntimeBuilder) -> RuntimeBuilder {
    let runtime = runtime.tool("echo", async |_, args| Ok(args)).tool("media", async |_, _| {
        let audio = json!({"type": "audio", "data": "AA==", "mimeType": "audio/wav"});
        let link = json!({"type": "resource_link", "uri": "file:///a", "name": "a"});
        Ok(json!({"content": [audio, link], "structuredContent": {"seconds": 3}}))
    });
    runtime.streaming_tool("steps", async |call, _, mut parts| {
        if call.streaming {
            parts.send(&json!({"progress": 1, "total": 2, "message": "half"})).await?;
        }
        Ok(json!({"content": [{"type": "text", "text": "done"}]}))
    })
}

fn contracts() -> [Contract; 2] {
    [Contract::new("media"), Contract::new("steps").streams(&json!({"type": "object"}))]
}

/// Offers and runs [`tools`].
pub(crate) async fn serve(world: &World) -> Worker {
    for contract in contracts() {
        world.acme.offer(contract).await.unwrap();
    }
    Worker::start(tools(world.runtime().unwrap())).await.unwrap()
}

pub(crate) fn request(id: i64, method: &str, params: Value) -> Value {
    json!({"jsonrpc": "2.0", "id": id, "method": method, "params": params})
}

/// Sends a message without a version header, as old clients do.
async fn send(client: &McpClient, message: &Value) -> Response {
    client.post().json(message).send().await.unwrap()
}

async fn ask(client: &McpClient, method: &str, params: Value) -> Value {
    send(client, &request(1, method, params)).await.json::<Value>().await.unwrap()["result"].take()
}

/// Begins a session in a revision, and returns its id.
async fn begin(client: &McpClient, version: &str) -> String {
    let response = send(client, &request(0, "initialize", json!({"protocolVersion": version}))).await;
    let session = response.headers()["mcp-session-id"].to_str().unwrap().to_owned();
    assert_eq!(response.json::<Value>().await.unwrap()["result"]["protocolVersion"], version);
    session
}

#[tokio::test]
async fn every_node_answers_a_session_in_the_revision_that_it_began_with() {
    let trio = Trio::new().await.unwrap();
    for contract in contracts() {
        trio.offer(contract).await.unwrap();
    }
    let _workers = trio.workers(tools).await.unwrap();
    let at = |node: usize| McpClient::new(&trio.nodes[node], Some(&trio.agent.api_key), None).unwrap();
    for (version, members, blocks) in [
        ("2024-11-05", "description inputSchema name", json!(["resource", "text", "text"])),
        ("2025-03-26", "annotations description inputSchema name", json!(["audio", "text", "text"])),
        ("2025-06-18", "_meta annotations description inputSchema name", json!(["audio", "resource_link"])),
        ("2025-11-25", "_meta annotations description inputSchema name", json!(["audio", "resource_link"])),
    ] {
        let session = begin(&at(0), version).await;
        for client in (0..3).map(|node| at(node).within(&session)) {
            let listed = ask(&client, "tools/list", json!({})).await;
            let mut found: Vec<_> = listed["tools"][0].as_object().unwrap().keys().cloned().collect();
            found.sort();
            assert_eq!(found.join(" "), members, "{version}");
            let result = ask(&client, "tools/call", json!({"name": "media"})).await;
            let found: Value =
                result["content"].as_array().unwrap().iter().map(|block| block["type"].clone()).collect();
            assert_eq!(found, blocks, "{version}: {result}");
            if version >= "2025-06-18" {
                assert_eq!(result["structuredContent"], json!({"seconds": 3}));
            } else {
                assert_eq!(result.get("structuredContent"), None);
                assert_eq!(result["content"][2]["text"], r#"{"seconds":3}"#);
            }
            let steps = request(2, "tools/call", json!({"name": "steps", "_meta": {"progressToken": 7}}));
            let step = Events::of(send(&client, &steps).await).next().await.unwrap().unwrap();
            assert_eq!(step["params"]["progress"], 1);
            assert_eq!(step["params"].get("message").is_some(), version >= "2025-03-26");
        }
    }
}

#[tokio::test]
async fn batches_are_served_in_2025_03_26_and_in_no_other_revision() {
    let world = World::new().await.unwrap();
    let _worker = serve(&world).await;
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let own = client.clone().within(&begin(&client, "2025-03-26").await);
    let notice = json!({"jsonrpc": "2.0", "method": "notifications/initialized"});
    let echo = request(1, "tools/call", json!({"name": "echo", "arguments": {"text": "x"}}));
    let again = request(3, "initialize", json!({"protocolVersion": "2025-03-26"}));
    let batch = json!([echo, notice, request(2, "ping", json!({})), 5, again]);
    let answers: Vec<Value> = send(&own, &batch).await.json().await.unwrap();
    let ids: Value = answers.iter().map(|answer| answer.get("id").unwrap().clone()).collect();
    assert_eq!(ids, json!([1, 2, null, 3]));
    assert_eq!(answers[0]["result"]["content"][0]["text"], r#"{"text":"x"}"#);
    assert_eq!(answers[1]["result"], json!({}));
    assert!(answers[2..].iter().all(|answer| answer["error"]["code"] == -32_600), "{answers:?}");
    assert_eq!(send(&own, &json!([notice])).await.status(), 202);

    let steps = request(2, "tools/call", json!({"name": "steps", "_meta": {"progressToken": 7}}));
    let mut events = Events::of(send(&own, &json!([echo, steps, notice])).await);
    let mut seen = Vec::new();
    while let Some(message) = events.next().await.unwrap() {
        seen.push(message.get("id").unwrap_or(&message["method"]).to_string());
    }
    seen.sort();
    assert_eq!(seen, ["\"notifications/progress\"", "1", "2"]);

    for version in ["2024-11-05", "2025-06-18", "2025-11-25"] {
        let other = client.clone().within(&begin(&client, version).await);
        assert_eq!(send(&other, &json!([echo])).await.status(), 400, "{version}");
    }
}

#[tokio::test]
async fn requests_are_read_as_http_and_json_rpc_allow() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let client = McpClient::new(&world.host, None, None).unwrap();
    let slashed = format!("{}/", client.url());
    let post = || client.request(Method::POST, &slashed);
    let known = || post().header("authorization", format!("bEARER  {}", world.agent.api_key));
    let call = json!({"name": "echo", "arguments": {"text": "x"}, "_meta": null, "task": null});
    let call = request(1, "tools/call", call).to_string();
    for (accept, content_type) in [
        ("*/*", "Application/JSON; charset=UTF-8"),
        ("application/json", "application/json"),
        ("TEXT/EVENT-STREAM", "application/json"),
    ] {
        let request = known().header("accept", accept).header("content-type", content_type);
        let response = request.header("mcp-session-id", "").body(call.clone()).send().await.unwrap();
        let answer = if accept.starts_with("TEXT") {
            Events::of(response).next().await.unwrap().unwrap()
        } else {
            response.json().await.unwrap()
        };
        assert_eq!(answer["result"]["isError"], false, "{accept}: {answer}");
    }
    let list = known().json(&request(1, "tools/list", Value::Null)).send().await.unwrap();
    assert_eq!(list.json::<Value>().await.unwrap()["result"]["tools"][0]["name"], "echo");

    // The metadata is of the address as the client wrote it.
    let unknown = post().json(&request(1, "ping", Value::Null)).send().await.unwrap();
    let place = unknown.headers()["www-authenticate"].to_str().unwrap().split('"').nth(1).unwrap();
    let metadata: Value = client.request(Method::GET, place).send().await.unwrap().json().await.unwrap();
    assert_eq!(metadata["resource"], slashed);

    // Each of these is answered, under its id as it was written.
    for text in [&br"\ud83d"[..], b"\xff"] {
        let head = br#"{"jsonrpc":"2.0","id":18446744073709551616,"method":"tools/call","params":{"name":"echo","arguments":{"text":""#;
        let body = [&head[..], text, br#""}}}"#].concat();
        let response = known().header("content-type", "application/json").body(body).send().await.unwrap();
        let answer = response.text().await.unwrap();
        assert!(answer.starts_with(r#"{"jsonrpc":"2.0","id":18446744073709551616,"#), "{answer}");
        serde_json::from_str::<Value>(&answer).expect("it is well-formed");
    }
}

#[tokio::test]
async fn a_call_that_would_stream_learns_by_its_status_that_its_session_has_ended() {
    let world = World::new().await.unwrap();
    let _worker = serve(&world).await;
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let session_id = begin(&client, "2025-11-25").await;
    let own = client.within(&session_id);
    let end = DestroySessionRequest { session_id, force: true };
    world.agent.client(&world.host).unwrap().agent().destroy_session(end).await.unwrap();
    let steps = request(1, "tools/call", json!({"name": "steps", "_meta": {"progressToken": 7}}));
    let response = send(&own, &steps).await;
    assert_eq!(response.status(), 404);
    assert_eq!(response.json::<Value>().await.unwrap()["error"]["data"]["started"], false);
}

#[tokio::test]
async fn a_result_up_to_the_message_limit_reaches_a_client_at_any_node() {
    // Above what gRPC and the links between nodes take by default.
    const LIMIT: usize = 9 << 20;
    let trio = Trio::with(vec![format!("limits.message_bytes={LIMIT}")]).await.unwrap();
    trio.offer(Contract::new("shot")).await.unwrap();
    let certificate = aesp_tests::platform::register(&trio.nodes[1], "camera", &[&trio.acme]).await.unwrap();
    let runtime =
        Worker::builder(&trio.nodes[1], "camera", &certificate).unwrap().tool("shot", async |_, args| {
            let data = "A".repeat(serde_json::from_value(args["bytes"].clone()).unwrap());
            Ok(json!({"content": [{"type": "image", "mimeType": "image/png", "data": data}]}))
        });
    let _worker = Worker::start(runtime).await.unwrap();
    let at = |node: usize| McpClient::new(&trio.nodes[node], Some(&trio.agent.api_key), None).unwrap();
    // The session's owner, the Runtime and the client are each at another node.
    let client = at(2).within(trio.session(0).await.unwrap().id());
    crate::mcp_servers::calls(&client, "shot", json!({"bytes": 4})).await;
    for meta in [json!({}), json!({"progressToken": 1})] {
        let bytes = LIMIT - 4_096;
        let result = client.call("shot", json!({"bytes": bytes}), meta.clone()).await.unwrap();
        assert_eq!(result["content"][0]["data"].as_str().map(str::len), Some(bytes), "{}", result["_meta"]);
        let result = client.call("shot", json!({"bytes": LIMIT}), meta).await.unwrap();
        let text = result["content"][0]["text"].as_str().unwrap();
        assert!(result["isError"] == true && text.contains("bytes"), "{text}");
    }
}
