#![expect(clippy::disallowed_methods, reason = "tasks end with the run")]

use std::sync::{
    Arc,
    atomic::{AtomicI64, Ordering},
};

use aesp_bridge::{Bridge, BridgeOptions, list_tools_json};
use aesp_sdk::{
    Session,
    v1::{ActivateContractRequest, ImportMcpRequest},
};
use aesp_tests::{
    Contract, McpClient, Process, World, load::Call, object, peers, platform, reserve_port, until,
};
use anyhow::{Context, ensure};
use serde_json::{Value, json};
use tokio::{process::Command, task::JoinHandle};

/// The Host's names of `echo`: that of the MCP server, of a Runtime in Rust, and of one in Python.
const BRIDGED: &str = "all_echo";
const IN_RUST: &str = "rust_echo";
const IN_PYTHON: &str = "python_echo";

/// The sides that differ in nothing but the endpoint: MCP, then gRPC.
pub(crate) const BEFORE_THE_SERVER: [&str; 2] = ["Host over MCP", "Host over gRPC"];
pub(crate) const BEFORE_RUST: [&str; 2] = ["Rust tool over MCP", "Rust tool over gRPC"];
pub(crate) const PYTHON: &str = "Python Runtime";

/// One way to a tool that echoes.
pub(crate) struct Side {
    pub(crate) name: &'static str,
    pub(crate) call: Call,
    /// The process that it is about.
    pub(crate) pid: u32,
}

/// All ways, and what they need to run.
pub(crate) struct Sides {
    pub(crate) all: Vec<Side>,
    _bridge: JoinHandle<Result<(), aesp_bridge::Error>>,
    _processes: [Process; 3],
    _world: World,
}

fn arguments() -> Value {
    json!({ "message": "hello" })
}

/// Starts a server on a port of its own, and waits until it listens.
async fn listening(
    world: &World,
    name: &str,
    command: impl FnOnce(u16) -> Command,
) -> anyhow::Result<(Process, McpClient)> {
    let port = reserve_port()?;
    let process = Process::start(command(port), &world.host.folder().join(format!("{name}.log")))?;
    process.listening(port).await?;
    Ok((process, McpClient::plain(&format!("http://127.0.0.1:{port}/mcp")).shake_hands().await?))
}

impl Sides {
    pub(crate) async fn start() -> anyhow::Result<Self> {
        let mut world = World::new().await?;
        let mut server = peers::mcp_js("mcp-server-everything", None)?;
        let (server, direct) = listening(&world, "everything", |port| {
            server.arg("streamableHttp").env("PORT", port.to_string());
            server
        })
        .await?;
        let program = peers::proxy().context("run scripts/install-mcp-proxy")?;
        let mut proxy = Command::new(program);
        let behind = peers::everything()?;
        let (proxy, proxied) = listening(&world, "proxy", |port| {
            proxy.args(["--pass-environment", "--log-level", "WARNING"]);
            proxy.args(["--port", &port.to_string(), "--", &behind.program]);
            proxy
        })
        .await?;
        for name in [IN_RUST, IN_PYTHON] {
            world
                .acme
                .offer(Contract::new(name).takes(&object(&json!({ "message": { "type": "string" } }))))
                .await?;
        }
        let bridge = tokio::spawn(bridge(&world).await?.run());
        let python = python(&world).await?;

        let mcp_client = McpClient::new(&world.host, Some(&world.agent.api_key), None)?;
        let session = world.session().await?;
        let host = world.host.process().id();
        let mut all = vec![
            Side { name: "upstream alone", call: over_mcp(direct, "echo"), pid: server.id() },
            Side { name: "mcp-proxy", call: over_mcp(proxied, "echo"), pid: proxy.id() },
        ];
        for ([mcp, grpc], tool) in [(BEFORE_THE_SERVER, BRIDGED), (BEFORE_RUST, IN_RUST)] {
            all.push(Side { name: mcp, call: over_mcp(mcp_client.clone(), tool), pid: host });
            all.push(Side { name: grpc, call: over_grpc(session.clone(), tool), pid: host });
        }
        all.push(Side { name: PYTHON, call: over_grpc(session, IN_PYTHON), pid: python.id() });
        for side in &all {
            until(side.name, async || (side.call)().await).await?;
        }
        Ok(Self { all, _bridge: bridge, _processes: [server, proxy, python], _world: world })
    }
}

/// Bridges the server over stdio, as the proxy does, under the contract that the import proposes. Its Runtime has the tool in Rust, too.
async fn bridge(world: &World) -> anyhow::Result<Bridge> {
    let mut options = BridgeOptions::new(peers::everything()?);
    options.selection.prefix = BRIDGED.trim_end_matches("echo").into();
    options.selection.include = vec!["echo".into()];
    let tools = list_tools_json(&options.upstream).await?;
    let request = ImportMcpRequest {
        tenant_id: world.acme.id().into(),
        tools_json: json!({ "tools": echo_of(&tools)? }).to_string().into_bytes(),
        version: "1.0.0".into(),
        name_prefix: options.selection.prefix.clone(),
        ..ImportMcpRequest::default()
    };
    let drafts = world.administrator.catalog().import_mcp(request).await?.into_inner().drafts;
    let draft = drafts.into_iter().next().context("echo was not imported")?;
    let request = ActivateContractRequest {
        tenant_id: world.acme.id().into(),
        name: draft.name,
        version: draft.contract_version,
        expected_digest: draft.digest,
        share_percent: 0,
    };
    world.administrator.catalog().activate_contract(request).await?;
    let runtime = world.runtime()?.concurrency(256).tool(IN_RUST, async |_, args| Ok(args));
    Ok(Bridge::start([options], runtime).await?)
}

async fn python(world: &World) -> anyhow::Result<Process> {
    let installed = world.host.folder().join("python");
    peers::install_python_sdk(&installed).await?;
    let own = platform::register(&world.host, "python", &[&world.acme]).await?;
    let mut command = Command::new(peers::sdk_python()?);
    command
        .args(["-c", include_str!("runtime.py")])
        .env("PYTHONPATH", installed)
        .env("AESP_ENDPOINT", world.host.url())
        .env("AESP_CA", world.host.ca())
        .env("AESP_CLIENT_CERT", own.certificate)
        .env("AESP_CLIENT_KEY", own.key);
    Process::start(command, &world.host.folder().join("python.log"))
}

fn over_mcp(client: McpClient, tool: &'static str) -> Call {
    let client = Arc::new(client);
    let next = AtomicI64::new(1);
    Arc::new(move || {
        let client = Arc::clone(&client);
        let id = next.fetch_add(1, Ordering::Relaxed);
        Box::pin(async move {
            let result = client.call_as(id, tool, arguments(), json!({})).await?;
            ensure!(result["isError"] != true, "{result}");
            Ok(())
        })
    })
}

fn over_grpc(session: Session, tool: &'static str) -> Call {
    Arc::new(move || {
        let call = session.call(tool, arguments());
        Box::pin(async move {
            call.await?.into_content()?;
            Ok(())
        })
    })
}

fn echo_of(tools: &Value) -> anyhow::Result<[&Value; 1]> {
    let all = tools["tools"].as_array().context("a list of tools")?;
    Ok([all.iter().find(|tool| tool["name"] == "echo").context("the server has no echo")?])
}
