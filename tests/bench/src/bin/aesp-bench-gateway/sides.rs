//! Starts the gateways in front of one upstream server.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::Stdio,
};

use aesp_bench::{Bridged, Target, Upstream};
use aesp_tests::{McpClient, Process, World, reserve_port, until};
use anyhow::Context;
use data_encoding::BASE64URL_NOPAD;
use serde_json::Value;
use tokio::process::{Child, Command};

const PEER_CONFIG: &str = include_str!("../../../agentgateway.yaml");

/// One way to the upstream server.
pub(crate) struct Side {
    pub(crate) name: &'static str,
    pub(crate) target: Target,
    /// The processes that are the gateway.
    pub(crate) pids: Vec<u32>,
}

pub(crate) struct Sides {
    /// The peer, the node with its own bridge, and the node with a separate one.
    pub(crate) all: [Side; 3],
    /// LMDB's file.
    pub(crate) store: PathBuf,
    _running: (Child, Process, Bridged),
}

impl Sides {
    pub(crate) async fn start(peer: &Path, upstream: &Upstream) -> anyhow::Result<Self> {
        let mut bridged = Bridged::start(upstream, Vec::new()).await?;
        bridged.import("by_").await?;
        let inside = bridged.target().await?;
        let upstream = upstream.url();
        let world = &mut bridged.world;
        let mut bridge = world.host.command();
        let own = &world.certificate;
        bridge.env("AESP_CLIENT_CERT", &own.certificate).env("AESP_CLIENT_KEY", &own.key);
        bridge.args(["runtime", "mcp", "--runtime-id", "worker", "--url", upstream, "--prefix", "by_"]);
        let bridge = Process::start(bridge, &world.host.folder().join("bridge.log"))?;

        let port = reserve_port()?;
        let peer = start_peer(peer, world, port, upstream, &inside.token).await?;
        let node = world.host.process().id();
        let at_peer = Target { port, tool: "echo", ..inside.clone() };
        let separate = Target { tool: "by_echo", ..inside.clone() };
        let all = [
            Side { name: "peer", target: at_peer, pids: Vec::from_iter(peer.id()) },
            Side { name: "bridge in the node", target: inside, pids: vec![node] },
            Side { name: "separate bridge", target: separate, pids: vec![node, bridge.id()] },
        ];
        for side in &all {
            let answers = until(side.name, async || side.target.clients(1, 100).await?().await).await;
            answers.with_context(|| {
                fs::read_to_string(world.host.folder().join("peer.log")).unwrap_or_default()
            })?;
        }
        let store = world.host.folder().join("data/store/data.mdb");
        Ok(Self { all, store, _running: (peer, bridge, bridged) })
    }
}

/// Starts the peer with the node's certificate. It accepts the node's tokens.
async fn start_peer(
    program: &Path,
    world: &World,
    port: u16,
    upstream: &str,
    token: &str,
) -> anyhow::Result<Child> {
    let folder = world.host.folder();
    let client = McpClient::new(&world.host, None, None)?;
    let jwks = client.request(hyper::Method::GET, &client.url().replace("/mcp", "/.well-known/jwks.json"));
    let [config, keys, log] = ["peer.yaml", "jwks.json", "peer.log"].map(|name| folder.join(name));
    fs::write(&config, PEER_CONFIG)?;
    fs::write(&keys, jwks.send().await?.bytes().await?)?;
    let claims = token.split('.').nth(1).context("the token is no JWT")?;
    let claims: Value = serde_json::from_slice(&BASE64URL_NOPAD.decode(claims.as_bytes())?)?;
    let issuer = claims["iss"].as_str().context("the token has no issuer")?;
    let log = File::create(log)?;
    let pki = folder.join("data/pki");
    let mut command = Command::new(program);
    command.arg("-f").arg(config).env("BENCH_PORT", port.to_string()).env("BENCH_UPSTREAM", upstream);
    command.env("BENCH_CERTIFICATE", pki.join("server.pem")).env("BENCH_KEY", pki.join("server.key"));
    command.env("BENCH_ISSUER", issuer).env("BENCH_JWKS", keys);
    command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).kill_on_drop(true);
    command.spawn().with_context(|| format!("{} can't be started", program.display()))
}
