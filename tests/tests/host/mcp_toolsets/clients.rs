//! MCP's own SDKs as a toolset's clients, each at another node.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use aesp_tests::{Contract, Process, Trio, peers};
use serde_json::{Value, json};
use tokio::process::Command;

use super::{run, url};

/// Short names and real ones, of tools that are permitted or not, and in the toolset or not.
const NAMES: &str = "say,echo,whisper,secret,outside,later";

/// Returns the Python client, the TypeScript client, and that again through the relay as `aesp connect` configures it.
async fn clients(trio: &Trio) -> anyhow::Result<[Command; 3]> {
    let mut python = peers::mcp_python_script("newest", "mcp_toolset.py")?;
    python.arg(NAMES).arg(url(&trio.nodes[0], "/mcp/team"));

    let mut direct = peers::mcp_js_script("mcp-toolset.mjs")?;
    let shown = run(&trio.nodes[1], &format!("connect vscode team --url {}", url(&trio.nodes[1], ""))).await;
    direct.arg(NAMES).arg(shown["document"]["servers"]["aesp-team"]["url"].as_str().unwrap());

    let mut relayed = peers::mcp_js_script("mcp-toolset.mjs")?;
    let line =
        format!("connect cursor team --stdio --key-env AESP_API_KEY --url {}", url(&trio.nodes[2], ""));
    let shown = run(&trio.nodes[2], &line).await;
    assert!(!shown.to_string().contains(trio.site.administrator_key()), "it printed the variable's value");
    let entry = &shown["document"]["mcpServers"]["aesp-team"];
    relayed.arg(NAMES).arg(entry["command"].as_str().unwrap());
    relayed.args(entry["args"].as_array().unwrap().iter().filter_map(Value::as_str));
    Ok([python, direct, relayed])
}

async fn seen(client: &mut Process, moment: &str) -> Value {
    let report = |line: &str| serde_json::from_str::<Value>(line.strip_prefix(moment)?).ok();
    client.line("the client reports", report).await.unwrap()
}

#[tokio::test]
async fn real_clients_use_a_toolset_and_get_its_change_but_no_forbidden_tool() {
    if let Err(error) = peers::mcp_python_client("newest").and(peers::mcp_js_script("mcp-toolset.mjs")) {
        return peers::skip(&error.to_string());
    }
    let trio = Trio::new().await.unwrap();
    for name in ["secret", "outside", "later"] {
        trio.offer(Contract::new(name)).await.unwrap();
    }
    trio.acme.role("clerk", &["tool:echo", "tool:outside", "tool:later"]).await.unwrap();
    let clerk = trio.acme.account("clerk", &["clerk"]).await.unwrap();
    let was_reached = Arc::new(AtomicBool::new(false));
    let workers = trio.workers(|runtime| {
        let mut runtime =
            runtime.tool("echo", async |_, args| Ok(args)).tool("later", async |_, args| Ok(args));
        for name in ["secret", "outside"] {
            let was_reached = Arc::clone(&was_reached);
            runtime = runtime.tool(name, move |_, args| {
                was_reached.store(true, Ordering::Relaxed);
                async move { Ok(args) }
            });
        }
        runtime
    });
    let _workers = workers.await.unwrap();
    run(&trio.nodes[0], "toolset create team --tool echo,secret --rename echo=say --rename secret=whisper")
        .await;

    let folder = tempfile::tempdir().unwrap();
    let mut running = Vec::new();
    for (number, mut command) in clients(&trio).await.unwrap().into_iter().enumerate() {
        command.env("AESP_API_KEY", &clerk.api_key);
        for variable in ["AESP_CA", "NODE_EXTRA_CA_CERTS", "SSL_CERT_FILE"] {
            command.env(variable, trio.site.ca());
        }
        running.push(Process::start(command, &folder.path().join(format!("{number}.log"))).unwrap());
    }
    let mut calls = json!({
        "say": "ran",
        "echo": "ran",
        "whisper": "INSUFFICIENT_PERMISSIONS",
        "secret": "INSUFFICIENT_PERMISSIONS",
        "outside": "TOOL_NOT_FOUND",
        "later": "TOOL_NOT_FOUND",
    });
    for client in &mut running {
        assert_eq!(seen(client, "before").await, json!({ "tools": ["say"], "calls": calls }));
    }

    run(&trio.nodes[1], "toolset update team --tool later,secret --rename secret=say").await;
    calls["say"] = json!("INSUFFICIENT_PERMISSIONS");
    calls["echo"] = json!("TOOL_NOT_FOUND");
    calls["whisper"] = json!("TOOL_NOT_FOUND");
    calls["later"] = json!("ran");
    for client in &mut running {
        assert_eq!(seen(client, "after").await, json!({ "tools": ["later"], "calls": calls }));
    }
    assert!(!was_reached.load(Ordering::Relaxed));

    // On the same nodes, since starting three takes most of the time.
    Box::pin(super::sessions::stay_at_their_address(&trio)).await;
}
