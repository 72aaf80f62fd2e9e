//! Metrics of calls, and traces at oteltap, a receiver of OpenTelemetry.

use std::fs;

use aesp_counterpart::program;
use aesp_sdk::ToolFailure;
use aesp_tests::{
    Contract, HostOptions, McpClient, Process, Trio, Worker, World, reserve_port, scrape, until,
};
use anyhow::ensure;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::mcp_upstreams::{aesp, lists, stub};

const TRACE: &str = "0af7651916cd43dd8448eb211c80319c";
const AGENT_SPAN: &str = "b7ad6b7169203331";

#[tokio::test]
async fn calls_are_counted_by_outcome_within_the_bounds_on_labels() {
    let set = vec!["telemetry.tool_labels=1".into()];
    let world = World::with(HostOptions { set, ..HostOptions::default() }).await.unwrap();
    for name in ["fails", "unserved"] {
        world.acme.offer(Contract::new(name)).await.unwrap();
    }
    let runtime = world.runtime().unwrap().tool("echo", async |_, args| Ok(args));
    let runtime = runtime.tool("fails", async |_, _| Err(ToolFailure::of_type("BROKEN", "no")));
    let _worker = Worker::start(runtime).await.unwrap();
    let session = world.session().await.unwrap();
    session.call("invented", json!({})).await.unwrap_err();
    for _ in 0..2 {
        session.call("echo", json!({"text": "a"})).await.unwrap();
    }
    session.call("echo", json!({"text": 1})).await.unwrap_err();
    session.call("fails", json!({})).await.unwrap();
    session.call("unserved", json!({})).await.unwrap_err();

    let value = async |metric: &str| scrape(&world.host, metric).await.unwrap();
    let calls = async |code: &str, outcome: &str, tool: &str| {
        value(&format!(
            r#"aesp_calls_total{{code="{code}",outcome="{outcome}",tenant="acme",tool="{tool}"}}"#
        ))
        .await
    };
    let counted = [
        calls("OK", "success", "echo").await,
        calls("SCHEMA_VIOLATION", "invalid", "echo").await,
        calls("TOOL_NOT_FOUND", "invalid", "other").await,
        calls("TOOL_FAILED", "tool_error", "other").await,
        value(r#"aesp_call_duration_seconds_count{tenant="acme",tool="echo"}"#).await,
        value("aesp_calls_in_flight ").await,
    ];
    assert_eq!(counted.map(|count| count.to_string()), ["2", "1", "1", "1", "3", "0"]);
    assert!(calls("RESOURCE_UNAVAILABLE", "error", "other").await >= 1.0);
    assert!(value("aesp_call_added_seconds_sum").await < value("aesp_call_duration_seconds_sum").await);
    for metric in [
        r#"aesp_call_stage_seconds_count{stage="record"}"#,
        "process_resident_memory_bytes",
        "aesp_tokio_tasks",
    ] {
        assert!(value(metric).await >= 3.0, "{metric}");
    }
    if aesp_tests::on_lmdb() {
        assert!((1.0..value("aesp_store_limit_bytes").await).contains(&value("aesp_store_size_bytes").await));
    }
}

/// Returns the names of a span and of its ancestors, and the id of the parent that wasn't exported.
fn ancestry<'a>(spans: &'a [Value], mut id: &'a str) -> (Vec<&'a str>, &'a str) {
    let mut names = Vec::new();
    while let Some(span) = spans.iter().find(|span| span["spanId"] == id) {
        names.push(span["name"].as_str().unwrap());
        id = span["parentSpanId"].as_str().unwrap();
    }
    (names, id)
}

#[tokio::test]
async fn one_trace_leads_from_the_agent_through_two_nodes_and_the_bridge_to_the_mcp_server() {
    let Some(oteltap) = program("AESP_OTELTAP_BIN", "oteltap", "oteltap") else { return };
    let folder = tempfile::tempdir().unwrap();
    let port = reserve_port().unwrap();
    let log = folder.path().join("spans");
    let mut command = Command::new(oteltap);
    command.arg("--port").arg(port.to_string()).env("PYTHONUNBUFFERED", "1");
    let mut collector = Process::start(command, &log).unwrap();
    collector.listening(port).await.unwrap();
    let address = format!("http://127.0.0.1:{port}");
    let settings =
        vec![format!("telemetry.otlp_endpoint={address}/v1/traces"), "telemetry.sample_ratio=1".into()];
    let trio = Trio::with(settings).await.unwrap();

    let [command, args @ ..] = stub(folder.path(), "s", &json!({ "lists": lists(&["read"]) }));
    let [file, dir] = ["mcp.json", "bridge"].map(|name| folder.path().join(name).display().to_string());
    fs::write(&file, json!({ "mcpServers": { "s": { "command": command, "args": args } } }).to_string())
        .unwrap();
    let (_, made, said) =
        aesp(&trio.nodes[0], &["setup", "--tenant", "shop", "--servers", &file, "--dir", &dir]).await;
    let tool = made["tools"][0].as_str().expect(&said);
    let mut runtime = trio.nodes[2].command();
    runtime.args(["runtime", "mcp", "--enrolled", &dir, "--file", &file, "--otlp-endpoint", &address]);
    let _runtime = Process::start(runtime, &folder.path().join("bridge.log")).unwrap();

    let at = |node: usize| McpClient::new(&trio.nodes[node], made["api_key"].as_str(), None).unwrap();
    let owner = at(0).shake_hands().await.unwrap();
    let gateway = at(1).within(owner.session().unwrap());
    // The stub answers with the request that it got.
    let parent_at_server = async |meta: Value| {
        let answer = gateway.call(tool, json!({"card": "canary-4111"}), meta).await?;
        let request: Value = serde_json::from_str(answer["content"][0]["text"].as_str().unwrap_or_default())?;
        anyhow::Ok(request["params"]["_meta"]["traceparent"].as_str().unwrap().to_owned())
    };
    let begun_here =
        until("the bridge serves", async || parent_at_server(json!({"traceparent": 7})).await).await.unwrap();
    let unsampled = format!("00-{}-{AGENT_SPAN}-00", "5".repeat(32));
    assert_eq!(parent_at_server(json!({"traceparent": unsampled})).await.unwrap(), unsampled);
    let continued =
        parent_at_server(json!({"traceparent": format!("00-{TRACE}-{AGENT_SPAN}-01")})).await.unwrap();
    assert_eq!(&continued[3..35], TRACE);

    let execute = format!("execute_tool {tool}");
    let served = format!("tools/call {tool}");
    let path = vec!["tools/call read", "run", &execute, "forward", &served];
    let text = until("the spans have come", async || {
        let text = fs::read_to_string(&log)?;
        let spans: Vec<Value> = text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
        for (parent, root) in [(&continued, AGENT_SPAN), (&begun_here, "")] {
            let found = ancestry(&spans, &parent[36..52]);
            ensure!(found == (path.clone(), root), "{found:?}");
        }
        let kind_of = |name: &str| spans.iter().find(|span| span["name"] == name).map(|span| &span["kind"]);
        assert_eq!(kind_of(&served).unwrap(), 2, "SPAN_KIND_SERVER");
        assert_eq!(kind_of(&execute).unwrap(), 1, "SPAN_KIND_INTERNAL");
        Ok(text)
    });
    let text = text.await.unwrap();
    assert!(text.contains("mcp.method.name") && text.contains("gen_ai.tool.name"));
    assert!(!text.contains("canary") && !text.contains(&unsampled[3..35]));
    let (_, found, _) =
        aesp(&trio.nodes[1], &["-t", "shop", "audit", "search", "--trace", &begun_here[3..35]]).await;
    assert_eq!(
        found["events"][0]["action"].as_str().map(|action| action.starts_with("tool.")),
        Some(true),
        "{found}"
    );

    collector.kill().await.unwrap();
    parent_at_server(json!({})).await.unwrap();
    until("the export fails without a collector", async || {
        ensure!(scrape(&trio.nodes[0], r#"aesp_job_failures_total{name="trace-export"}"#).await? > 0.0);
        Ok(())
    })
    .await
    .unwrap();
}

#[tokio::test]
async fn a_node_without_a_collector_passes_the_agents_trace_on() {
    let world = World::new().await.unwrap();
    let runtime =
        world.runtime().unwrap().tool("echo", async |call, _| Ok(json!({"text": call.traceparent})));
    let _worker = Worker::start(runtime).await.unwrap();
    let session = world.session().await.unwrap();
    let parent = format!("00-{TRACE}-{AGENT_SPAN}-01");
    for (given, passed) in [(parent.as_str(), parent.as_str()), ("", ""), ("00-no-trace", "")] {
        let result = session.call("echo", json!({"text": ""})).traceparent(given).await.unwrap();
        assert_eq!(result.into_content().unwrap()["text"], passed);
    }
}
