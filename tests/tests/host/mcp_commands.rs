//! An MCP server brought into service by the command line, as docs/guides/bridge.md says.

use std::fs;

use aesp_tests::{McpClient, Process, World, command::json_of};
use serde_json::{Value, json};

use crate::mcp_servers::calls;

/// Has a second tool for clients that can be asked, and says what it was started with.
const SERVER: &str = r#"import json, os, socket, sys

def network():
    try:
        socket.socket()
        return "a network"
    except OSError:
        return "no network"

tools = [{"name": "read", "inputSchema": {"type": "object"}}]
for line in sys.stdin:
    ask = json.loads(line)
    if "id" not in ask: continue
    if ask["method"] == "initialize":
        answer = {"protocolVersion": "2025-11-25", "capabilities": {"tools": {}}, "serverInfo": {"name": "s", "version": "1"}}
        if "elicitation" in ask["params"]["capabilities"]: tools.append({**tools[0], "name": "ask"})
    elif ask["method"] == "tools/list":
        answer = {"tools": tools}
    else:
        answer = {"content": [{"type": "text", "text": os.environ.get("TOKEN", "nobody's") + ", " + network() + ", " + os.environ["SHARED"]}]}
    print(json.dumps({"jsonrpc": "2.0", "id": ask["id"], "result": answer}), flush=True)
"#;

#[tokio::test]
async fn the_command_line_imports_confines_and_runs_a_server_with_its_callers_credentials() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str, text: &str| {
        let path = folder.path().join(name);
        fs::write(&path, text).unwrap();
        path.display().to_string()
    };
    let aesp = async |key: &str, arguments: &[&str]| -> Value {
        let mut command = world.host.command();
        command.env("AESP_API_KEY", key).args(["--tenant", world.acme.id()]).args(arguments);
        json_of(command).await.unwrap()
    };
    let administrator = world.host.administrator_key();
    let server = file("server.py", SERVER);
    let asked = ["import", "mcp", "--prefix", "my_", "--may-ask", "elicitation", "--from-server", "--"];
    let imported = aesp(administrator, &[&asked[..], &["python3", &server]].concat()).await;
    let drafts = imported["drafts"].as_array().unwrap();
    assert_eq!(drafts.len(), 2, "it has more tools for who can be asked: {imported}");
    assert!(drafts.iter().all(|draft| draft["traits"].to_string().contains("elicitation")), "{imported}");

    let contract = json!({
        "name": "my_read", "version": "1.1.0", "description": "Reads.", "classification": "INTERNAL",
        "effects": "read_only", "risk": "low", "timeout_ms": 10_000, "parameters": { "type": "object" }, "return_type": true, "traits": { "credential": "tools" },
    });
    aesp(administrator, &["tool", "create", "-f", &file("contract.json", &contract.to_string())]).await;
    aesp(administrator, &["tool", "activate", "my_read", "1.1.0"]).await;
    let (_, documented) =
        include_str!("../../../docs/guides/mcp.md").split_once("```json\n{\n  \"name\"").unwrap();
    let documented = format!("{{\"name\"{}", documented.split_once("```").unwrap().0);
    aesp(administrator, &["tool", "create", "-f", &file("handbook.json", &documented)]).await;

    let shared = file("shared", "by reference");
    let servers = format!(
        "[[servers]]\ncommand = [\"python3\", {server:?}]\nprefix = \"my_\"\nnetwork = false\ncredential_in = \"TOKEN\"\n\
         secrets = {{ SHARED = \"file:{shared}\" }}\n"
    );
    let mut bridge = world.host.command();
    bridge.env("AESP_CLIENT_CERT", &world.certificate.certificate);
    bridge.env("AESP_CLIENT_KEY", &world.certificate.key);
    bridge.args(["runtime", "mcp", "--runtime-id", "worker", "--file", &file("bridge.toml", &servers)]);
    let _bridge = Process::start(bridge, &world.host.folder().join("bridge.log")).unwrap();

    aesp(&world.agent.api_key, &["credential", "set", "tools", "-f", &file("token", "s3cr3t\n")]).await;
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let read = calls(&client, "my_read", json!({})).await;
    assert_eq!(read["content"][0]["text"], "s3cr3t, no network, by reference", "{read}");
    let listed = aesp(&world.agent.api_key, &["credential", "list"]).await;
    assert!(listed.to_string().contains("tools") && !listed.to_string().contains("s3cr3t"), "{listed}");
}
