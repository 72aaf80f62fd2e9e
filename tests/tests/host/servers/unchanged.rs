//! What a server says reaches its MCP clients, under the Host's controls.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

mod everything;
mod peer;
mod questions;
mod request_meta;
mod tasks;

use aesp_bridge::{Abilities, Bridge, BridgeOptions, McpCommand, list_tools_json};
use aesp_sdk::{Client, RuntimeBuilder, v1};
use aesp_tests::{Host, McpClient, Tenant, Trio, Worker, World, command::json_of, platform};
use serde_json::{Value, json};
use tokio::task::JoinHandle;

use self::peer::Peer;
use super::isolation;
use crate::{mcp_servers::calls, support::aesp_for};

const SERVER: &str = concat!(env!("AESP_REPOSITORY"), "/tests/peers/mcp_features.py");
const VIEW: &str = "ui://chart/view.html";
const README: &str = "notes://readme";
const ADDRESS: &str = "ada@post.example";

/// Describes the mock under a name, with that as its prefix. It may ask for elicitation.
fn mock(name: &str, revision: &str) -> BridgeOptions {
    let mut command = McpCommand::new(["python3", SERVER, name, revision]).unwrap();
    command.may_ask = Abilities { elicitation: true, ..Abilities::default() };
    let mut options = BridgeOptions::new(command);
    options.selection.prefix = format!("{name}_");
    options
}

/// Imports a server under a name, and returns its drafts.
async fn import(
    administrator: &Client,
    tenant: &Tenant,
    name: &str,
    server: &BridgeOptions,
) -> Vec<v1::EnterpriseToolContract> {
    let request = v1::ImportMcpRequest {
        tenant_id: tenant.id().into(),
        tools_json: list_tools_json(&server.upstream).await.unwrap().to_string().into_bytes(),
        version: "1.0.0".into(),
        name_prefix: server.selection.prefix.clone(),
        tags: vec![format!("server:{name}")],
        ..Default::default()
    };
    let imported = administrator.catalog().import_mcp(request).await.unwrap().into_inner();
    assert_eq!(imported.refused, []);
    imported.drafts
}

async fn activate(
    administrator: &Client,
    tenant: &Tenant,
    drafts: impl IntoIterator<Item = v1::EnterpriseToolContract>,
) {
    for draft in drafts {
        let request = v1::ActivateContractRequest {
            tenant_id: tenant.id().into(),
            name: draft.name,
            version: draft.contract_version,
            ..Default::default()
        };
        administrator.catalog().activate_contract(request).await.unwrap();
    }
}

/// Activates and bridges mocks in this order, and waits until they answer `client`.
async fn serve(
    administrator: &Client,
    tenant: &Tenant,
    runtime: RuntimeBuilder,
    client: &McpClient,
    servers: Vec<BridgeOptions>,
) -> JoinHandle<()> {
    let prefixes: Vec<_> = servers.iter().map(|server| server.selection.prefix.clone()).collect();
    for (server, prefix) in servers.iter().zip(&prefixes) {
        let drafts = import(administrator, tenant, prefix.trim_end_matches('_'), server).await;
        activate(administrator, tenant, drafts).await;
    }
    let bridge = Bridge::start(servers, runtime).await.unwrap();
    let running = tokio::spawn(async move { bridge.run().await.unwrap() });
    for prefix in prefixes {
        calls(client, &format!("{prefix}tasks"), json!({})).await;
    }
    running
}

/// Returns a Host that serves these mocks, and a client of its agent.
async fn world_with(servers: Vec<BridgeOptions>) -> (World, McpClient) {
    let world = World::new().await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    serve(&world.administrator, &world.acme, world.runtime().unwrap(), &client, servers).await;
    (world, client)
}

/// The same on three nodes, with the bridge at the first.
async fn trio_with(servers: Vec<BridgeOptions>) -> Trio {
    let trio = Trio::new().await.unwrap();
    let node = &trio.nodes[0];
    let certificate = platform::register(node, "bridge", &[&trio.acme]).await.unwrap();
    let runtime = Worker::builder(node, "bridge", &certificate).unwrap();
    let client = McpClient::new(node, Some(&trio.agent.api_key), None).unwrap();
    serve(&trio.administrator, &trio.acme, runtime, &client, servers).await;
    trio
}

/// Returns a client of a new account with these grants.
async fn person(host: &Host, tenant: &Tenant, name: &str, grants: &[&str]) -> McpClient {
    tenant.role(name, grants).await.unwrap();
    let account = tenant.account(name, &[name]).await.unwrap();
    McpClient::new(host, Some(&account.api_key), None).unwrap()
}

async fn call(client: &McpClient, tool: &str, arguments: Value) -> Value {
    client.call(tool, arguments, json!({})).await.unwrap()
}

async fn result(client: &McpClient, method: &str, params: Value) -> Value {
    let mut answer = client.ask(method, params).await.unwrap();
    assert!(answer["result"].is_object(), "{method}: {answer}");
    answer["result"].take()
}

/// Returns one member of each entry of a list.
async fn listed(client: &McpClient, method: &str, list: &str, member: &str) -> Vec<String> {
    let page = result(client, method, json!({})).await;
    page[list].as_array().unwrap().iter().map(|entry| entry[member].as_str().unwrap().to_owned()).collect()
}

async fn tool(client: &McpClient, name: &str) -> Value {
    let page = result(client, "tools/list", json!({})).await;
    page["tools"].as_array().unwrap().iter().find(|tool| tool["name"] == name).cloned().unwrap_or_default()
}

/// Returns a resource's text, or the code of the Host's refusal.
async fn read(client: &McpClient, uri: &str) -> String {
    let answer = client.ask("resources/read", json!({ "uri": uri })).await.unwrap();
    let part = &answer["result"]["contents"][0];
    if let Some(text) = part["text"].as_str() {
        assert_eq!(part["uri"], uri);
        return text.to_owned();
    }
    answer["error"]["data"]["code"].as_str().unwrap_or_else(|| panic!("{answer}")).to_owned()
}

/// Has a server link to a URI, and returns the URI that the client gets.
async fn link(client: &McpClient, server: &str, uri: &str) -> String {
    let linked = calls(client, &format!("{server}_link"), json!({ "uri": uri })).await;
    linked["content"][0]["uri"].as_str().unwrap().to_owned()
}

async fn instructions(client: &McpClient) -> String {
    let discovered = result(client, "server/discover", json!({})).await["instructions"].take();
    let hello = json!({ "protocolVersion": "2025-06-18", "capabilities": {} });
    let hello =
        client.post().json(&json!({ "jsonrpc": "2.0", "id": 1, "method": "initialize", "params": hello }));
    let greeted: Value = hello.send().await.unwrap().json().await.unwrap();
    let greeted = greeted["result"]["instructions"].as_str().unwrap().to_owned();
    // Each session has its own tokens.
    assert!(discovered == greeted || greeted.contains("<EMAIL"), "{discovered} {greeted}");
    greeted
}

#[tokio::test]
async fn clients_get_the_servers_own_tools_and_see_which_are_deprecated() {
    let (world, client) = world_with(vec![mock("a", "")]).await;
    let own = ["a_chart", "a_link", "a_log", "a_login", "a_research", "a_summarise", "a_tasks"];
    let mut names = listed(&client, "tools/list", "tools", "name").await;
    names.retain(|name| name.starts_with("a_"));
    assert_eq!(names, own);
    assert_eq!(listed(&client, "resources/list", "resources", "uri").await, [README]);

    let mut peer = Peer::connect(client.clone(), json!({})).await;
    let deprecate = ["tool", "deprecate", "a_log", "1.0.0", "--retire-at", "30d", "--reason", "use a_chart"];
    json_of(aesp_for(&world, &deprecate)).await.unwrap();
    peer.notified("notifications/tools/list_changed").await;
    let entry = tool(&client, "a_log").await;
    assert_eq!(entry["_meta"]["aesp/deprecated"]["reason"], "use a_chart", "{entry}");
    assert!(entry["description"].as_str().unwrap().starts_with("Deprecated, to be retired on 2"), "{entry}");
}

#[tokio::test]
async fn a_results_meta_passes_but_not_the_hosts_keys_or_a_secret() {
    let (world, client) = world_with(vec![mock("a", "")]).await;
    for fails in [false, true] {
        let chart = call(&client, "a_chart", json!({ "fails": fails })).await;
        assert_eq!((&chart["isError"], &chart["_meta"]["example.com/rows"]), (&json!(fails), &json!([1, 2])));
        assert!(chart["_meta"]["aesp/eventId"].as_str().unwrap().starts_with("evt_"), "{chart}");
    }
    let readme = result(&client, "resources/read", json!({ "uri": README })).await;
    assert_eq!(readme["_meta"]["example.com/by"], "a");
    let withheld = call(&client, "a_chart", json!({ "rows": [world.agent.api_key] })).await;
    assert_eq!(withheld["_meta"]["aesp/error"]["code"], "POLICY_VIOLATION", "{withheld}");

    // Other callers get what the contract describes.
    let plain = world.session().await.unwrap().call("a_chart", json!({})).send().await.unwrap();
    assert_eq!(plain.into_content().unwrap(), json!({ "content": [] }));
}

#[tokio::test]
async fn meta_log_messages_and_instructions_are_masked() {
    let (world, client) = world_with(vec![mock("a", "")]).await;
    json_of(aesp_for(&world, &["privacy", "enable", "--preset", "gdpr"])).await.unwrap();
    let mut peer = Peer::connect(client.clone(), json!({})).await;
    peer.result("logging/setLevel", json!({ "level": "info" })).await;
    peer.call("a_log", json!({})).await;
    let logged = peer.notified("notifications/message").await["data"].to_string();
    let owner = call(&client, "a_chart", json!({})).await["_meta"]["example.com/owner"].to_string();
    for text in [logged, owner, instructions(&client).await] {
        assert!(text.contains("<EMAIL_ADDRESS") && !text.contains(ADDRESS), "{text}");
    }
}

#[tokio::test]
async fn instructions_reach_those_who_may_use_the_server_once_they_are_reviewed() {
    let world = World::new().await.unwrap();
    let drafts = import(&world.administrator, &world.acme, "a", &mock("a", "")).await;
    let (said, others): (Vec<_>, Vec<_>) =
        drafts.into_iter().partition(|draft| draft.name == "a_instructions");
    activate(&world.administrator, &world.acme, others).await;
    let ada = person(&world.host, &world.acme, "ada", &["tool:a_chart"]).await;
    let grace = person(&world.host, &world.acme, "grace", &["tool:echo"]).await;
    let own = instructions(&ada).await;
    assert!(!own.contains("about a."), "{own}");

    activate(&world.administrator, &world.acme, said).await;
    let section =
        format!("# Instructions of the server a, whose tools have the prefix a_\n\nAsk {ADDRESS} about a.");
    assert_eq!(instructions(&ada).await, format!("{own}\n\n{section}"));
    assert_eq!(instructions(&grace).await, own);
    json_of(aesp_for(&world, &["tool", "retire", "a_instructions", "1.0.0", "--reason", "wrong"]))
        .await
        .unwrap();
    assert_eq!(instructions(&ada).await, own);
}

#[tokio::test]
async fn log_messages_reach_their_caller_and_nobody_else() {
    for revision in ["", "2026-07-28"] {
        let (world, client) = world_with(vec![mock("a", revision)]).await;
        let mut first = Peer::connect(client, json!({})).await;
        first.result("logging/setLevel", json!({ "level": "info" })).await;
        first.call("a_log", json!({})).await;
        let logged = json!({ "level": "warning", "logger": "a", "data": format!("warning about {ADDRESS}") });
        assert_eq!(first.notifications("notifications/message"), [logged]);

        let mut second =
            Peer::connect(person(&world.host, &world.acme, "grace", &["*"]).await, json!({})).await;
        second.result("logging/setLevel", json!({ "level": "debug" })).await;
        assert_eq!(second.call("a_log", json!({})).await["isError"], false);
        let heard = second.notifications("notifications/message");
        assert!(heard.is_empty(), "on a shared program, nothing says whom these are about: {heard:?}");
    }
}

#[tokio::test]
async fn each_caller_hears_and_reads_its_own_instance() {
    let world = World::new().await.unwrap();
    let _bridge = isolation::bridge(&[&world.host], &world.acme, "bridge").await;
    isolation::add(&world.host, &world.acme, "a", &[], &["python3", SERVER, "a"]).await;
    for name in ["ada", "grace"] {
        let client = person(&world.host, &world.acme, name, &["tag:server:a"]).await;
        assert!(instructions(&client).await.ends_with("about a."));
        assert_eq!(read(&client, &link(&client, "a", "report://1").await).await, "report://1 of a");
        let mut peer = Peer::connect(client, json!({})).await;
        peer.result("logging/setLevel", json!({ "level": "debug" })).await;
        peer.call("a_log", json!({})).await;
        assert_eq!(peer.notifications("notifications/message").len(), 2, "{name}");
    }
}

#[tokio::test]
async fn a_linked_resource_is_read_by_its_caller_from_any_node() {
    let trio = trio_with(vec![mock("a", ""), mock("b", "")]).await;
    let at = |node: usize| McpClient::new(&trio.nodes[node], Some(&trio.agent.api_key), None).unwrap();
    assert_eq!(read(&at(0), "report://1").await, "TOOL_NOT_FOUND");
    assert_eq!(link(&at(1), "b", "report://1").await, "report://1");
    let later = at(2).shake_hands().await.unwrap();
    assert_eq!(read(&later, "report://1").await, "report://1 of b");
    let query = v1::QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() };
    let events = trio.acme.events(query).await.unwrap();
    assert!(events.iter().any(|event| event.resource == "tool:b_linked_resources@1.0.0"), "{events:?}");

    // Another server's link takes no URI away.
    let second = link(&later, "a", "report://1").await;
    assert_eq!(second, "aesp://via/a_linked_resources/report://1");
    assert_eq!(read(&later, &second).await, "report://1 of a");
    assert_eq!(read(&later, "report://1").await, "report://1 of b");
    for url in ["http://reports.example/1", "https://reports.example/1"] {
        assert_eq!(link(&later, "b", url).await, url);
        assert_eq!(read(&later, &link(&later, "a", url).await).await, format!("{url} of a"));
        assert_eq!(read(&later, url).await, format!("{url} of b"));
    }

    let grace = person(&trio.nodes[0], &trio.acme, "grace", &["*"]).await;
    assert_eq!(read(&grace, "report://1").await, "TOOL_NOT_FOUND");
    assert_eq!(read(&grace, &second).await, "TOOL_NOT_FOUND");
    let narrow =
        person(&trio.nodes[0], &trio.acme, "narrow", &["tool:b_link", "tool:b_linked_resources"]).await;
    link(&narrow, "b", README).await;
    assert_eq!(read(&narrow, &format!("aesp://via/b_linked_resources/{README}")).await, "TOOL_NOT_FOUND");
    let ungranted = person(&trio.nodes[0], &trio.acme, "ungranted", &["tool:b_link"]).await;
    let refused = read(&ungranted, &link(&ungranted, "b", "report://2").await).await;
    assert_eq!(refused, "INSUFFICIENT_PERMISSIONS");
}

#[tokio::test]
async fn two_servers_have_the_same_uris() {
    // The first to be activated keeps them, whatever its name.
    let (world, both) = world_with(vec![mock("b", ""), mock("a", "")]).await;
    let uris = listed(&both, "resources/list", "resources", "uri").await;
    let [of_a, of_b] = &uris[..] else { panic!("{uris:?}") };
    assert_eq!(of_b, README);
    assert_eq!(read(&both, of_b).await, "notes://readme of b");
    assert_eq!(read(&both, of_a).await, "notes://readme of a");
    assert_eq!(link(&both, "a", README).await, *of_a);
    assert_eq!(link(&both, "b", README).await, README);
    for (tool, uri) in [("a_link", of_a), ("b_link", of_b)] {
        let embedding = call(&both, tool, json!({ "embeds": README })).await;
        assert_eq!(embedding["content"][0]["resource"]["uri"], *uri);
    }
    let templates = listed(&both, "resources/templates/list", "resourceTemplates", "uriTemplate").await;
    assert_eq!(read(&both, &templates[0].replace("{number}", "7")).await, "notes://page/7 of a");
    assert_eq!(read(&both, "notes://page/7").await, "notes://page/7 of b");
    let view = tool(&both, "a_chart").await["_meta"]["ui"]["resourceUri"].take();
    assert!(view.as_str().unwrap().starts_with("ui://"), "{view}");
    assert_eq!(read(&both, view.as_str().unwrap()).await, format!("{VIEW} of a"));
    let ambiguous = both.ask("tools/call", json!({ "name": "refresh" })).await.unwrap();
    assert!(
        ambiguous["error"]["data"]["next"].as_str().unwrap().contains("a_refresh or b_refresh"),
        "{ambiguous}"
    );

    let only_a = person(&world.host, &world.acme, "ada", &["tag:server:a"]).await;
    assert_eq!(listed(&only_a, "resources/list", "resources", "uri").await, [README]);
    assert_eq!(read(&only_a, README).await, "notes://readme of a");
    assert_eq!(tool(&only_a, "a_chart").await["_meta"]["ui"]["resourceUri"], VIEW);
    assert_eq!(call(&only_a, "refresh", json!({})).await["content"][0]["text"], "refresh of a");
    let only_b = person(&world.host, &world.acme, "grace", &["tag:server:b"]).await;
    assert_eq!(read(&only_b, of_a).await, "INSUFFICIENT_PERMISSIONS");
}

#[tokio::test]
async fn an_app_gets_its_view_and_calls_its_tools() {
    let (_world, client) = world_with(vec![mock("a", "")]).await;
    let capabilities = result(&client, "server/discover", json!({})).await["capabilities"].take();
    assert!(capabilities["extensions"]["io.modelcontextprotocol/ui"].is_object(), "{capabilities}");
    let shows = json!({ "extensions": { "io.modelcontextprotocol/ui": { "mimeTypes": ["text/html;profile=mcp-app"] } } });
    let client = client.introduce(shows).await.unwrap();
    assert_eq!(tool(&client, "a_refresh").await["_meta"]["ui"]["visibility"], json!(["app"]));
    assert_eq!(tool(&client, "a_chart").await["_meta"]["ui"]["resourceUri"], VIEW);
    assert_eq!(read(&client, VIEW).await, format!("{VIEW} of a"));
    assert_eq!(call(&client, "refresh", json!({})).await["content"][0]["text"], "refresh of a");
    let not_for_apps = client.ask("tools/call", json!({ "name": "summarise" })).await.unwrap();
    assert_eq!(not_for_apps["error"]["data"]["code"], "TOOL_NOT_FOUND", "{not_for_apps}");
}

#[tokio::test]
async fn a_server_sends_its_user_to_a_url_in_the_form_that_the_client_knows() {
    let mut silent = mock("c", "");
    silent.upstream = McpCommand::new(["python3", SERVER, "c"]).unwrap().into();
    let (_world, client) = world_with(vec![mock("a", ""), mock("b", "2026-07-28"), silent]).await;
    let opens = json!({ "elicitation": { "url": {} } });
    let url = "https://login.example/start";
    let mut peer = Peer::connect(client.clone(), opens.clone()).await;
    let refused = peer.ask("tools/call", json!({ "name": "a_login" })).await["error"].take();
    let elicitation = json!({ "mode": "url", "url": url, "message": "Log in.", "elicitationId": "e1" });
    assert_eq!(
        refused,
        json!({ "code": -32_042, "message": "Not logged in.", "data": { "elicitations": [elicitation] } })
    );
    assert_eq!(peer.call("a_login", json!({})).await["content"][0]["text"], "logged in");
    assert_eq!(peer.call("b_login", json!({})).await["content"][0]["text"], "logged in");
    let asked = peer.notifications("elicitation/create");
    assert!(asked[0]["url"] == url && asked[0]["elicitationId"].is_string(), "{asked:?}");

    for tool in ["a_login", "b_login"] {
        let mut params =
            json!({ "name": tool, "_meta": { "io.modelcontextprotocol/clientCapabilities": opens } });
        let asked = result(&client, "tools/call", params.clone()).await;
        let (name, request) = asked["inputRequests"].as_object().unwrap().iter().next().unwrap();
        assert_eq!(request["params"]["url"], url);
        params["inputResponses"] = json!({ name: { "action": "accept" } });
        params["requestState"] = asked["requestState"].clone();
        assert_eq!(result(&client, "tools/call", params).await["content"][0]["text"], "logged in");
    }

    // A client without that mode, and a contract without elicitation.
    let by_form = Peer::connect(client, json!({ "elicitation": {} })).await;
    for failed in [by_form.call("a_login", json!({})).await, peer.call("c_login", json!({})).await] {
        assert!(failed["isError"] == true && failed["content"].to_string().contains(url), "{failed}");
    }
}
