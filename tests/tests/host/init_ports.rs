//! Commands find the ports that were given to `aesp init`.

use std::{fs, path::Path, process::Stdio};

use aesp_tests::{Process, aesp_binary, reserve_address, soon};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    process::Command,
};

use crate::mcp_upstreams::{lists, stub};

/// A node that `aesp init` configured with free ports, in a folder that is also the user's home.
struct Initialised {
    _node: Process,
    folder: TempDir,
    administrator_key: String,
    grpc_port: u16,
    https_port: u16,
}

/// Returns `aesp` in `folder`, with no address in its environment.
fn aesp(folder: &Path) -> Command {
    let mut command = Command::new(aesp_binary().unwrap());
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("AESP_")) {
        command.env_remove(name);
    }
    command.current_dir(folder).env("HOME", folder).env_remove("XDG_CONFIG_HOME");
    command.env("AESP_OUTPUT", "json").kill_on_drop(true);
    command
}

/// Runs a command that must succeed, and returns its JSON.
async fn run(command: &mut Command) -> Value {
    let output = command.output().await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

impl Initialised {
    async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let grpc = reserve_address().unwrap();
        let https = reserve_address().unwrap();
        let mut init = aesp(folder.path());
        init.args(["init", "--listen-https"]).arg(https.to_string());
        init.arg("--listen-grpc").arg(grpc.to_string());
        init.arg("--listen-metrics").arg(reserve_address().unwrap().to_string());
        let made = run(&mut init).await;
        let administrator_key = made["administrator_api_key"].as_str().unwrap().to_owned();

        let mut command = aesp(folder.path());
        command.arg("node");
        let mut node = Process::start(command, &folder.path().join("node.log")).unwrap();
        node.line("the node listens", |line| line.contains("\"grpc\":").then_some(())).await.unwrap();
        Self { _node: node, folder, administrator_key, grpc_port: grpc.port(), https_port: https.port() }
    }

    fn administrator(&self) -> Command {
        let mut command = aesp(self.folder.path());
        command.env("AESP_API_KEY", &self.administrator_key);
        command
    }
}

#[tokio::test]
async fn commands_find_the_grpc_port_in_the_folder_and_anywhere_after_a_login() {
    let host = Initialised::start().await;
    let listed = run(host.administrator().args(["tenant", "list"])).await;
    assert_eq!(listed["tenants"][0]["name"], "platform");

    run(host.administrator().args(["login", "--ca", "aesp-data/pki/ca.pem"])).await;
    let elsewhere = tempfile::tempdir().unwrap();
    let mut command = aesp(host.folder.path());
    command.current_dir(elsewhere.path()).args(["tenant", "list"]);
    assert_eq!(run(&mut command).await["tenants"][0]["name"], "platform");
}

#[tokio::test]
async fn a_command_that_is_given_its_address_ignores_an_invalid_file() {
    let host = Initialised::start().await;
    let file = host.folder.path().join("aesp-data/aesp.toml");
    let text = fs::read_to_string(&file).unwrap();
    fs::write(&file, format!("{text}\n[lisen]\n")).unwrap();

    let endpoint = format!("https://localhost:{}", host.grpc_port);
    for line in ["tenant list", "login"] {
        run(host.administrator().env("AESP_ENDPOINT", &endpoint).args(line.split(' '))).await;
    }
}

#[tokio::test]
async fn setup_and_the_stdio_relay_find_the_https_port() {
    let host = Initialised::start().await;
    let folder = host.folder.path();
    let [command, args @ ..] = stub(folder, "stub", &json!({ "lists": lists(&["run"]) }));
    let servers = json!({ "mcpServers": { "tiny": { "command": command, "args": args } } });
    fs::write(folder.join("mcp.json"), servers.to_string()).unwrap();

    let made = run(host.administrator().args(["setup", "--servers", "mcp.json"])).await;
    let url = format!("https://localhost:{}/mcp", host.https_port);
    assert_eq!(made["client"]["mcpServers"]["aesp"]["args"], json!(["mcp", "stdio", "--url", url]));

    let mut stdio = aesp(folder);
    stdio.args(["mcp", "stdio"]).env("AESP_API_KEY", made["api_key"].as_str().unwrap());
    let mut relay = stdio.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let params = json!({ "protocolVersion": "2025-06-18", "capabilities": {} });
    let request = json!({ "jsonrpc": "2.0", "id": 0, "method": "initialize", "params": params });
    relay.stdin.as_mut().unwrap().write_all(format!("{request}\n").as_bytes()).await.unwrap();
    let mut lines = BufReader::new(relay.stdout.take().unwrap()).lines();
    let line = soon("the relay answers", lines.next_line()).await.unwrap().unwrap().unwrap();
    let answer: Value = serde_json::from_str(&line).unwrap();
    assert_eq!(answer["result"]["protocolVersion"], "2025-06-18", "{answer}");
}
