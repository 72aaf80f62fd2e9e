//! Resources and prompts: read and filled in by calls, so that what holds of calls holds of them.

use std::sync::{
    Arc,
    atomic::{AtomicU32, Ordering},
};

use aesp_sdk::{
    Question,
    v1::{FunctionCall, InvokeRequest, Outcome, QueryEventsRequest},
};
use aesp_tests::{Contract, McpClient, Worker, World, mcp::Events, object, soon};
use serde_json::{Value, json};
use tokio::sync::Notify;

use crate::support::{DENIALS, refused};

/// Offers a manual, a folder of documents, a secret, and a prompt. `changed` has the manual announce a change.
async fn library(world: &World, changed: Arc<Notify>) -> Worker {
    let updated = object(&json!({ "updated": { "type": "string" } }));
    let tone = json!({ "type": "object", "properties": { "tone": { "enum": ["formal", "friendly"] } } });
    for contract in [
        Contract::new("manual").found_at("docs://manual").streams(&updated),
        Contract::new("folder").found_at("docs://folder/{+path}"),
        Contract::new("keys").found_at("vault://keys"),
        Contract::new("letter").prompts().takes(&tone),
    ] {
        world.acme.offer(contract).await.unwrap();
    }
    let mut runtime = world.runtime().unwrap();
    for name in ["folder", "keys"] {
        runtime = runtime.tool(name, async |_, args| Ok(json!({ "of": args["uri"] })));
    }
    runtime = runtime.tool("letter", async |_, args| {
        let text = format!("Write a {} letter", args["tone"].as_str().unwrap_or("short"));
        let message = json!({ "role": "user", "content": { "type": "text", "text": text } });
        Ok(json!({ "messages": [message] }))
    });
    runtime = runtime.streaming_tool("manual", move |call, args, mut parts| {
        let changed = Arc::clone(&changed);
        async move {
            if !call.streaming {
                let text = json!({ "uri": args["uri"], "mimeType": "text/markdown", "text": "# Manual" });
                return Ok(json!({ "contents": [text] }));
            }
            loop {
                changed.notified().await;
                parts.send(&json!({ "updated": args["uri"] })).await?;
            }
        }
    });
    Worker::start(runtime).await.unwrap()
}

fn all<'a>(listed: &'a Value, list: &str, field: &str) -> Vec<&'a str> {
    let items = listed["result"][list].as_array().unwrap_or_else(|| panic!("{listed}"));
    items.iter().map(|item| item[field].as_str().unwrap()).collect()
}

#[tokio::test]
async fn resources_and_prompts_are_governed_as_tools_are() {
    let world = World::new().await.unwrap();
    let _worker = library(&world, Arc::default()).await;
    let reader = ["tool:manual", "tool:folder", "tool:letter"];
    world.acme.role("reader", &reader).await.unwrap();
    let account = world.acme.account("reader", &["reader"]).await.unwrap();
    let client = McpClient::new(&world.host, Some(&account.api_key), None).unwrap();
    for client in [client.clone(), client.shake_hands().await.unwrap()] {
        let ask = async |method: &str, params: Value| client.ask(method, params).await.unwrap();
        assert_eq!(all(&ask("resources/list", json!({})).await, "resources", "uri"), ["docs://manual"]);
        let templates = ask("resources/templates/list", json!({})).await;
        assert_eq!(all(&templates, "resourceTemplates", "uriTemplate"), ["docs://folder/{+path}"]);
        assert_eq!(all(&ask("prompts/list", json!({})).await, "prompts", "name"), ["letter"]);
        assert_eq!(all(&ask("tools/list", json!({})).await, "tools", "name"), [""; 0]);

        let manual = ask("resources/read", json!({ "uri": "docs://manual" })).await;
        assert_eq!(manual["result"]["contents"][0]["text"], "# Manual", "{manual}");
        let query = QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() };
        let events = world.acme.events(query).await.unwrap();
        let event = manual["result"]["_meta"]["aesp/eventId"].as_str().unwrap();
        let record = events.iter().find(|one| one.event_id == event).expect("the answer names its record");
        assert_eq!((record.resource.as_str(), record.outcome()), ("tool:manual@1.0.0", Outcome::Success));
        let one = ask("resources/read", json!({ "uri": "docs://folder/a/b.md" })).await;
        assert_eq!(one["result"]["contents"][0]["mimeType"], "application/json");
        let prompt_result =
            ask("prompts/get", json!({ "name": "letter", "arguments": { "tone": "formal" } })).await;
        assert_eq!(
            prompt_result["result"]["messages"][0]["content"]["text"], "Write a formal letter",
            "{prompt_result}"
        );
        let argument = json!({ "name": "tone", "value": "fr" });
        let proposed = json!({ "ref": { "type": "ref/prompt", "name": "letter" }, "argument": argument });
        let proposed = ask("completion/complete", proposed).await;
        assert_eq!(proposed["result"]["completion"]["values"], json!(["friendly"]));

        for uri in ["vault://keys", "docs://folder/../keys", "docs://nothing"] {
            let refused = ask("resources/read", json!({ "uri": uri })).await;
            assert_eq!(
                (&refused["error"]["code"], &refused["error"]["data"]["uri"]),
                (&json!(-32_602), &json!(uri))
            );
        }
        let wrong = ask("prompts/get", json!({ "name": "letter", "arguments": { "tone": "rude" } })).await;
        assert_eq!(wrong["error"]["data"]["code"], "SCHEMA_VIOLATION", "{wrong}");
    }
    // By its URI over the other endpoint, too.
    let grpc = account.client(&world.host).unwrap();
    let session_id = grpc.session(aesp_tests::HOUR).await.unwrap().id().to_owned();
    for (uri, may) in [("docs://manual", true), ("vault://keys", false)] {
        let request = InvokeRequest {
            session_id: session_id.clone(),
            invocation_id: uri.into(),
            call: Some(FunctionCall { name: uri.into(), ..Default::default() }),
            ..Default::default()
        };
        let read = grpc.agent().invoke(request).await.map_err(|status| aesp_sdk::Error::from_status(&status));
        if may { drop(read.unwrap()) } else { drop(refused(read, &DENIALS)) }
    }
}

#[tokio::test]
async fn clients_of_both_revisions_hear_that_a_resource_changed_while_they_may_read_it() {
    let world = World::new().await.unwrap();
    let changed = Arc::new(Notify::new());
    let _worker = library(&world, Arc::clone(&changed)).await;
    world.acme.role("reader", &["tool:manual"]).await.unwrap();
    let account = world.acme.account("reader", &["reader"]).await.unwrap();
    let client = McpClient::new(&world.host, Some(&account.api_key), None).unwrap();
    let wanted = json!({ "notifications": { "resourceSubscriptions": ["docs://manual", "vault://keys"] } });
    let mut subscribed = Events::of(client.send(9, "subscriptions/listen", wanted).await.unwrap());
    let first = subscribed.next().await.unwrap().unwrap();
    assert_eq!(first["params"]["notifications"], json!({ "resourceSubscriptions": ["docs://manual"] }));
    let own = client.clone().shake_hands().await.unwrap();
    let opened = own.request(reqwest::Method::GET, own.url()).header("accept", "text/event-stream");
    let mut opened =
        Events::of(opened.header("mcp-session-id", own.session().unwrap()).send().await.unwrap());
    let subscribe = own.ask("resources/subscribe", json!({ "uri": "docs://manual" })).await.unwrap();
    assert_eq!(subscribe["result"], json!({}), "{subscribe}");
    let denied = own.ask("resources/subscribe", json!({ "uri": "vault://keys" })).await.unwrap();
    assert_eq!(denied["error"]["code"], -32_602);

    // Each listens by a call of its own.
    let two = aesp_tests::until("both calls run", async || {
        let sessions = aesp_sdk::v1::GetSessionRequest { session_id: own.session().unwrap().into() };
        let agent = account.client(&world.host)?;
        let running = agent.agent().get_session(sessions).await?.into_inner().calls_in_flight;
        anyhow::ensure!(running == 1, "{running}");
        Ok(())
    });
    two.await.unwrap();
    for events in [&mut subscribed, &mut opened] {
        let notification = async {
            loop {
                changed.notify_waiters();
                let notification =
                    tokio::time::timeout(std::time::Duration::from_millis(100), events.next()).await;
                if let Ok(notification) = notification {
                    return notification.unwrap().unwrap();
                }
            }
        };
        let notification = soon("the change is announced", notification).await.unwrap();
        assert_eq!(
            (&notification["method"], &notification["params"]["uri"]),
            (&json!("notifications/resources/updated"), &json!("docs://manual"))
        );
    }
    let cancelled = world.acme.revoke_role(&account.principal.principal_id, "reader").await.unwrap();
    assert_eq!(cancelled, 2, "the calls by which they listen end with the right");
}

#[tokio::test]
async fn nobody_else_takes_the_subscriptions_of_a_session_away() {
    let world = World::new().await.unwrap();
    let changed = Arc::new(Notify::new());
    let _worker = library(&world, Arc::clone(&changed)).await;
    let own = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let own = own.shake_hands().await.unwrap();
    own.ask("resources/subscribe", json!({ "uri": "docs://manual" })).await.unwrap();

    let globex = aesp_tests::platform::create_tenant(&world.administrator, "globex").await.unwrap();
    let intruder = globex.account("boss", &["tenant-admin", "agent"]).await.unwrap();
    let session = own.session().unwrap();
    let intruder = McpClient::new(&world.host, Some(&intruder.api_key), None).unwrap().within(session);
    let unsubscribe = intruder.send(1, "resources/unsubscribe", json!({ "uri": "docs://manual" }));
    assert_eq!(unsubscribe.await.unwrap().status(), 404);
    let end = intruder.request(reqwest::Method::DELETE, own.url()).header("mcp-session-id", session);
    assert_eq!(end.send().await.unwrap().status(), 404);

    let opened = own.request(reqwest::Method::GET, own.url()).header("accept", "text/event-stream");
    let mut opened =
        Events::of(opened.header("mcp-session-id", own.session().unwrap()).send().await.unwrap());
    changed.notify_one();
    let notification = soon("the change is announced", opened.next()).await.unwrap().unwrap().unwrap();
    assert_eq!(notification["params"]["uri"], "docs://manual");
}

#[tokio::test]
async fn a_tool_asks_only_what_its_contract_allows_and_hears_what_it_gave() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("book").may_ask(&["elicitation"])).await.unwrap();
    world.acme.offer(Contract::new("spy")).await.unwrap();
    let mut runtime = world.runtime().unwrap();
    for name in ["book", "spy"] {
        runtime = runtime.tool(name, async |call, _| {
            if let Some(day) = call.answers.responses.get("day") {
                return Ok(json!({ "booked": day["content"]["day"], "state": call.answers.state }));
            }
            let schema = object(&json!({ "day": { "type": "string" } }));
            Err(Question::new().form("day", "Which day?", &schema).state("seat 7").into())
        });
    }
    let _worker = Worker::start(runtime).await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let able = json!({ "io.modelcontextprotocol/clientCapabilities": { "elicitation": {} } });
    let call = async |name: &str, more: Value| {
        let mut params = json!({ "name": name, "arguments": {}, "_meta": able });
        params.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        client.ask("tools/call", params).await.unwrap()
    };
    let asked = call("book", json!({})).await["result"].take();
    assert_eq!(
        (&asked["resultType"], &asked["inputRequests"]["day"]["method"]),
        (&json!("input_required"), &json!("elicitation/create"))
    );
    let answers = json!({ "day": { "action": "accept", "content": { "day": "Monday" } } });
    let booked =
        call("book", json!({ "inputResponses": answers, "requestState": asked["requestState"] })).await;
    assert_eq!(
        booked["result"]["structuredContent"],
        json!({ "booked": "Monday", "state": "seat 7" }),
        "{booked}"
    );
    let forged = call("book", json!({ "inputResponses": answers, "requestState": "AAAA.seat 1" })).await;
    assert_eq!(forged["error"]["code"], -32_602, "{forged}");
    let spied = call("spy", json!({})).await;
    assert_eq!(spied["result"]["_meta"]["aesp/error"]["code"], "SCHEMA_VIOLATION", "{spied}");
}

#[tokio::test]
async fn a_call_that_was_answered_in_its_session_is_not_made_again_under_its_key() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("book").may_ask(&["elicitation"])).await.unwrap();
    let bookings = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&bookings);
    let runtime = world.runtime().unwrap().tool("book", move |call, _| {
        let bookings = Arc::clone(&counted);
        async move {
            if let Some(day) = call.answers.responses.get("day") {
                let number = bookings.fetch_add(1, Ordering::SeqCst);
                return Ok(json!({ "booked": day["content"]["day"], "number": number }));
            }
            let schema = object(&json!({ "day": { "type": "string" } }));
            Err(Question::new().form("day", "Which day?", &schema).into())
        }
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let client = client.introduce(json!({ "elicitation": {} })).await.unwrap();
    let key = json!({ "aesp/idempotencyKey": "trip" });
    let params = json!({ "name": "book", "arguments": {}, "_meta": key });
    let mut events = Events::of(client.send(5, "tools/call", params).await.unwrap());
    let asked = events.next().await.unwrap().unwrap();
    assert_eq!(asked["method"], "elicitation/create", "{asked}");
    let result = json!({ "action": "accept", "content": { "day": "Monday" } });
    let answer = json!({ "jsonrpc": "2.0", "id": asked["id"], "result": result });
    assert_eq!(client.post().json(&answer).send().await.unwrap().status(), 202);
    let booked = events.next().await.unwrap().unwrap();
    let expected = json!({ "booked": "Monday", "number": 0 });
    assert_eq!(booked["result"]["structuredContent"], expected, "{booked}");
    let repeated = client.call("book", json!({}), key).await.unwrap();
    assert_eq!(repeated["structuredContent"], expected, "{repeated}");
    assert_eq!(bookings.load(Ordering::SeqCst), 1);
}
