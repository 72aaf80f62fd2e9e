//! A dozen popular MCP servers behind the Host. `make test-mcp-servers` installs them, and runs this without a network.

use std::{collections::BTreeMap, fs, process::Stdio};

use aesp_tests::{Host, McpClient, Process, peers, until};
use anyhow::ensure;
use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    process::Command,
};

use crate::{mcp_servers::calls, mcp_upstreams::aesp};

/// Asks a server for its tools, with no code of the Host's in between.
async fn own_tools(entry: &Value) -> Vec<Value> {
    let mut command = Command::new(entry["command"].as_str().unwrap());
    command.args(entry["args"].as_array().unwrap().iter().filter_map(Value::as_str));
    command
        .envs(entry["env"].as_object().unwrap().iter().map(|(name, value)| (name, value.as_str().unwrap())));
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut input = child.stdin.take().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let hello = json!({ "protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": { "name": "test", "version": "1" } });
    let mut answer = Value::Null;
    for message in [
        json!({ "jsonrpc": "2.0", "id": 1, "method": "initialize", "params": hello }),
        json!({ "jsonrpc": "2.0", "method": "notifications/initialized" }),
        json!({ "jsonrpc": "2.0", "id": 2, "method": "tools/list" }),
    ] {
        input.write_all(format!("{message}\n").as_bytes()).await.unwrap();
        while message["id"].is_number() && answer["id"] != message["id"] {
            answer = serde_json::from_str(&lines.next_line().await.unwrap().expect("it answers"))
                .unwrap_or_default();
        }
    }
    assert!(answer["result"]["nextCursor"].is_null(), "{entry} has more pages");
    answer["result"]["tools"].as_array().unwrap().clone()
}

/// Sorts the words of each default: mcp-atlassian joins a Python set into some, in another order at each start.
fn settle(value: &mut Value) {
    for (name, member) in value.as_object_mut().into_iter().flatten() {
        if let ("default", Some(text)) = (name.as_str(), member.as_str()) {
            let mut words: Vec<_> = text.split(',').collect();
            words.sort_unstable();
            *member = words.join(",").into();
        }
        settle(member);
    }
}

#[tokio::test]
#[ignore = "needs the servers that make test-mcp-servers installs"]
async fn on_request_every_tool_of_popular_servers_is_listed_as_its_server_lists_it() {
    let folder = tempfile::tempdir().unwrap();
    let here = folder.path().display().to_string();
    let entry = |program: std::path::PathBuf, args: &[&str], env: Value| json!({ "command": program, "args": args, "env": env });
    let popular =
        |program: &str, args: &[&str], env: Value| entry(peers::popular(program).unwrap(), args, env);
    let atlassian = json!({
        "JIRA_URL": "https://localhost:1", "JIRA_PERSONAL_TOKEN": "dummy",
        "CONFLUENCE_URL": "https://localhost:1", "CONFLUENCE_PERSONAL_TOKEN": "dummy", "TOOLSETS": "all",
    });
    let servers = json!({
        "filesystem": popular("mcp-server-filesystem", &[&here], json!({})),
        "memory": popular("mcp-server-memory", &[], json!({ "MEMORY_FILE_PATH": format!("{here}/memory") })),
        "thinking": popular("mcp-server-sequential-thinking", &[], json!({})),
        "github": popular("mcp-server-github", &[], json!({ "GITHUB_PERSONAL_ACCESS_TOKEN": "dummy" })),
        "playwright": popular("playwright-mcp", &["--headless"], json!({})),
        "chrome": popular("chrome-devtools-mcp", &["--no-usage-statistics"], json!({ "CHROME_DEVTOOLS_MCP_NO_UPDATE_CHECKS": "1" })),
        "notion": popular("notion-mcp-server", &[], json!({ "NOTION_TOKEN": "dummy" })),
        "kubernetes": popular("mcp-server-kubernetes", &[], json!({ "K8S_SERVER": "https://localhost:1", "K8S_TOKEN": "dummy" })),
        "firecrawl": popular("firecrawl-mcp", &[], json!({ "FIRECRAWL_API_KEY": "dummy" })),
        "context7": popular("context7-mcp", &[], json!({})),
        "atlassian": popular("mcp-atlassian", &[], atlassian),
        "git": entry(peers::server("mcp-server-git").unwrap(), &[], json!({})),
        "time": entry(peers::server("mcp-server-time").unwrap(), &[], json!({})),
    });
    let file = format!("{here}/mcp.json");
    let dir = format!("{here}/bridge");
    fs::write(&file, json!({ "mcpServers": servers }).to_string()).unwrap();
    let host = Host::start().await.unwrap();
    let (code, made, said) = aesp(&host, &["setup", "--servers", &file, "--dir", &dir]).await;
    assert_eq!(code, Some(0), "{said} {}", made["refused"]);

    let client = McpClient::new(&host, made["api_key"].as_str(), None).unwrap().shake_hands().await.unwrap();
    let page = client.ask("tools/list", json!({})).await.unwrap()["result"].take();
    assert!(page["nextCursor"].is_null(), "all are on the first page");
    let mut shown: BTreeMap<_, _> = page["tools"]
        .as_array()
        .unwrap()
        .iter()
        .map(|tool| (tool["name"].as_str().unwrap(), tool.clone()))
        .collect();
    let mut names = Vec::new();
    for (server, entry) in servers.as_object().unwrap() {
        let own = own_tools(entry).await;
        println!("{server}: {} tools", own.len());
        assert!(!own.is_empty(), "{server}");
        for mut tool in own {
            let name = format!("{server}_{}", tool["name"].as_str().unwrap());
            let mut through = shown.remove(name.as_str()).unwrap_or_else(|| panic!("{name} is not listed"));
            [&mut tool, &mut through].into_iter().for_each(settle);
            for member in ["title", "description", "inputSchema", "outputSchema", "annotations", "icons"] {
                assert_eq!(through[member], tool[member], "{member} of {name}");
            }
            names.push(format!("{name}@1.0.0"));
        }
    }
    assert!(shown.is_empty(), "no server lists {:?}", shown.keys());

    // Each pin holds for the servers' next start.
    let mut runtime = host.command();
    runtime.args(["runtime", "mcp", "--enrolled", &dir, "--file", &file]);
    let _runtime = Process::start(runtime, &folder.path().join("bridge.log")).unwrap();
    fs::write(format!("{here}/note"), "governed").unwrap();
    let read = calls(&client, "filesystem_read_text_file", json!({ "path": format!("{here}/note") })).await;
    assert_eq!(read["content"][0]["text"], "governed");
    calls(&client, "memory_read_graph", json!({})).await;
    until("every server has started", async || {
        let (_, connected, _) = aesp(&host, &["runtime", "list", "--tenant", "default"]).await;
        let served = connected["runtimes"][0]["tools"].as_array().unwrap();
        let missing: Vec<_> = names.iter().filter(|name| !served.contains(&json!(name))).collect();
        ensure!(missing.is_empty(), "these are not served: {missing:?}");
        Ok(())
    })
    .await
    .unwrap();
    Box::pin(compare_with_search(&host, made["api_key"].as_str())).await;
}

/// Prints how much of a prompt the servers' tools take with and without search.
async fn compare_with_search(host: &Host, key: Option<&str>) {
    let create = ["toolset", "create", "all", "--tenant", "default", "--tool", "*", "--mode", "search"];
    let (code, _, said) = aesp(host, &create).await;
    assert_eq!(code, Some(0), "{said}");
    let plain = McpClient::new(host, key, None).unwrap();
    let searching = plain.clone().at(format!("{}/all", plain.url())).shake_hands().await.unwrap();
    let mut sizes = Vec::new();
    for (mode, client) in [("without", &plain.shake_hands().await.unwrap()), ("with", &searching)] {
        let list = client.ask("tools/list", json!({})).await.unwrap()["result"].take();
        let bytes = list.to_string().len();
        println!(
            "tools/list {mode} search: {} tools, {bytes} bytes",
            list["tools"].as_array().unwrap().len()
        );
        sizes.push(bytes);
    }
    assert!(sizes[1] * 50 < sizes[0], "{sizes:?}");
    for (query, tool) in
        [("current time in a timezone", "time_get_current_time"), ("git commit log", "git_git_log")]
    {
        let found = searching.call("find_tools", json!({ "query": query }), json!({})).await.unwrap();
        let text = found["content"][0]["text"].as_str().unwrap();
        println!("find_tools {query:?}: {} bytes", text.len());
        assert!(text.contains(&format!(r#""name":"{tool}""#)), "{text}");
    }
    let now = json!({ "name": "time_get_current_time", "arguments": { "timezone": "UTC" } });
    calls(&searching, "call_tool", now).await;
}
