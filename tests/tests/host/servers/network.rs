//! A program with a list of hosts, and a bridge behind a proxy. All servers are the test's own, on loopback.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use aesp_sdk::v1;
use aesp_tests::{Process, World, command::json_of, until};
use anyhow::ensure;
use axum::{Router, http::StatusCode, routing::get};
use tokio::{net::TcpListener, process::Command};

use crate::support::aesp_for;

const NOTES: &str = concat!(env!("AESP_REPOSITORY"), "/tests/peers/mcp_notes.py");
/// Writes what two names of the same web server answer to standard error, and then runs the MCP server.
const FETCH: &str = r#"
import os, sys, urllib.request
for host in ["localhost", "127.0.0.1"]:
    try:
        print(host, "says", urllib.request.urlopen(f"http://{host}:{sys.argv[1]}/").read().decode(), file=sys.stderr, flush=True)
    except OSError:
        print(host, "is out of reach", file=sys.stderr, flush=True)
os.execv(sys.executable, [sys.executable, sys.argv[2]])
"#;

/// Registers a bridge, and returns the command that starts it.
async fn bridge(world: &World) -> Command {
    let certificate = world.host.issue("bridge").await.unwrap();
    let request = v1::RegisterRuntimeRequest {
        runtime_id: "bridge".into(),
        certificate_identity: certificate.identity.clone(),
        tenant_ids: vec![world.acme.id().into()],
        contracts: vec!["*".into()],
        bridge: Some(v1::BridgeRegistration::default()),
        ..Default::default()
    };
    world.host.administrator().unwrap().runtimes().register_runtime(request).await.unwrap();
    let mut command = world.host.command();
    command.env("AESP_CLIENT_CERT", certificate.certificate).env("AESP_CLIENT_KEY", certificate.key);
    command.args(["runtime", "mcp", "--runtime-id", "bridge", "--allow-programs"]);
    command
}

async fn web_server() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let routes = Router::new()
        .route("/", get(async || "hello"))
        .fallback(async || (StatusCode::UNAUTHORIZED, "the proxy got it"));
    tokio::spawn(axum::serve(listener, routes).into_future());
    port.to_string()
}

/// Waits until `aesp server VERB` shows all of these.
async fn shows(world: &World, verb: &str, server: &str, texts: &[&str]) {
    let shown = until("it is shown", async || {
        let output = json_of(aesp_for(world, &["server", verb, server])).await?.to_string();
        ensure!(texts.iter().all(|text| output.contains(text)), "{output}");
        Ok(())
    });
    shown.await.unwrap();
}

async fn add_fetcher(world: &World, port: &str) {
    let add =
        ["server", "add", "fetcher", "--allow-host", "localhost", "--", "python3", "-c", FETCH, port, NOTES];
    json_of(aesp_for(world, &add)).await.unwrap();
}

#[tokio::test]
async fn a_program_reaches_its_listed_host_and_its_log_names_the_other() {
    let world = World::new().await.unwrap();
    let port = web_server().await;
    let mut command = bridge(&world).await;
    command.args(["--private-network", "127.0.0.1"]);
    let _bridge = Process::start(command, &world.host.folder().join("bridge.log")).unwrap();
    add_fetcher(&world, &port).await;
    let refusal = format!("refused a connection to 127.0.0.1:{port}");
    shows(&world, "logs", "fetcher", &["localhost says hello", "127.0.0.1 is out of reach", &refusal]).await;
}

#[tokio::test]
async fn a_tenants_list_does_not_open_the_bridges_own_network() {
    let world = World::new().await.unwrap();
    let port = web_server().await;
    let _bridge = Process::start(bridge(&world).await, &world.host.folder().join("bridge.log")).unwrap();
    add_fetcher(&world, &port).await;
    shows(
        &world,
        "logs",
        "fetcher",
        &["localhost is out of reach", "start the bridge with --private-network"],
    )
    .await;
}

#[tokio::test]
async fn the_environments_proxy_gets_only_the_names_that_the_operator_lists() {
    let world = World::new().await.unwrap();
    let mut command = bridge(&world).await;
    command.env("HTTP_PROXY", format!("http://127.0.0.1:{}", web_server().await));
    command.args(["--plain-http-host", "*.invalid", "--proxied-host", "listed.invalid"]);
    let _bridge = Process::start(command, &world.host.folder().join("bridge.log")).unwrap();
    for (name, cause) in [("listed", "the proxy got it"), ("other", "--proxied-host other.invalid:80")] {
        let url = format!("http://{name}.invalid/mcp");
        json_of(aesp_for(&world, &["server", "add", name, &url, "--no-wait"])).await.unwrap();
        shows(&world, "show", name, &[cause]).await;
    }
}
