//! Many remote servers and users on one bridge: what one change costs, and what an idle session takes.

use std::{collections::HashMap, time::Duration};

use aesp_sdk::v1;
use aesp_tests::{DEADLINE, McpClient, Process, World, procfs};
use anyhow::{Context, ensure};
use bytes::Bytes;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use http_body_util::{BodyExt, Full};
use hyper::{Method, Request, Response, body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::{
    net::TcpListener,
    task::JoinSet,
    time::{Instant, sleep},
};

use crate::report::say;

const TOOLS: usize = 10;
/// Changes that are timed.
const CHANGES: usize = 50;
/// How many servers each user has a session with.
const SESSIONS_EACH: usize = 5;
/// How many requests prepare the measurements at once.
const PARALLEL: usize = 8;
const POLL: Duration = Duration::from_millis(10);
/// Longer than the log's consumers lag.
const CATCH_UP: Duration = Duration::from_secs(3);

#[derive(Debug, Serialize)]
pub(crate) struct Servers {
    changes: Vec<Change>,
    users: usize,
    idle_sessions: usize,
    node_bytes_per_session: u64,
    bridge_bytes_per_session: u64,
}

/// The mean cost of giving one server a new secret, until it serves again.
#[derive(Debug, Serialize)]
struct Change {
    servers: usize,
    wall_ms: f64,
    node_cpu_ms: f64,
    bridge_cpu_ms: f64,
}

struct Stage {
    world: World,
    node: u32,
    bridge: Process,
    url: String,
}

/// Measures with two servers, and then with `count` servers and as many users.
pub(crate) async fn measure(count: usize) -> anyhow::Result<Servers> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let stage = Box::pin(Stage::start(format!("http://{}/mcp", listener.local_addr()?))).await?;
    let mut upstream = JoinSet::new();
    upstream.spawn(serve(listener));

    each(0..2, |number| stage.add(number)).await?;
    let few = stage.change(2).await?;
    each(2..count, |number| stage.add(number)).await?;
    let users = each(0..count, |number| stage.user(number)).await?;
    // Each user's first call also makes its session at the Host.
    each(0..count, |user| call(&users[user], user)).await?;
    sleep(CATCH_UP).await;
    let node_before = procfs::private_bytes(stage.node)?;
    let bridge_before = procfs::private_bytes(stage.bridge.id())?;
    let further = count * SESSIONS_EACH;
    each(0..further, |number| call(&users[number % count], (number + 1 + number / count) % count)).await?;
    sleep(CATCH_UP).await;
    let node_bytes = procfs::private_bytes(stage.node)?.saturating_sub(node_before) / further as u64;
    let bridge_bytes =
        procfs::private_bytes(stage.bridge.id())?.saturating_sub(bridge_before) / further as u64;
    let idle_sessions = stage.sessions().await?;
    ensure!(idle_sessions == count + further, "the bridge has {idle_sessions} sessions");
    say(&format!(
        "{idle_sessions} idle sessions of {count} users: each takes {node_bytes} bytes of the node and {bridge_bytes} of the bridge"
    ));
    let many = stage.change(count).await?;
    Ok(Servers {
        changes: vec![few, many],
        users: count,
        idle_sessions,
        node_bytes_per_session: node_bytes,
        bridge_bytes_per_session: bridge_bytes,
    })
}

async fn each<T, F>(numbers: std::ops::Range<usize>, work: impl Fn(usize) -> F) -> anyhow::Result<Vec<T>>
where
    F: Future<Output = anyhow::Result<T>>,
{
    stream::iter(numbers).map(|number| Box::pin(work(number))).buffered(PARALLEL).try_collect().await
}

fn name(number: usize) -> String {
    format!("server{number}")
}

fn labels() -> HashMap<String, String> {
    HashMap::from([("bench".to_owned(), "yes".to_owned())])
}

async fn call(user: &McpClient, server: usize) -> anyhow::Result<()> {
    let result = user.call(&format!("{}_tool0", name(server)), json!({}), json!({})).await?;
    ensure!(result["content"][0]["text"] == "done", "{result}");
    Ok(())
}

impl Stage {
    async fn start(url: String) -> anyhow::Result<Self> {
        let mut world = World::new().await?;
        let node = world.host.process().id();
        let request = v1::RegisterRuntimeRequest {
            runtime_id: "worker".into(),
            certificate_identity: world.certificate.identity.clone(),
            tenant_ids: vec![world.acme.id().into()],
            contracts: vec!["*".into()],
            bridge: Some(v1::BridgeRegistration { labels: labels() }),
            ..Default::default()
        };
        world.administrator.runtimes().register_runtime(request).await?;
        let mut command = world.host.command();
        command.env("AESP_CLIENT_CERT", &world.certificate.certificate);
        command.env("AESP_CLIENT_KEY", &world.certificate.key);
        command.args(["runtime", "mcp", "--runtime-id", "worker", "--private-network", "127.0.0.1"]);
        let bridge = Process::start(command, &world.host.folder().join("bridge.log"))?;
        Ok(Self { world, node, bridge, url })
    }

    fn tenant(&self) -> String {
        self.world.acme.id().to_owned()
    }

    async fn add(&self, number: usize) -> anyhow::Result<()> {
        let remote = Some(v1::RemoteServer { url: self.url.clone(), ..Default::default() });
        let request = v1::CreateServerRequest {
            tenant_id: self.tenant(),
            name: name(number),
            definition: Some(v1::ServerDefinition { remote, labels: labels(), ..Default::default() }),
            ..Default::default()
        };
        let mut servers = self.world.administrator.servers();
        self.serves(&servers.create_server(request).await?.into_inner()).await?;
        let request =
            v1::UpgradeServerRequest { tenant_id: self.tenant(), name: name(number), ..Default::default() };
        servers.upgrade_server(request).await?;
        Ok(())
    }

    async fn user(&self, number: usize) -> anyhow::Result<McpClient> {
        let account = self.world.acme.account(&format!("user{number}"), &["caller"]).await?;
        McpClient::new(&self.world.host, Some(&account.api_key), None)
    }

    /// Waits until the bridge serves this revision.
    async fn serves(&self, stored: &v1::Server) -> anyhow::Result<()> {
        let deadline = Instant::now() + DEADLINE;
        loop {
            let request = v1::GetServerRequest { tenant_id: self.tenant(), name: stored.name.clone() };
            let server = self.world.administrator.servers().get_server(request).await?.into_inner();
            let is_ready = |status: &v1::ServerStatus| {
                status.revision == stored.revision
                    && status.state() == v1::ServerState::Serving
                    && status.tools_reported
            };
            if server.statuses.iter().any(is_ready) {
                return Ok(());
            }
            ensure!(Instant::now() < deadline, "{server:?}");
            sleep(POLL).await;
        }
    }

    async fn change(&self, servers: usize) -> anyhow::Result<Change> {
        sleep(CATCH_UP).await;
        let node_before = procfs::cpu_us(self.node)?;
        let bridge_before = procfs::cpu_us(self.bridge.id())?;
        let begun = Instant::now();
        for number in 0..CHANGES {
            let request = v1::UpdateServerRequest {
                tenant_id: self.tenant(),
                name: name(0),
                secrets: HashMap::from([("X-Key".to_owned(), format!("secret-{servers}-{number}"))]),
                ..Default::default()
            };
            self.serves(&self.world.administrator.servers().update_server(request).await?.into_inner())
                .await?;
        }
        let wall_ms = begun.elapsed().as_secs_f64() * 1e3 / CHANGES as f64;
        let node_cpu_ms = (procfs::cpu_us(self.node)? - node_before) as f64 / 1e3 / CHANGES as f64;
        let bridge_cpu_ms = (procfs::cpu_us(self.bridge.id())? - bridge_before) as f64 / 1e3 / CHANGES as f64;
        say(&format!(
            "one change among {servers} servers: {wall_ms:.0} ms, {node_cpu_ms:.1} ms of the node's CPU, {bridge_cpu_ms:.1} of the bridge's"
        ));
        Ok(Change { servers, wall_ms, node_cpu_ms, bridge_cpu_ms })
    }

    /// Returns how many instances the bridge reports.
    async fn sessions(&self) -> anyhow::Result<usize> {
        let request = v1::ListRuntimesRequest { tenant_id: self.tenant() };
        let runtimes =
            self.world.administrator.runtimes().list_runtimes(request).await?.into_inner().runtimes;
        let bridge = runtimes.first().context("the bridge is not connected")?;
        Ok(bridge.servers.iter().map(|status| status.instances as usize).sum())
    }
}

/// Is every remote server. It gives each client a session, and offers no stream.
async fn serve(listener: TcpListener) -> std::io::Result<!> {
    let mut connections = JoinSet::new();
    loop {
        let (stream, _) = listener.accept().await?;
        stream.set_nodelay(true)?;
        connections.spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service_fn(answer)));
    }
}

async fn answer(request: Request<Incoming>) -> anyhow::Result<Response<Full<Bytes>>> {
    let empty = |status: u16| Ok(Response::builder().status(status).body(Full::default())?);
    if request.method() != Method::POST {
        return empty(405);
    }
    let message: Value = serde_json::from_slice(&request.into_body().collect().await?.to_bytes())?;
    let Some(id) = message.get("id") else { return empty(202) };
    let tool = |number| json!({ "name": format!("tool{number}"), "description": "Does nothing.", "inputSchema": { "type": "object" } });
    let result = match message["method"].as_str() {
        Some("initialize") => json!({ "protocolVersion": "2025-11-25", "capabilities": { "tools": {} } }),
        Some("tools/list") => json!({ "tools": Vec::from_iter((0..TOOLS).map(tool)) }),
        Some("tools/call") => json!({ "content": [{ "type": "text", "text": "done" }] }),
        _ => return empty(400),
    };
    let body = json!({ "jsonrpc": "2.0", "id": id, "result": result }).to_string();
    Ok(Response::builder()
        .header("content-type", "application/json")
        .header("mcp-session-id", "1")
        .body(body.into())?)
}
