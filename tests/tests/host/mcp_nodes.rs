//! A session of 2025-11-25 behind a load balancer that sends each message to another node.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use aesp_sdk::{Question, RuntimeBuilder};
use aesp_tests::{Contract, Host, McpClient, Trio, mcp::Events, object, platform, soon, until};
use serde_json::{Value, json};

use crate::support::Gate;

/// Adds a tool that logs, one that asks, and a resource that has always just changed.
fn tools(runtime: RuntimeBuilder) -> RuntimeBuilder {
    let runtime = runtime.streaming_tool("steps", async |_, _, mut parts| {
        parts.send(&json!({ "level": "info", "data": "done" })).await?;
        Ok(json!({}))
    });
    let runtime = runtime.streaming_tool("manual", async |_, args, mut parts| {
        parts.send(&json!({ "updated": args["uri"] })).await?;
        Ok(json!({}))
    });
    runtime.tool("book", async |call, _| {
        if let Some(day) = call.answers.responses.get("day") {
            return Ok(day["content"].clone());
        }
        let schema = object(&json!({ "day": { "type": "string" } }));
        Err(Question::new().form("day", "Which day?", &schema).into())
    })
}

async fn next(events: &mut Events) -> Value {
    let message = soon("a message comes", events.next()).await.expect("in time");
    message.expect("is JSON").expect("the stream goes on")
}

#[tokio::test]
async fn what_a_sessions_client_says_at_one_node_holds_at_the_others() {
    let trio = Trio::new().await.unwrap();
    let part = json!({ "type": "object" });
    trio.offer(Contract::new("steps").streams(&part)).await.unwrap();
    trio.offer(Contract::new("manual").found_at("docs://manual").streams(&part)).await.unwrap();
    trio.offer(Contract::new("book").may_ask(&["elicitation"])).await.unwrap();
    let gate = Gate::new();
    let _workers = trio.workers(|runtime| tools(gate.echo(runtime))).await.unwrap();
    let client = |node: &Host, key: &str| McpClient::new(node, Some(key), None).unwrap();
    let first = client(&trio.nodes[0], &trio.agent.api_key).introduce(json!({ "elicitation": {} }));
    let first = first.await.unwrap();
    let session = first.session().unwrap();
    let at = |node: &Host| client(node, &trio.agent.api_key).within(session);
    let here = at(&trio.nodes[1]);
    let there = at(&trio.nodes[2]);
    let globex = platform::create_tenant(&trio.administrator, "globex").await.unwrap();
    let intruder = globex.account("boss", &["tenant-admin", "agent"]).await.unwrap();
    let intruder = client(&trio.nodes[2], &intruder.api_key).within(session);
    let call = async |client: &McpClient, name: &str| {
        Events::of(client.send(1, "tools/call", json!({ "name": name, "arguments": {} })).await.unwrap())
    };

    let waiting = here.clone();
    let waiting =
        tokio::spawn(async move { waiting.call_as(5, "echo", json!({ "text": "x" }), json!({})).await });
    gate.arrival().await;
    let notice =
        json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": 5 } });
    there.post().json(&notice).send().await.unwrap();
    let ended = soon("the call ends", waiting).await.unwrap().unwrap().unwrap();
    assert_eq!(ended["_meta"]["aesp/error"]["code"], "CANCELLED", "{ended}");

    // A cancellation overtakes its request. A call that began would stay in the gate.
    let notice =
        json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": 6 } });
    there.post().json(&notice).send().await.unwrap();
    let overtaken = Box::pin(here.call_as(6, "echo", json!({ "text": "x" }), json!({})));
    let ended = soon("the call ends", overtaken).await.unwrap().unwrap();
    assert_eq!(ended["_meta"]["aesp/error"]["code"], "CANCELLED", "{ended}");

    let mut booking = call(&here, "book").await;
    let asked = next(&mut booking).await;
    for (client, day) in [(&intruder, "never"), (&there, "Monday")] {
        let result = json!({ "action": "accept", "content": { "day": day } });
        let answer = json!({ "jsonrpc": "2.0", "id": asked["id"], "result": result });
        client.post().json(&answer).send().await.unwrap();
    }
    assert_eq!(next(&mut booking).await["result"]["structuredContent"]["day"], "Monday");

    there.ask("logging/setLevel", json!({ "level": "info" })).await.unwrap();
    assert_eq!(next(&mut call(&here, "steps").await).await["method"], "notifications/message");

    let open = async |client: &McpClient| {
        let opened = client.request(reqwest::Method::GET, client.url()).header("accept", "text/event-stream");
        Events::of(opened.header("mcp-session-id", session).send().await.unwrap())
    };
    let mut opened = open(&here).await;
    there.ask("resources/subscribe", json!({ "uri": "docs://manual" })).await.unwrap();
    assert_eq!(next(&mut opened).await["params"]["uri"], "docs://manual");
    drop(opened);

    // And at a node that was not there when it was said.
    let late = trio.site.node("n4").await.unwrap();
    let newcomer = at(&late);
    let served = until("the new node reaches the Runtimes of the others", async || {
        gate.open();
        let result =
            client(&late, &trio.agent.api_key).call("echo", json!({ "text": "x" }), json!({})).await?;
        anyhow::ensure!(result["isError"] == false, "{result}");
        Ok(())
    });
    served.await.unwrap();
    assert_eq!(next(&mut open(&newcomer).await).await["params"]["uri"], "docs://manual");
}
