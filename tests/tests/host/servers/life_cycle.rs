//! Servers at bridges: who gets them, and their whole life without a restart.

use std::{collections::HashMap, process::Stdio};

use aesp_sdk::{Client, v1};
use aesp_tests::{
    Account, Host, HostOptions, McpClient, Process, Trio, Worker, World, command::json_of, peers,
    reserve_port, scrape, soon, until,
};
use anyhow::{Context, ensure};
use serde_json::{Value, json};
use tokio::{process::Command, sync::mpsc};

const MOCK: &str = concat!(env!("AESP_REPOSITORY"), "/tests/peers/mcp_features.py");
const NO_SERVERS: &str = "the MCP servers are not there: run scripts/install-peers";

/// Runs `aesp` as the administrator, in the tenant `acme`.
async fn aesp(host: &Host, words: &[&str]) -> Value {
    let mut command = host.command();
    command.env("AESP_API_KEY", host.administrator_key()).args(["--tenant", "acme"]).args(words);
    json_of(command).await.unwrap()
}

/// Returns the text of a tool's result, or fails with that of its error.
async fn call(host: &Host, agent: &Account, tool: &str, arguments: Value) -> anyhow::Result<String> {
    let result = McpClient::new(host, Some(&agent.api_key), None)?.call(tool, arguments, json!({})).await?;
    let text = result["content"][0]["text"].as_str().with_context(|| result.to_string())?;
    ensure!(result["isError"] != true, "{text}");
    Ok(text.to_owned())
}

/// Waits until exactly so many bridges have the server's latest revision, all in this state.
async fn reaches(client: &Client, name: &str, state: v1::ServerState, bridges: usize) -> v1::Server {
    let reached = until("the server reaches its state", async || {
        let request = v1::GetServerRequest { tenant_id: "acme".into(), name: name.into() };
        let server = client.servers().get_server(request).await?.into_inner();
        let is_there = |status: &v1::ServerStatus| {
            let has_tools = status.tools_reported || state != v1::ServerState::Serving;
            status.state() == state && status.revision == server.revision && has_tools
        };
        ensure!(server.statuses.len() == bridges && server.statuses.iter().all(is_there), "{server:?}");
        Ok(server)
    });
    reached.await.unwrap()
}

/// Waits until so many alerts about failing servers fire, and returns them.
async fn alerts(host: &Host, count: usize) -> String {
    let listed = until("the alerts are up to date", async || {
        let listed = aesp(host, &["alert", "list"]).await;
        let all = listed["alerts"].as_array().into_iter().flatten();
        let is_firing = |alert: &&Value| alert["rule"] == "server-failing" && alert["status"] == "firing";
        let firing: Vec<_> = all.filter(is_firing).collect();
        ensure!(firing.len() == count, "{listed}");
        Ok(json!(firing).to_string())
    });
    listed.await.unwrap()
}

/// Registers a bridge, and runs the command that this prints.
async fn bridge(host: &Host, name: &str) -> Process {
    bridge_with(host, name, &["--allow-programs"]).await
}

async fn bridge_with(host: &Host, name: &str, flags: &[&str]) -> Process {
    let printed = aesp(host, &[&["server", "bridge", name], flags].concat()).await;
    let words = printed["command"].as_array().unwrap().iter().map(|word| word.as_str().unwrap());
    let mut command = Command::new(host.site().binary());
    command.args(words.skip(1)).current_dir(host.folder()).stdin(Stdio::null());
    command.env("AESP_PROFILE", host.folder().join("no-profile.toml"));
    Process::start(command, &host.folder().join(format!("{name}.log"))).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_is_added_broken_mended_upgraded_given_a_new_secret_and_removed_on_three_nodes() {
    let (Ok(time), Ok(everything)) =
        (peers::server("mcp-server-time"), peers::mcp_js("mcp-server-everything", None))
    else {
        return peers::skip(NO_SERVERS);
    };
    let time = time.to_str().unwrap();
    let Trio { nodes, administrator, agent, acme, .. } = Trio::new().await.unwrap();
    let [one, two, three] = &nodes[..] else { panic!("a trio has three nodes") };
    let mut east = bridge(one, "east").await;
    let west = bridge(two, "west").await;
    let now =
        async |host| call(host, &agent, "time_get_current_time", json!({ "timezone": "Asia/Tokyo" })).await;

    aesp(three, &["server", "add", "time", "--activate", "--", time, "--local-timezone", "UTC"]).await;
    for node in [three, two, one] {
        assert!(now(node).await.unwrap().contains("+09:00"), "an activated tool is served at once");
    }
    let program = everything.as_std().get_program().to_str().unwrap();
    aesp(
        one,
        &[
            "server",
            "add",
            "all",
            "--activate",
            "--include",
            "get-env",
            "--secret",
            "TASTE=vanilla",
            "--",
            program,
        ],
    )
    .await;
    let environment = async || call(three, &agent, "all_get-env", json!({})).await;
    assert!(environment().await.unwrap().contains("vanilla"));

    aesp(three, &["server", "set", "time", "--", time, "--local-timezone", "Nowhere/Land"]).await;
    reaches(&administrator, "time", v1::ServerState::Failing, 2).await;
    assert!(aesp(three, &["server", "logs", "time"]).await.to_string().contains("Nowhere/Land"));
    let shown = alerts(three, 1).await;
    assert!(shown.contains("server:time") && shown.contains("Nowhere/Land"), "{shown}");
    let refusal = now(three).await.unwrap_err().to_string();
    assert!(refusal.contains("aesp server show time"), "{refusal}");
    assert!(!refusal.contains("Try again") && !refusal.contains("Nowhere"), "{refusal}");
    environment().await.expect("the other server is not affected");

    aesp(two, &["server", "set", "time", "--", time, "--local-timezone", "UTC"]).await;
    reaches(&administrator, "time", v1::ServerState::Serving, 2).await;
    now(three).await.unwrap();
    alerts(three, 0).await;

    // The zone is part of the tools' schemas.
    aesp(two, &["server", "set", "time", "--", time, "--local-timezone", "Europe/Paris"]).await;
    assert_eq!(reaches(&administrator, "time", v1::ServerState::Serving, 2).await.changed_tools, 2);
    assert!(now(three).await.is_err(), "a changed tool is not served before its upgrade");
    let upgraded = aesp(three, &["server", "upgrade", "time", "--yes"]).await;
    assert!(upgraded.to_string().contains("Europe/Paris"), "{upgraded}");
    now(three).await.unwrap();

    east.kill().await.unwrap();
    reaches(&administrator, "time", v1::ServerState::Serving, 1).await;
    now(one).await.unwrap();

    aesp(one, &["server", "set", "all", "--secret", "TASTE=pistachio"]).await;
    reaches(&administrator, "all", v1::ServerState::Serving, 1).await;
    let variables = environment().await.unwrap();
    assert!(variables.contains("pistachio") && !variables.contains("vanilla"));

    aesp(one, &["server", "remove", "time", "--yes"]).await;
    let tools = McpClient::new(two, Some(&agent.api_key), None).unwrap().ask("tools/list", json!({})).await;
    assert!(!tools.unwrap().to_string().contains("time_get_current_time"));
    assert!(!aesp(two, &["server", "list"]).await.to_string().contains("\"time\""));
    environment().await.unwrap();
    west.check_running().unwrap();

    let log = acme.events(v1::QueryEventsRequest::default()).await.unwrap();
    let got = |bridge: &str| {
        let is_assignment =
            |event: &&v1::AuditEvent| event.action == "server.assign" && event.resource == "server:all";
        log.iter().filter(is_assignment).filter(|event| event.metadata["runtime"] == bridge).count()
    };
    assert_eq!((got("east"), got("west")), (1, 2), "a bridge gets a definition only when it changes");
    assert!(!format!("{log:?}").contains("pistachio"));
}

#[tokio::test]
async fn the_alert_names_a_programs_lost_bridge_and_ends_although_the_node_crashed() {
    let World { mut host, administrator, .. } = World::new().await.unwrap();
    let _remote_only = bridge_with(&host, "remote", &[]).await;
    let mut tools = bridge(&host, "tools").await;
    let connected = until("both bridges are connected", async || {
        ensure!(scrape(&host, "aesp_runtime_connections").await? > 1.5);
        Ok(())
    });
    connected.await.unwrap();
    aesp(&host, &["server", "add", "notes", "--activate", "--", "python3", MOCK, "notes"]).await;
    assert_eq!(reaches(&administrator, "notes", v1::ServerState::Serving, 1).await.cause, "");

    tools.kill().await.unwrap();
    let lost = "the bridge tools is not connected";
    let server = reaches(&administrator, "notes", v1::ServerState::NoBridge, 0).await;
    assert!(server.state() == v1::ServerState::NoBridge && server.cause.starts_with(lost), "{server:?}");
    assert!(aesp(&host, &["server", "list"]).await.to_string().contains(lost));
    let shown = alerts(&host, 1).await;
    assert!(shown.contains(lost), "{shown}");

    host.process().kill().await.unwrap();
    host.restart().await.unwrap();
    let _spare = bridge(&host, "spare").await;
    alerts(&host, 0).await;
}

#[tokio::test]
async fn a_node_serves_a_remote_server_by_itself_unless_it_is_told_not_to() {
    let Ok(mut everything) = peers::mcp_js("mcp-server-everything", None) else {
        return peers::skip(NO_SERVERS);
    };
    let set = ["bridge.private_networks=127.0.0.1", "bridge.plain_http_hosts=127.0.0.1"];
    let options = HostOptions { set: set.map(str::to_owned).to_vec(), ..HostOptions::default() };
    let World { mut host, administrator, agent, .. } = World::with(options).await.unwrap();
    let port = reserve_port().unwrap();
    everything.arg("streamableHttp").env("PORT", port.to_string());
    let server = Process::start(everything, &host.folder().join("everything.log")).unwrap();
    server.listening(port).await.unwrap();
    let bridges = async |host: &Host, count: f64| {
        let counted = until("the node runs so many bridges", async || {
            ensure!((scrape(host, "aesp_runtime_connections").await? - count).abs() < 0.5);
            Ok(())
        });
        counted.await.unwrap();
    };
    let metric = async |host: &Host, state: &str| {
        let series = format!("aesp_servers{{server=\"all\",state=\"{state}\"");
        let shown = until("the metric has the state", async || {
            ensure!(scrape(host, &series).await? > 0.5);
            Ok(())
        });
        shown.await.unwrap();
    };
    let echo = async |host: &Host| call(host, &agent, "all_echo", json!({ "message": "hello" })).await;

    bridges(&host, 0.0).await;
    let url = format!("http://127.0.0.1:{port}/mcp");
    aesp(&host, &["server", "add", "all", &url, "--activate", "--include", "echo"]).await;
    assert!(echo(&host).await.unwrap().contains("hello"));
    metric(&host, "serving").await;

    aesp(&host, &["tenant", "suspend", "acme", "--reason", "a test"]).await;
    bridges(&host, 0.0).await;
    aesp(&host, &["tenant", "resume", "acme"]).await;
    reaches(&administrator, "all", v1::ServerState::Serving, 1).await;

    host.process().stop().await.unwrap();
    host.restart().await.unwrap();
    bridges(&host, 1.0).await;
    until("the server is served again", async || echo(&host).await).await.unwrap();
    aesp(&host, &["server", "remove", "all", "--yes"]).await;
    bridges(&host, 0.0).await;

    host.process().stop().await.unwrap();
    host.set("bridge.tenant_servers=false");
    host.restart().await.unwrap();
    aesp(&host, &["server", "add", "all", &url, "--no-wait"]).await;
    metric(&host, "no_bridge").await;
}

#[tokio::test]
async fn a_runtime_has_a_secret_only_while_its_registration_has_the_servers_labels() {
    let world = World::new().await.unwrap();
    let zone = |name: &str| HashMap::from([("zone".to_owned(), name.to_owned())]);
    let register = async |tenants: &[&str], labels| {
        let request = v1::RegisterRuntimeRequest {
            runtime_id: "worker".into(),
            certificate_identity: world.certificate.identity.clone(),
            tenant_ids: tenants.iter().map(|&tenant| tenant.to_owned()).collect(),
            contracts: vec!["*".into()],
            bridge: Some(v1::BridgeRegistration { labels }),
            ..Default::default()
        };
        world.administrator.runtimes().register_runtime(request).await
    };
    let add = [
        "server",
        "add",
        "wiki",
        "https://wiki.invalid/mcp",
        "--no-wait",
        "--label",
        "zone=a",
        "--secret",
        "X-Key=canary",
    ];
    aesp(&world.host, &add).await;
    let (sender, mut assignments) = mpsc::unbounded_channel();
    let _worker = Worker::start(world.runtime().unwrap().servers(sender)).await.unwrap();
    let mut next = async || soon("the Host sends assignments", assignments.recv()).await.unwrap().unwrap();
    let none = Some(v1::AssignedServerNames::default());
    assert_eq!(next().await.all, none, "it is no bridge yet");

    aesp_tests::platform::create_tenant(&world.administrator, "globex").await.unwrap();
    assert!(register(&["acme", "globex"], zone("a")).await.unwrap_err().message().contains("one tenant"));
    register(&["acme"], zone("a")).await.unwrap();
    assert_eq!(next().await.changed[0].secrets["X-Key"], "canary");
    register(&["acme"], zone("b")).await.unwrap();
    assert_eq!(next().await.removed, ["wiki"]);
    register(&["acme"], zone("a")).await.unwrap();
    assert_eq!(next().await.changed.len(), 1);

    aesp(&world.host, &["tenant", "suspend", "acme", "--reason", "a test"]).await;
    assert_eq!(next().await.removed, ["wiki"]);
    aesp(&world.host, &["tenant", "resume", "acme"]).await;
    assert_eq!(next().await.changed.len(), 1);
    let request = v1::RevokeRuntimeRequest { runtime_id: "worker".into() };
    world.administrator.runtimes().revoke_runtime(request).await.unwrap();
    assert_eq!(next().await.all, none);
}
