//! Each user or session has an instance of its own, from any node.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{collections::BTreeSet, path::Path};

use aesp_sdk::{CallContext, ErrorCode, Session, ToolFailure, v1};
use aesp_tests::{
    Account, Contract, HOUR, Host, HostOptions, McpClient, Process, Tenant, Trio, Worker, World,
    command::json_of, peers, platform, until,
};
use anyhow::ensure;
use axum::{Router, extract, response::Html, routing::get};
use futures::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};

use crate::{
    controls::server::Server as Recorder,
    support::{aesp, refused},
};

const NOTES: &str = concat!(env!("AESP_REPOSITORY"), "/tests/peers/mcp_notes.py");
const URI: &str = "notes://current";

/// Registers and starts a bridge that runs the tenant's programs. It connects to `nodes[0]` first.
pub(super) async fn bridge(nodes: &[&Host], tenant: &Tenant, name: &str) -> Process {
    let node = nodes[0];
    let certificate = node.issue(name).await.unwrap();
    let request = v1::RegisterRuntimeRequest {
        runtime_id: name.into(),
        certificate_identity: certificate.identity.clone(),
        tenant_ids: vec![tenant.id().into()],
        contracts: vec!["*".into()],
        bridge: Some(v1::BridgeRegistration::default()),
        ..Default::default()
    };
    node.administrator().unwrap().runtimes().register_runtime(request).await.unwrap();
    let mut command = node.command();
    command.env("AESP_CLIENT_CERT", certificate.certificate).env("AESP_CLIENT_KEY", certificate.key);
    command.env("AESP_ENDPOINT", Vec::from_iter(nodes.iter().map(|node| node.url())).join(","));
    command.args(["runtime", "mcp", "--runtime-id", name, "--allow-programs"]);
    Process::start(command, &node.folder().join(format!("{name}.log"))).unwrap()
}

/// Adds a program, and returns the administrator who did.
pub(super) async fn add(
    node: &Host,
    tenant: &Tenant,
    name: &str,
    options: &[&str],
    command: &[&str],
) -> Account {
    let officer = tenant.account("officer", &["tenant-admin"]).await.unwrap();
    let arguments = [&["server", "add", name, "--activate"], options, &["--"], command].concat();
    json_of(aesp(node, &officer, &arguments)).await.unwrap();
    officer
}

fn client(node: &Host, account: &Account) -> McpClient {
    McpClient::new(node, Some(&account.api_key), None).unwrap()
}

/// Calls a tool as soon as it is served, and returns its text.
async fn text(client: &McpClient, tool: &str, arguments: Value) -> String {
    let result = crate::mcp_servers::calls(client, tool, arguments).await;
    result["content"][0]["text"].as_str().unwrap().to_owned()
}

async fn note(client: &McpClient) -> String {
    text(client, "notes_get", json!({})).await
}

async fn put(client: &McpClient, note: &str) {
    text(client, "notes_put", json!({ "note": note })).await;
}

async fn place(client: &McpClient, arguments: Value) -> Value {
    serde_json::from_str(&text(client, "notes_place", arguments).await).unwrap()
}

async fn gone(path: &str) {
    let removed = until("it is gone", async || {
        ensure!(!Path::new(path).exists(), "{path} is there");
        Ok(())
    });
    removed.await.unwrap();
}

async fn reports_instances(node: &Host, officer: &Account, server: &str, expected: u32) {
    let mut servers = officer.client(node).unwrap().servers();
    let counted = until("the bridges report their instances", async || {
        let request = v1::GetServerRequest { name: server.into(), ..Default::default() };
        let statuses = servers.get_server(request).await?.into_inner().statuses;
        ensure!(statuses.iter().map(|status| status.instances).sum::<u32>() == expected, "{statuses:?}");
        Ok(())
    });
    counted.await.unwrap();
}

/// Asserts that the resource, the prompt and its completion come from the instance that has this note.
async fn every_feature_has(client: &McpClient, note: &str) {
    let read = client.ask("resources/read", json!({ "uri": URI })).await.unwrap();
    assert_eq!(read["result"]["contents"][0]["text"], note, "{read}");
    let prompt = client.ask("prompts/get", json!({ "name": "notes_recall" })).await.unwrap();
    assert_eq!(prompt["result"]["messages"][0]["content"]["text"], note, "{prompt}");
    let wanted = json!({ "ref": { "type": "ref/prompt", "name": "notes_recall" }, "argument": { "name": "topic", "value": "" } });
    let completed = client.ask("completion/complete", wanted).await.unwrap();
    assert_eq!(completed["result"]["completion"]["values"], json!([note]), "{completed}");
}

#[tokio::test]
async fn accounts_keep_their_own_state_through_three_nodes_and_two_bridges() {
    let mut trio = Trio::new().await.unwrap();
    let first = bridge(&[&trio.nodes[2], &trio.nodes[1]], &trio.acme, "first").await;
    let officer = add(&trio.nodes[0], &trio.acme, "notes", &[], &["python3", NOTES]).await;
    let mut accounts = Vec::new();
    for name in ["ann", "bob", "cat", "dan"] {
        let account = trio.acme.account(name, &["caller"]).await.unwrap();
        let client = client(&trio.nodes[accounts.len() % 3], &account);
        assert_eq!(note(&client).await, "nothing", "{name} reads another's note");
        put(&client, name).await;
        accounts.push(account);
    }

    // A bridge that joins gets new users, and none who has an instance.
    let second = bridge(&[&trio.nodes[0]], &trio.acme, "second").await;
    let newcomer = until("the second bridge gets a user", async || {
        let name = format!("user-{}", accounts.len());
        let account = trio.acme.account(&name, &["caller"]).await?;
        let client = client(&trio.nodes[1], &account);
        put(&client, &name).await;
        accounts.push(account);
        ensure!(place(&client, json!({})).await["bridge"] == second.id(), "{name} is at the first");
        Ok(())
    });
    Box::pin(newcomer).await.unwrap();
    for account in &accounts {
        for node in &trio.nodes {
            // A new session belongs to the node that creates it, so each node routes the call itself.
            let session = client(node, account).shake_hands().await.unwrap();
            assert_eq!(note(&session).await, account.principal.name);
            Box::pin(every_feature_has(&session, &account.principal.name)).await;
        }
    }
    reports_instances(&trio.nodes[1], &officer, "notes", accounts.len().try_into().unwrap()).await;

    // The first bridge moves to another node, with its instances.
    trio.nodes[2].process().stop().await.unwrap();
    let mut bridges = BTreeSet::new();
    for account in &accounts {
        let session = client(&trio.nodes[0], account).shake_hands().await.unwrap();
        assert_eq!(note(&session).await, account.principal.name);
        bridges.insert(place(&session, json!({})).await["bridge"].as_u64().unwrap());
    }
    assert_eq!(bridges, [first.id().into(), second.id().into()].into());
}

#[tokio::test]
async fn each_session_has_a_process_and_a_folder_that_end_with_it() {
    let world = World::new().await.unwrap();
    let _bridge = bridge(&[&world.host], &world.acme, "programs").await;
    let options = ["--isolation", "session", "--private-folder", "--allow-read", NOTES];
    let officer = add(&world.host, &world.acme, "notes", &options, &["/usr/bin/python3", NOTES]).await;
    let stateless = client(&world.host, &world.agent);
    let first = stateless.clone().shake_hands().await.unwrap();
    let second = stateless.clone().shake_hands().await.unwrap();
    put(&first, "first").await;
    put(&stateless, "default").await;
    assert_eq!(note(&second).await, "nothing");
    assert_eq!(note(&first).await, "first");
    assert_eq!(note(&client(&world.host, &world.agent)).await, "default");

    // A subscription runs while the session's stream is open.
    first.ask("resources/subscribe", json!({ "uri": URI })).await.unwrap();
    let listen = first.request(Method::GET, first.url()).header("accept", "text/event-stream");
    let _stream = listen.header("mcp-session-id", first.session().unwrap()).send().await.unwrap();
    let subscribed = until("the session's instance has the subscription", async || {
        ensure!(place(&first, json!({})).await["subscribed"] == "yes", "it has none");
        Ok(())
    });
    subscribed.await.unwrap();

    let own = place(&first, json!({})).await;
    let folder = own["folders"][0].as_str().unwrap();
    assert_eq!(own["folders"], json!([folder, folder, folder]));
    assert_eq!(own["mode"], "0o700");
    assert_eq!(place(&first, json!({ "write": folder })).await["written"], true);
    let other = place(&second, json!({ "write": folder })).await;
    assert_eq!(other["written"], false);
    assert_eq!(other["subscribed"], "no");

    let end = first.request(Method::DELETE, first.url()).header("mcp-session-id", first.session().unwrap());
    end.send().await.unwrap().error_for_status().unwrap();
    gone(&format!("/proc/{}", own["pid"])).await;
    gone(folder).await;
    assert_eq!(place(&second, json!({})).await["pid"], other["pid"]);

    json_of(aesp(&world.host, &officer, &["server", "restart", "notes"])).await.unwrap();
    gone(&format!("/proc/{}", other["pid"])).await;
    gone(other["folders"][0].as_str().unwrap()).await;
    assert_eq!(note(&stateless).await, "nothing");

    // Without the server's tag a call has no key, as one from a node of an earlier release. It must not reach a shared instance.
    world
        .acme
        .offer(Contract(v1::ContractDraft { version: "2.0.0".into(), ..Contract::new("notes_get").0 }))
        .await
        .unwrap();
    let keyless = until("the call is refused", async || {
        let result = stateless.call("notes_get", json!({}), json!({})).await?;
        ensure!(result.to_string().contains("names no instance"), "{result}");
        Ok(())
    });
    keyless.await.unwrap();
}

#[tokio::test]
async fn a_remote_server_has_a_thousand_sessions_at_once() {
    const USERS: u32 = 16;
    const SESSIONS: u32 = 64;
    let settings = ["bridge.private_networks=127.0.0.1", "bridge.plain_http_hosts=127.0.0.1"];
    let options = HostOptions { set: settings.map(str::to_owned).to_vec(), ..HostOptions::default() };
    let world = World::with(options).await.unwrap();
    let recorder = Recorder::new().await.unwrap();
    let officer = world.acme.account("officer", &["tenant-admin"]).await.unwrap();
    let add = ["server", "add", "shop", &recorder.url, "--isolation", "session", "--activate"];
    json_of(aesp(&world.host, &officer, &add)).await.unwrap();

    let arguments = json!({ "customer": "any", "text": "plain" });
    let user = async |number: u32| {
        let account = world.acme.account(&format!("user-{number}"), &["caller"]).await.unwrap();
        let client = account.client(&world.host).unwrap();
        let look_up = async || {
            client.session(HOUR).await.unwrap().call("shop_lookup", arguments.clone()).await?.into_content()
        };
        for _ in 0..SESSIONS {
            look_up().await.unwrap();
        }
        let refusal = look_up().await.unwrap_err();
        assert!(refusal.to_string().contains("64 instances"), "{refusal}");
    };
    join_all((0..USERS).map(user)).await;
    reports_instances(&world.host, &officer, "shop", USERS * SESSIONS).await;
}

#[tokio::test]
async fn two_accounts_on_the_playwright_server_do_not_see_each_others_page() {
    let command = match peers::playwright() {
        Ok(command) => command,
        Err(error) => return peers::skip(&error.to_string()),
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let site = format!("http://{}", listener.local_addr().unwrap());
    let inbox = async |extract::Path(name): extract::Path<String>| {
        (
            [("set-cookie", format!("login={name}; Path=/; Max-Age=3600"))],
            Html(format!("<title>Inbox of {name}</title>")),
        )
    };
    let whoami = async |headers: axum::http::HeaderMap| {
        let cookie = headers.get("cookie").map_or("nobody", |cookie| cookie.to_str().unwrap());
        Html(format!("<title>You are {cookie}</title>"))
    };
    let pages = Router::new().route("/inbox/{name}", get(inbox)).route("/whoami", get(whoami));
    tokio::spawn(async move { axum::serve(listener, pages).await });

    let world = World::new().await.unwrap();
    let mut bridge = bridge(&[&world.host], &world.acme, "programs").await;
    let command = Vec::from_iter(command.iter().map(String::as_str));
    add(&world.host, &world.acme, "web", &["--private-folder"], &command).await;
    let ann = client(&world.host, &world.acme.account("ann", &["caller"]).await.unwrap());
    let bob = client(&world.host, &world.acme.account("bob", &["caller"]).await.unwrap());
    let open = async |client: &McpClient, path: &str| {
        text(client, "web_browser_navigate", json!({ "url": format!("{site}{path}") })).await
    };

    assert!(open(&ann, "/inbox/ann").await.contains("Inbox of ann"));
    let seen = text(&bob, "web_browser_snapshot", json!({})).await;
    assert!(seen.contains("about:blank") && !seen.contains("Inbox"), "{seen}");
    assert!(open(&bob, "/whoami").await.contains("You are nobody"));
    assert!(text(&ann, "web_browser_snapshot", json!({})).await.contains("Inbox of ann"));
    assert!(open(&ann, "/whoami").await.contains("You are login=ann"));
    bridge.stop().await.unwrap();
}

/// Stores a server that a Runtime's own file would describe. An empty tenant is the platform.
async fn file_server(world: &World, tenant: &str, name: &str, isolation: v1::ServerIsolation) {
    let definition = Some(v1::ServerDefinition { isolation: isolation.into(), ..Default::default() });
    let request = v1::CreateServerRequest {
        tenant_id: tenant.into(),
        name: name.into(),
        definition,
        ..Default::default()
    };
    world.administrator.servers().create_server(request).await.unwrap();
}

fn of_server(tool: &str, server: &str) -> Contract {
    Contract(v1::ContractDraft { tags: vec![format!("server:{server}")], ..Contract::new(tool).0 })
}

async fn shows_key(call: CallContext, _: Value) -> Result<Value, ToolFailure> {
    Ok(json!({ "key": call.instance_key }))
}

async fn key(session: &Session, tool: &str) -> Value {
    session.call(tool, json!({})).await.unwrap().into_content().unwrap()["key"].take()
}

#[tokio::test]
async fn a_nested_call_keeps_its_callers_key_and_a_runtime_without_instances_gets_none() {
    let world = World::new().await.unwrap();
    file_server(&world, world.acme.id(), "state", v1::ServerIsolation::User).await;
    world.acme.offer(of_server("inner", "state")).await.unwrap();
    world.acme.offer(Contract::new("outer")).await.unwrap();
    let account = world.acme.account("worker-account", &["caller"]).await.unwrap();
    let request = v1::BindCertificateRequest {
        tenant_id: world.acme.id().into(),
        principal_id: account.principal.principal_id,
        certificate_identity: world.certificate.identity.clone(),
    };
    world.administrator.identity().bind_certificate(request).await.unwrap();
    let session = world.session().await.unwrap();

    let _old = Worker::start(world.runtime().unwrap().tool("inner", shows_key)).await.unwrap();
    let refusal = refused(session.call("inner", json!({})).await, &[ErrorCode::ConfigurationError]);
    assert!(format!("{refusal:?}").contains("upgrade the bridge"), "{refusal:?}");

    let runtime = world.runtime().unwrap().instances().tool("inner", shows_key).tool("echo", shows_key);
    let runtime = runtime.tool("outer", async |call, _| {
        Ok(call.call("inner", json!({})).await.unwrap().into_content().unwrap())
    });
    let _new = Worker::start(runtime).await.unwrap();
    let own = key(&session, "inner").await;
    assert!(own.is_string(), "{own}");
    assert_eq!(key(&session, "outer").await, own);
    let unisolated = session.call("echo", json!({ "text": "x" })).await.unwrap().into_content().unwrap();
    assert_eq!(unisolated, json!({ "key": null }));
}

#[tokio::test]
async fn an_offered_contract_follows_the_platforms_server_and_not_the_tenants_of_that_name() {
    let world = World::new().await.unwrap();
    let globex = platform::create_tenant(&world.administrator, "globex").await.unwrap();
    globex.role("caller", &["*"]).await.unwrap();
    file_server(&world, "", "state", v1::ServerIsolation::User).await;
    file_server(&world, world.acme.id(), "state", v1::ServerIsolation::Shared).await;
    let draft = v1::ContractDraft {
        offered_to: vec!["acme".into(), "globex".into()],
        ..of_server("offered", "state").0
    };
    let mut catalog = world.administrator.catalog();
    catalog
        .create_contract(v1::CreateContractRequest { draft: Some(draft), ..Default::default() })
        .await
        .unwrap();
    let request =
        v1::ActivateContractRequest { name: "offered".into(), version: "1.0.0".into(), ..Default::default() };
    catalog.activate_contract(request).await.unwrap();
    let certificate = platform::register(&world.host, "both", &[&world.acme, &globex]).await.unwrap();
    let runtime = Worker::builder(&world.host, "both", &certificate).unwrap();
    let _worker = Worker::start(runtime.instances().tool("offered", shows_key)).await.unwrap();

    let foreigner = globex.account("assistant", &["caller"]).await.unwrap();
    let theirs = key(&foreigner.client(&world.host).unwrap().session(HOUR).await.unwrap(), "offered").await;
    let ours = key(&world.session().await.unwrap(), "offered").await;
    assert!(ours.is_string() && theirs.is_string() && ours != theirs, "{ours} {theirs}");
}
