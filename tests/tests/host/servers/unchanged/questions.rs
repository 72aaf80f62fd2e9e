//! Questions that their clients abandon, and repeats of calls that have asked one.

use std::time::Duration;

use aesp_bridge::{Abilities, BridgeOptions, McpCommand};
use aesp_sdk::v1::{DrainNodeRequest, Outcome, QueryEventsRequest};
use aesp_tests::{HostOptions, McpClient, Tenant, World, mcp::Events, soon, until};
use anyhow::ensure;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::{result, serve, trio_with, world_with};
use crate::{mcp_servers::calls, support::freeze};

const SERVER: &str = concat!(env!("AESP_REPOSITORY"), "/tests/peers/mcp_asking.py");
/// Longer than the lease.
const STALL: Duration = Duration::from_secs(3);

fn asking(name: &str, revision: &str) -> BridgeOptions {
    let mut command = McpCommand::new(["python3", SERVER, revision]).unwrap();
    command.may_ask = Abilities { elicitation: true, ..Abilities::default() };
    let mut options = BridgeOptions::new(command);
    options.selection.prefix = format!("{name}_");
    options
}

/// Returns the parameters of a write whose tag is its idempotency key.
fn write(server: &str, tag: &str) -> Value {
    let meta = json!({
        "aesp/idempotencyKey": tag,
        "io.modelcontextprotocol/clientCapabilities": { "elicitation": {} },
    });
    json!({ "name": format!("{server}_write"), "arguments": { "tag": tag }, "_meta": meta })
}

fn text(result: &Value) -> &str {
    result["content"][0]["text"].as_str().unwrap_or_else(|| panic!("{result}"))
}

async fn session(client: &McpClient) -> McpClient {
    client.clone().introduce(json!({ "elicitation": {} })).await.unwrap()
}

async fn next(events: &mut Events) -> Value {
    soon("a message comes", events.next()).await.unwrap().unwrap().expect("the stream goes on")
}

/// Makes a call in a session, and returns its stream and the id of its question.
async fn asked(session: &McpClient, params: Value) -> (Events, Value) {
    let mut events = Events::of(session.send(1, "tools/call", params).await.unwrap());
    let mut question = next(&mut events).await;
    assert_eq!(question["method"], "elicitation/create", "{question}");
    (events, question["id"].take())
}

/// Accepts a question, and returns the result of its call.
async fn accept(session: &McpClient, mut events: Events, id: Value) -> Value {
    let answer = json!({ "jsonrpc": "2.0", "id": id, "result": { "action": "accept" } });
    session.post().json(&answer).send().await.unwrap();
    next(&mut events).await["result"].take()
}

/// Makes a call, accepts its question, and returns its result.
async fn accepted(client: &McpClient, mut params: Value) -> Value {
    if client.session().is_some() {
        let (events, id) = asked(client, params).await;
        return accept(client, events, id).await;
    }
    let question = result(client, "tools/call", params.clone()).await;
    let name = question["inputRequests"].as_object().unwrap().keys().next().unwrap();
    params["inputResponses"] = json!({ name: { "action": "accept" } });
    params["requestState"] = question["requestState"].clone();
    result(client, "tools/call", params).await
}

/// Returns what a server has seen of a write.
async fn seen(client: &McpClient, server: &str, tag: &str) -> Value {
    let states = calls(client, &format!("{server}_tasks"), json!({})).await;
    serde_json::from_str::<Value>(text(&states)).unwrap()[tag].take()
}

/// Waits until the server `old` has had a write cancelled, and the log says so.
async fn is_cancelled(client: &McpClient, tenant: &Tenant, tag: &str) {
    until(&format!("{tag} is cancelled"), async || {
        let seen = seen(client, "old", tag).await;
        ensure!(seen == json!(["asked", "cancelled"]), "{seen}");
        let events =
            tenant.events(QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() }).await?;
        let last = events.iter().find(|event| event.invocation_id == tag);
        ensure!(last.is_some_and(|last| last.outcome() == Outcome::Failure), "{last:?}");
        Ok(())
    })
    .await
    .unwrap();
}

#[tokio::test]
async fn an_abandoned_question_cancels_its_call_at_the_server_and_blocks_no_other() {
    let trio = trio_with(vec![asking("old", "")]).await;
    // The bridge is at another node.
    let client = McpClient::new(&trio.nodes[1], Some(&trio.agent.api_key), None).unwrap();
    calls(&client, "old_tasks", json!({})).await;
    for way in ["cancels", "disconnects", "refuses", "ends-session"] {
        let session = session(&client).await;
        let (events, id) = asked(&session, write("old", way)).await;
        let request = match way {
            "cancels" => session.post().json(
                &json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": 1 } }),
            ),
            "refuses" => {
                session.post().json(&json!({ "jsonrpc": "2.0", "id": id, "error": { "code": -1, "message": "no" } }))
            }
            "ends-session" => {
                session.request(Method::DELETE, session.url()).header("mcp-session-id", session.session().unwrap())
            }
            _ => {
                drop(events);
                is_cancelled(&client, &trio.acme, way).await;
                let repeated = result(&session, "tools/call", write("old", way)).await;
                assert!(text(&repeated).contains("new idempotency key"), "{repeated}");
                continue;
            }
        };
        request.send().await.unwrap().error_for_status().unwrap();
        is_cancelled(&client, &trio.acme, way).await;
    }

    let unable = client.clone().shake_hands().await.unwrap();
    let refused = unable.ask("tools/call", write("old", "unable")).await.unwrap();
    assert!(refused.to_string().contains("input that this client does not support"), "{refused}");
    is_cancelled(&client, &trio.acme, "unable").await;

    // A client of 2026-07-28 can't say that it won't answer.
    assert_eq!(result(&client, "tools/call", write("old", "left")).await["resultType"], "input_required");
    assert_eq!(text(&accepted(&session(&client).await, write("old", "next")).await), "next: accept");

    // The sessions leave the node that knows their questions to be open.
    let moved = session(&client).await;
    let (original, original_id) = asked(&moved, write("old", "moved")).await;
    let closed = session(&client).await;
    let (unwanted, _) = asked(&closed, write("old", "closed")).await;
    let operator = trio.nodes[2].administrator().unwrap();
    let drain = DrainNodeRequest { node: "n2".into() };
    soon("the node is empty", operator.cluster().drain_node(drain)).await.unwrap().unwrap();
    assert_eq!(text(&accepted(&moved, write("old", "moved")).await), "moved: accept");
    assert_eq!(text(&accept(&moved, original, original_id).await), "moved: accept");
    assert_eq!(seen(&client, "old", "moved").await, json!(["asked", "accept"]));
    drop(unwanted);
    until("the server's call is cancelled", async || {
        ensure!(seen(&client, "old", "closed").await == json!(["asked", "cancelled"]));
        Ok(())
    })
    .await
    .unwrap();
    let repeated = result(&closed, "tools/call", write("old", "closed")).await;
    assert!(text(&repeated).contains("new idempotency key"), "{repeated}");
}

#[tokio::test]
async fn a_repeat_of_a_call_that_has_asked_gets_its_final_outcome() {
    let (mut world, stateless) = world_with(vec![asking("old", ""), asking("new", "2026-07-28")]).await;
    let in_session = session(&stateless).await;
    for server in ["old", "new"] {
        for (kind, client) in [("stateless", &stateless), ("session", &in_session)] {
            let tag = format!("{server}-{kind}");
            let first = accepted(client, write(server, &tag)).await;
            assert_eq!(text(&first), format!("{tag}: accept"));
            let repeated = result(client, "tools/call", write(server, &tag)).await;
            assert_eq!(repeated["content"], first["content"], "{repeated}");
            assert_eq!(seen(&stateless, server, &tag).await, json!(["asked", "accept"]));
        }
    }

    // A client that leaves during a stall finds its question open.
    let (events, _) = asked(&in_session, write("old", "stalled")).await;
    freeze(&mut world.host).await;
    drop(events);
    sleep(STALL).await;
    world.host.process().thaw();
    assert_eq!(seen(&stateless, "old", "stalled").await, json!(["asked"]));
    assert_eq!(text(&accepted(&in_session, write("old", "stalled")).await), "stalled: accept");
}

#[tokio::test]
async fn a_repeat_after_a_stop_has_cut_its_question_is_told_to_use_a_new_key() {
    let options = HostOptions { set: vec!["limits.drain_seconds=1".into()], ..HostOptions::default() };
    let mut world = World::with(options).await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    serve(&world.administrator, &world.acme, world.runtime().unwrap(), &client, vec![asking("old", "")])
        .await;
    let session = session(&client).await;
    let (mut events, _) = asked(&session, write("old", "cut")).await;
    let (stopped, cut) = tokio::join!(world.host.process().stop(), next(&mut events));
    stopped.unwrap();
    assert!(cut.to_string().contains("the node stopped before the call ended"), "{cut}");
    world.host.restart().await.unwrap();
    is_cancelled(&client, &world.acme, "cut").await;

    for _ in 0..2 {
        let repeated = result(&session, "tools/call", write("old", "cut")).await;
        assert!(text(&repeated).contains("new idempotency key"), "{repeated}");
    }
    assert_eq!(text(&accepted(&session, write("old", "again")).await), "again: accept");
}
