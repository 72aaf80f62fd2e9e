//! An MCP server of the newest revision behind a bridge. A Host is one, so another tenant plays it.

use std::time::Duration;

use aesp_bridge::{Abilities, BridgeOptions, Late, McpEndpoint};
use aesp_sdk::{
    Question,
    v1::{PutCredentialRequest, QueryEventsRequest},
};
use aesp_tests::{Contract, McpClient, Tenant, Worker, World, mcp::Events, object, platform, soon};
use serde_json::json;

use crate::mcp_servers::{adopt, bridge, calls};

/// Has a tenant offer a tool that asks, one that does not, and a manual that is another all the time.
async fn theirs(world: &World, globex: &Tenant) -> Worker {
    let certificate = platform::register(&world.host, "theirs", &[globex]).await.unwrap();
    let updated = object(&json!({ "updated": { "type": "string" } }));
    for contract in [
        Contract::new("book").may_ask(&["elicitation"]),
        Contract::new("note"),
        Contract::new("manual").found_at("docs://manual").streams(&updated),
    ] {
        globex.offer(contract).await.unwrap();
    }
    let runtime = Worker::builder(&world.host, "theirs", &certificate).unwrap();
    let runtime = runtime.tool("note", async |_, _| Ok(json!({}))).tool("book", async |call, _| {
        if let Some(day) = call.answers.responses.get("day") {
            return Ok(json!({ "booked": day["content"]["day"], "state": call.answers.state }));
        }
        let schema = object(&json!({ "day": { "type": "string" } }));
        Err(Question::new().form("day", "Which day?", &schema).state("seat 7").into())
    });
    let runtime = runtime.streaming_tool("manual", async |call, args, mut parts| {
        if !call.streaming {
            return Ok(json!({ "contents": [] }));
        }
        loop {
            parts.send(&json!({ "updated": args["uri"] })).await?;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    });
    Worker::start(runtime).await.unwrap()
}

#[tokio::test]
async fn a_server_of_the_newest_revision_asks_notifies_and_knows_who_calls() {
    let world = World::new().await.unwrap();
    let globex = platform::create_tenant(&world.administrator, "globex").await.unwrap();
    let _theirs = theirs(&world, &globex).await;
    globex.role("caller", &["*"]).await.unwrap();
    let shared = globex.account("shared", &["caller"]).await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();

    let mut endpoint = McpEndpoint::new(client.url()).unwrap();
    endpoint.ca = Some(world.host.ca());
    endpoint.may_ask = Abilities { elicitation: true, ..Abilities::default() };
    endpoint.headers = Late::new(move || {
        let shown = format!("Bearer {}", shared.api_key);
        async move { Ok([("authorization".to_owned(), shown.into())].into()) }
    });
    let mut options = BridgeOptions::new(endpoint);
    options.selection.prefix = "their_".into();
    let mut personal = options.clone();
    personal.selection.include = vec!["note".into()];
    personal.shown_in = Some("authorization".into());
    // Not as it is imported: its callers show who they are there.
    world.acme.offer(Contract::new("their_note").with_credential("globex")).await.unwrap();
    adopt(&world, &options.upstream, "1.0.0", "their_").await;
    let _bridge = bridge(&world, vec![personal, options]).await;

    let ada = globex.account("ada", &["caller"]).await.unwrap();
    let own = world.agent.client(&world.host).unwrap();
    let secret = PutCredentialRequest { name: "globex".into(), secret: ada.api_key, expires_at_ms: 0 };
    own.credentials().put_credential(secret).await.unwrap();
    calls(&client, "their_note", json!({})).await;
    let query = QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() };
    let events = globex.events(query).await.unwrap();
    let note = events.iter().find(|event| event.resource.starts_with("tool:note")).unwrap();
    assert_eq!(
        note.principal_id, ada.principal.principal_id,
        "it is called as the caller, not as the bridge"
    );

    let able = json!({ "io.modelcontextprotocol/clientCapabilities": { "elicitation": {} } });
    let params = json!({ "name": "their_book", "arguments": {}, "_meta": able });
    let asked = client.ask("tools/call", params.clone()).await.unwrap()["result"].take();
    assert_eq!(asked["inputRequests"]["day"]["method"], "elicitation/create", "{asked}");
    let mut again = params;
    again["inputResponses"] = json!({ "day": { "action": "accept", "content": { "day": "Monday" } } });
    again["requestState"] = asked["requestState"].clone();
    let booked = client.ask("tools/call", again).await.unwrap();
    let expected = json!({ "booked": "Monday", "state": "seat 7" });
    assert_eq!(booked["result"]["structuredContent"], expected, "{booked}");

    let wanted = json!({ "notifications": { "resourceSubscriptions": ["docs://manual"] } });
    let mut subscribed = Events::of(client.send(9, "subscriptions/listen", wanted.clone()).await.unwrap());
    let first = subscribed.next().await.unwrap().unwrap();
    assert_eq!(first["params"]["notifications"], wanted["notifications"], "{first}");
    let notification = soon("the change is announced", subscribed.next()).await.unwrap().unwrap().unwrap();
    assert_eq!(notification["params"]["uri"], "docs://manual", "{notification}");
}
