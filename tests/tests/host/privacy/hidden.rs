//! What a session's results had masked stays masked, and what the rules allow is never masked.

use aesp_bridge::{Bridge, BridgeOptions, Upstream};
use aesp_sdk::v1::QueryEventsRequest;
use aesp_tests::{McpClient, Trio, Worker, World, platform, until};
use anyhow::ensure;
use futures::future::join;
use serde_json::{Value, json};

use super::{Officer, call, import_stub, stub};
use crate::mcp_servers::adopt_for;

const LOG: &str = "Marit Oldenkamp tried Wint3r-Otter on marit_oldenkamp.pdf";
const ALLOWING: &str = r#"
presets = ["gdpr"]

[[allow]]
values = ["marit@post.example"]

[[allow]]
pointers = ["/*/full_name"]
tools = ["customers"]
"#;

/// `customers` has the values with their keys. `log` has them without, and `fails` in an error.
fn server() -> Value {
    let customers = json!([{ "full_name": "Marit Oldenkamp", "email": "marit@post.example", "password": "Wint3r-Otter" }]);
    let result = |text: &str, is_error: bool| {
        json!({ "content": [{ "type": "text", "text": text }], "isError": is_error }).to_string()
    };
    let tools = ["customers", "log", "fails"]
        .map(|name| json!({ "name": name, "inputSchema": { "type": "object" } }));
    let results = json!({
        "customers": result(&customers.to_string(), false),
        "log": result(LOG, false),
        "fails": result(LOG, true),
    });
    json!({ "lists": { "tools/list": { "tools": tools } }, "results": results })
}

async fn read(client: &McpClient, id: i64, tool: &str) -> String {
    let result = client.call_as(id, tool, json!({}), json!({})).await.unwrap();
    result["content"][0]["text"].as_str().unwrap().to_owned()
}

/// Reads the customers, and returns how [`LOG`] begins from then on.
async fn read_customers(client: &McpClient) -> String {
    let customers: Value = serde_json::from_str(&read(client, 1, "customers").await).unwrap();
    let token = customers[0]["full_name"].as_str().unwrap();
    format!("{token} tried [PASSWORD] on <PERSON_")
}

#[tokio::test]
async fn hidden_values_stay_hidden_in_their_session_alone_and_allowed_ones_pass() {
    let world = World::new().await.unwrap();
    import_stub(&world, &server()).await;
    let officer = Officer::of(&world.host, &world.acme).await;
    officer.run("privacy enable --preset gdpr").await;
    let sessionless = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let with_session = sessionless.clone().shake_hands().await.unwrap();
    for client in [&sessionless, &with_session] {
        assert_eq!(read(client, 2, "log").await, LOG, "this session has hidden nothing yet");
        let expected = read_customers(client).await;
        let (log, error) = join(read(client, 3, "log"), read(client, 4, "fails")).await;
        assert!(log.starts_with(&expected) && error.contains(&expected), "{log}; {error}");
    }
    let session = world.session().await.unwrap();
    let log = async || session.call("log", json!({})).with_invocation_id("log").await.unwrap();
    assert!(log().await.into_content().unwrap().to_string().contains(LOG));
    call(&session, "customers", json!({})).await.unwrap();
    let repeated = log().await;
    assert!(repeated.replayed);
    let repeated = repeated.into_content().unwrap().to_string();
    assert!(repeated.contains("tried [PASSWORD] on <PERSON_") && !repeated.contains("Marit"), "{repeated}");
    let events = world.acme.events(QueryEventsRequest::default()).await.unwrap();
    let mut findings = events.iter().filter_map(|event| event.metadata.get("result_findings"));
    assert!(findings.any(|found| found.contains(r#""rules":["remembered"]"#)));

    officer.write("rules.toml", ALLOWING);
    officer.run("privacy enable --file rules.toml").await;
    let client = sessionless.shake_hands().await.unwrap();
    let customers = read(&client, 1, "customers").await;
    assert!(customers.contains("Marit Oldenkamp") && customers.contains("marit@post.example"), "{customers}");
    assert_eq!(read(&client, 2, "log").await, LOG.replace("Wint3r-Otter", "[PASSWORD]"));
}

#[tokio::test]
async fn hidden_values_stay_hidden_after_their_session_has_moved() {
    let mut trio = Trio::new().await.unwrap();
    let upstream = Upstream::from(stub(&trio.nodes[2], &server()));
    adopt_for(&trio.administrator, &trio.acme, &upstream, "1.0.0", "").await;
    let certificate = platform::register(&trio.nodes[2], "bridge", &[&trio.acme]).await.unwrap();
    let runtime = Worker::builder(&trio.nodes[2], "bridge", &certificate).unwrap();
    let bridge = Bridge::start(vec![BridgeOptions::new(upstream)], runtime).await.unwrap();
    #[expect(clippy::disallowed_methods, reason = "the task ends with the test")]
    let _bridge = tokio::spawn(async move { bridge.run().await.unwrap() });
    for node in [0, 1] {
        let session = trio.session(node).await.unwrap();
        let offered = until("the node knows the bridge's tools", async || {
            ensure!(session.list_tools().await?.iter().filter(|tool| tool.available).count() == 3);
            Ok(())
        });
        offered.await.unwrap();
    }
    Officer::of(&trio.nodes[2], &trio.acme).await.run("privacy enable --preset gdpr").await;
    let [at_owner, elsewhere] =
        [0, 1].map(|node| McpClient::new(&trio.nodes[node], Some(&trio.agent.api_key), None).unwrap());
    let with_session = at_owner.clone().shake_hands().await.unwrap();
    let resumed = elsewhere.clone().within(with_session.session().unwrap());
    let in_default_session = read_customers(&at_owner).await;
    let in_own_session = read_customers(&with_session).await;

    trio.nodes[0].process().stop().await.unwrap();
    for (client, expected) in [(&elsewhere, in_default_session), (&resumed, in_own_session)] {
        let log = read(client, 2, "log").await;
        assert!(log.starts_with(&expected), "{log}");
    }
}
