//! MCP servers as they come: imported from a client's file, over every transport, with answers of every kind.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{fs, path::Path};

use aesp_bridge::{BridgeOptions, McpCommand, McpEndpoint, Upstream};
use aesp_sdk::v1::{Outcome, QueryEventsRequest};
use aesp_tests::{Host, McpClient, Process, Trio, World, mcp::Events, peers, reserve_port, soon, until};
use anyhow::ensure;
use axum::http::{HeaderMap, StatusCode};
use serde_json::{Value, json};

use crate::mcp_servers::{adopt, bridge, calls};

const STUB: &str = concat!(env!("AESP_REPOSITORY"), "/tests/peers/mcp_stub.py");

/// Writes what the stub does, and returns its command line.
pub(crate) fn stub(folder: &Path, name: &str, spec: &Value) -> [String; 3] {
    let path = folder.join(format!("{name}.json"));
    fs::write(&path, spec.to_string()).unwrap();
    ["python3".to_owned(), STUB.to_owned(), path.display().to_string()]
}

fn upstream(folder: &Path, spec: &Value) -> Upstream {
    McpCommand::new(stub(folder, "stub", spec)).unwrap().into()
}

pub(crate) fn lists(names: &[&str]) -> Value {
    let tools: Vec<_> = names.iter().map(|name| json!({ "name": name, "inputSchema": {} })).collect();
    json!({ "tools/list": { "tools": tools } })
}

/// Runs `aesp` as the administrator. Returns its exit code, its JSON and its standard error.
pub(crate) async fn aesp(host: &Host, arguments: &[&str]) -> (Option<i32>, Value, String) {
    let mut command = host.command();
    let output =
        command.env("AESP_API_KEY", host.administrator_key()).args(arguments).output().await.unwrap();
    let shown = serde_json::from_slice(&output.stdout).unwrap_or_default();
    (output.status.code(), shown, String::from_utf8_lossy(&output.stderr).into_owned())
}

#[tokio::test]
async fn a_clients_file_is_served_on_three_nodes_and_each_fault_in_it_loses_only_itself() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let entry = |name: &str, spec: Value| {
        let [command, args @ ..] = stub(folder.path(), name, &spec);
        json!({ "command": command, "args": args, "env": { "GIVEN": "1" } })
    };
    let mut partly = lists(&["files.read", "good"]);
    partly["tools/list"]["tools"].as_array_mut().unwrap().push(json!({ "name": "bare" }));
    let many: Vec<_> = (0..600).map(|number| format!("t{number}")).collect();
    let servers = json!({ "mcpServers": {
        "partly": entry("partly", json!({ "lists": partly, "capabilities": ["tools", "prompts"], "needs": "GIVEN" })),
        "crashes": entry("crashes", json!({ "lists": {}, "needs": "SOME_TOKEN" })),
        "many": entry("many", json!({ "lists": lists(&many.iter().map(String::as_str).collect::<Vec<_>>()) })),
    } });
    let [file, dir] = ["mcp.json", "bridge"].map(|name| folder.path().join(name).display().to_string());
    fs::write(&file, servers.to_string()).unwrap();
    let setup = ["setup", "--tenant", "shop", "--servers", &file, "--dir", &dir];
    let (code, made, said) = aesp(&trio.nodes[0], &setup).await;
    assert_eq!((code, made["tools"].as_array().map(Vec::len)), (Some(1), Some(602)), "{said}");
    let refused = made["refused"].as_array().unwrap();
    let names: Vec<_> = refused.iter().map(|one| one["name"].as_str().unwrap()).collect();
    assert_eq!(names, ["partly: prompts/list", "partly: bare", "crashes"]);
    assert!(refused[2]["reason"].as_str().unwrap().contains("SOME_TOKEN is not set"), "{refused:?}");
    let (_, again, said) = aesp(&trio.nodes[1], &setup).await;
    assert_eq!((&again["tools"], &again["api_key"]), (&made["tools"], &Value::Null), "{said}");

    let mut runtime = trio.nodes[0].command();
    runtime.env("AESP_ENDPOINT", trio.nodes.iter().map(Host::url).collect::<Vec<_>>().join(","));
    runtime.args(["runtime", "mcp", "--enrolled", &dir, "--file", &file]);
    let _runtime = Process::start(runtime, &folder.path().join("bridge.log")).unwrap();
    let client = McpClient::new(&trio.nodes[2], made["api_key"].as_str(), None).unwrap();
    let mapped = made["tools"][0].as_str().unwrap();
    assert!(mapped.starts_with("partly_files_read_"), "{mapped}");
    let received = calls(&client, mapped, json!({})).await;
    assert!(
        received["content"][0]["text"].as_str().unwrap().contains(r#""name":"files.read""#),
        "{received}"
    );

    // A server is a toolset by itself, without its prefix.
    let own = client.clone().at(format!("{}/partly", client.url()));
    let listed = own.ask("tools/list", json!({})).await.unwrap();
    let names = listed["result"]["tools"].as_array().unwrap().iter().filter_map(|tool| tool["name"].as_str());
    assert_eq!(Vec::from_iter(names), [mapped.strip_prefix("partly_").unwrap(), "good"]);
    calls(&own, "good", json!({})).await;
    let outside = own.ask("tools/call", json!({ "name": "many_t599" })).await.unwrap();
    assert_eq!(outside["error"]["data"]["code"], "TOOL_NOT_FOUND", "{outside}");

    trio.nodes[0].process().kill().await.unwrap();
    calls(&client, "many_t599", json!({})).await;
}

#[tokio::test]
async fn what_a_server_answers_arrives_as_it_was_or_fails_at_once() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let numbers = r#"{"wide": 100000000000000000001, "float": 0.70, "unsigned": 18446744073709551615}"#;
    let failure = json!({ "content": [{ "type": "text", "text": "frame\n".repeat(2_000) }], "structuredContent": { "status": 409 }, "isError": true });
    let results = json!({
        "numbers": format!(r#"{{"content": [], "structuredContent": {numbers}}}"#),
        "fails": failure.to_string(),
        "cut": r#"{"content": [{"type": "text", "text": "cut \ud83d"}]}"#,
        "nan": r#"{"content": [], "structuredContent": {"n": NaN}}"#,
    });
    let server = upstream(
        folder.path(),
        &json!({ "lists": lists(&["same", "numbers", "fails", "cut", "nan"]), "results": results }),
    );
    adopt(&world, &server, "1.0.0", "").await;
    let _bridge = bridge(&world, vec![BridgeOptions::new(server)]).await;
    let client =
        McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap().shake_hands().await.unwrap();
    assert_eq!(calls(&client, "cut", json!({})).await["content"][0]["text"], "cut \u{fffd}");

    let raw = async |name: &str, arguments: &str| {
        let params = format!(
            r#"{{"name": "{name}", "arguments": {arguments}, "_meta": {{"aesp/idempotencyKey": "{name}"}}}}"#
        );
        let body = format!(r#"{{"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {params}}}"#);
        let request = client.post().header("content-type", "application/json").body(body);
        request.send().await.unwrap().text().await.unwrap()
    };
    let answer = raw("numbers", "{}").await;
    assert!(answer.contains(numbers), "{answer}");
    let answer = raw("same", "{\"id\":\n100000000000000000001}").await;
    assert!(answer.contains(":100000000000000000001}"), "{answer}");
    let answer = raw("same", "{\"id\":\n100000000000000000002}").await;
    assert!(answer.contains("STATE_CONFLICT"), "it is no repeat of the call before: {answer}");

    let failed = client.call("fails", json!({}), json!({})).await.unwrap();
    assert!(failure.as_object().unwrap().iter().all(|(name, value)| failed[name] == *value), "{failed}");
    let fails = async |name: &str, arguments: Value, why: &str| {
        let failed = soon("the call fails", client.call(name, arguments, json!({}))).await.unwrap().unwrap();
        assert!(failed["isError"] == true && failed["content"].to_string().contains(why), "{failed}");
    };
    fails("nan", json!({}), "not valid JSON").await;
    fails("same", json!({ "size": 4 << 20 }), "limits.message_bytes").await;
    let size = (4 << 20) - 2_000;
    let large = client.call("same", json!({ "size": size }), json!({})).await.unwrap();
    assert_eq!(large["content"][0]["text"].as_str().map(str::len), Some(size));
}

#[tokio::test]
async fn a_server_over_either_http_transport_reports_progress_and_is_used_again_after_a_restart() {
    if peers::everything().is_err() {
        return peers::skip("the MCP servers are not there: run scripts/install-peers");
    }
    for (transport, path) in [("streamableHttp", "mcp"), ("sse", "sse")] {
        let world = World::new().await.unwrap();
        let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
        let port = reserve_port().unwrap();
        let start = async || {
            let mut everything = peers::mcp_js("mcp-server-everything", None).unwrap();
            everything.arg(transport).env("PORT", port.to_string());
            let process = Process::start(everything, &world.host.folder().join("everything.log")).unwrap();
            process.listening(port).await.unwrap();
            process
        };
        let mut process = start().await;
        let mut options =
            BridgeOptions::new(McpEndpoint::new(&format!("http://localhost:{port}/{path}")).unwrap());
        options.selection.prefix = format!("{path}_");
        adopt(&world, &options.upstream, "1.0.0", &options.selection.prefix).await;
        let _bridge = bridge(&world, vec![options]).await;
        let echo = format!("{path}_echo");
        let message = json!({ "message": "there" });
        calls(&client, &echo, message.clone()).await;

        let name = format!("{path}_trigger-long-running-operation");
        let params = json!({ "name": name, "arguments": { "duration": 0.3, "steps": 3 }, "_meta": { "progressToken": "p" } });
        let mut events = Events::of(client.send(2, "tools/call", params).await.unwrap());
        for step in 1..=3 {
            let progress = events.next().await.unwrap().unwrap();
            assert_eq!(progress["params"], json!({ "progressToken": "p", "progress": step, "total": 3 }));
        }
        assert!(events.next().await.unwrap().unwrap()["result"].is_object());

        for is_missed in [false, true] {
            process.kill().await.unwrap();
            if is_missed {
                let missed = client.call(&echo, message.clone(), json!({})).await.unwrap();
                assert!(missed["content"].to_string().contains("did not run"), "{missed}");
            }
            process = start().await;
            let next = client.call(&echo, message.clone(), json!({})).await.unwrap();
            assert_eq!(next["content"][0]["text"], "Echo: there", "{transport}: {next}");
        }
    }
}

#[tokio::test]
async fn an_import_says_401_and_takes_headers_a_timeout_and_tags() {
    let world = World::new().await.unwrap();
    // A stub of a server without sessions, which wants a token.
    let answer = async |headers: HeaderMap, body: String| {
        let request: Value = serde_json::from_str(&body).unwrap();
        let result = json!({ "supportedVersions": ["2026-07-28"], "capabilities": { "tools": {} }, "tools": [{ "name": "a", "inputSchema": {} }] });
        let known = headers.get("authorization").is_some_and(|given| given == "Bearer dummy")
            && headers["mcp-method"] == request["method"].as_str().unwrap();
        known
            .then(|| axum::Json(json!({ "id": request["id"], "result": result })))
            .ok_or(StatusCode::UNAUTHORIZED)
    };
    let router = axum::Router::new()
        .route("/mcp", axum::routing::post(async || axum::response::Redirect::temporary("/mcp/")))
        .route("/mcp/", axum::routing::post(answer));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/mcp", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, router).await });
    let import = ["import", "mcp", "--tenant", "acme", "--url", &url];
    let (code, _, said) = aesp(&world.host, &import).await;
    assert!(code != Some(0) && said.contains("HTTP 401"), "{said}");
    let import = [&import[..], &["--header", "Authorization: Bearer dummy"]].concat();
    let (code, shown, said) =
        aesp(&world.host, &[&import[..], &["--timeout", "90s", "--tag", "web", "--activate"]].concat()).await;
    assert_eq!(code, Some(0), "{said}");
    let draft = &shown["drafts"][0];
    assert_eq!((&draft["timeout_ms"], &draft["approval_status"]), (&json!(90_000), &json!("ACTIVE")));
    assert!(draft["compliance_tags"].as_array().unwrap().contains(&json!("web")), "{draft}");
    // The same tool again is no change, unless something else is asked for.
    assert_eq!(aesp(&world.host, &import).await.0, Some(0));
    assert_eq!(aesp(&world.host, &[&import[..], &["--timeout", "1m"]].concat()).await.0, Some(1));
}

#[tokio::test]
async fn a_default_that_differs_at_each_start_keeps_the_pin_and_a_real_change_is_shown() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let server = |kind: &str| {
        let tool = json!({ "name": "search", "inputSchema": { "properties": { "fields": { "type": kind, "default": "@PID@" } } } });
        upstream(folder.path(), &json!({ "lists": { "tools/list": { "tools": [tool] } } }))
    };
    assert_eq!(adopt(&world, &server("string"), "1.0.0", "").await, ["search"]);
    let running = bridge(&world, vec![BridgeOptions::new(server("string"))]).await;
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    calls(&client, "search", json!({})).await;
    running.abort();
    drop(running.await);

    let _running = bridge(&world, vec![BridgeOptions::new(server("array"))]).await;
    let difference = r#"/inputSchema/properties/fields/type was "string", is "array""#;
    let recorded = until("the refusal is recorded", async || {
        let query = QueryEventsRequest {
            action: "runtime.fulfill".into(),
            outcome: Outcome::Denied.into(),
            ..Default::default()
        };
        let events = world.acme.events(query).await?;
        ensure!(format!("{events:?}").replace('\\', "").contains(difference), "{events:?}");
        Ok(())
    });
    recorded.await.unwrap();
}
