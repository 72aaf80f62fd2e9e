//! Tools that run as tasks, with each revision's form on either side of the Host.

use aesp_tests::{McpClient, until};
use anyhow::ensure;
use serde_json::{Value, json};

use super::{call, mock, peer::Peer, person, result, tool, trio_with, world_with};

/// Asks something as a client of 2026-07-28 that has the extension.
async fn ask(client: &McpClient, method: &str, mut params: Value) -> Value {
    let declared = json!({ "elicitation": {}, "extensions": { "io.modelcontextprotocol/tasks": {} } });
    params["_meta"] = json!({ "io.modelcontextprotocol/clientCapabilities": declared });
    result(client, method, params).await
}

/// Waits until the server's own tasks have these states.
async fn upstream_has(client: &McpClient, server: &str, states: &str) {
    let has = until("the server's tasks have these states", async || {
        let listed = call(client, &format!("{server}_tasks"), json!({})).await;
        ensure!(listed["content"][0]["text"] == states, "{listed}");
        Ok(())
    });
    has.await.unwrap();
}

#[tokio::test]
async fn a_plain_call_awaits_the_servers_task() {
    let (_world, client) = world_with(vec![mock("old", ""), mock("new", "2026-07-28")]).await;
    for tool in ["old_research", "new_research"] {
        assert_eq!(call(&client, tool, json!({ "topic": "ink" })).await["content"][0]["text"], "found ink");
    }
    let peer = Peer::connect(client, json!({ "elicitation": {} })).await;
    assert_eq!(peer.call("new_research", json!({ "asks": true })).await["content"][0]["text"], "found tea");
    assert_eq!(tool(&peer.client, "old_research").await["execution"], json!({ "taskSupport": "optional" }));
    assert_eq!(tool(&peer.client, "old_chart").await.get("execution"), None);
}

#[tokio::test]
async fn a_task_of_2025_11_25_is_followed_and_cancelled_at_any_node() {
    let trio = trio_with(vec![mock("old", ""), mock("new", "2026-07-28")]).await;
    let at = |node: usize| McpClient::new(&trio.nodes[node], Some(&trio.agent.api_key), None).unwrap();
    let mut peer = Peer::connect(at(0), json!({ "elicitation": {} })).await;
    let session = peer.client.session().unwrap().to_owned();
    let starter = at(1).within(&session);
    let start = async |tool: &str, arguments: Value| {
        let created =
            result(&starter, "tools/call", json!({ "name": tool, "arguments": arguments, "task": {} })).await;
        assert_eq!(created["task"]["status"], "working", "{created}");
        json!({ "taskId": created["task"]["taskId"] })
    };
    let elsewhere = at(2).within(&session);
    for server in ["old", "new"] {
        let task = start(&format!("{server}_research"), json!({ "endless": true })).await;
        upstream_has(&at(0), server, "working").await;
        assert_eq!(result(&elsewhere, "tasks/cancel", task.clone()).await["status"], "cancelled");
        upstream_has(&at(0), server, "cancelled").await;
        assert_eq!(peer.ask("tasks/cancel", task).await["error"]["code"], -32_602);
    }

    let task = start("new_research", json!({ "asks": true })).await;
    let done = peer.result("tasks/result", task.clone()).await;
    assert_eq!(done["content"][0]["text"], "found tea", "{done}");
    assert_eq!(done["_meta"]["io.modelcontextprotocol/related-task"], task);
    assert_eq!(
        peer.notified("elicitation/create").await["_meta"]["io.modelcontextprotocol/related-task"],
        task
    );
    assert_eq!(result(&elsewhere, "tasks/get", task.clone()).await["status"], "completed");
    assert_eq!(result(&elsewhere, "tasks/list", json!({})).await["tasks"].as_array().unwrap().len(), 3);

    let grace = person(&trio.nodes[0], &trio.acme, "grace", &["tool:old_chart"]).await;
    let grace = Peer::connect(grace, json!({})).await;
    assert_eq!(grace.ask("tasks/result", task.clone()).await["error"]["code"], -32_602);
    let denied = grace.result("tools/call", json!({ "name": "old_research", "task": {} })).await;
    let denied = grace.result("tasks/result", json!({ "taskId": denied["task"]["taskId"] })).await;
    assert_eq!(denied["_meta"]["aesp/error"]["code"], "INSUFFICIENT_PERMISSIONS", "{denied}");
    let forbidden = r#"forbid (principal, action == AESP::Action::"tool.invoke", resource);"#;
    trio.acme.policy("no-calls", forbidden).await.unwrap();
    assert_eq!(peer.ask("tasks/result", task).await["error"]["data"]["code"], "AUTHORIZATION_DENIED");
}

#[tokio::test]
async fn a_client_with_the_extension_gets_a_task_and_answers_its_questions() {
    let (_world, client) = world_with(vec![mock("new", "2026-07-28")]).await;
    assert_eq!(ask(&client, "tools/call", json!({ "name": "new_chart" })).await["resultType"], "complete");
    let created =
        ask(&client, "tools/call", json!({ "name": "new_research", "arguments": { "asks": true } })).await;
    assert_eq!(created["resultType"], "task", "{created}");
    let task = json!({ "taskId": created["taskId"] });
    let reaches = async |status: &str| {
        let reached = until(status, async || {
            let shown = ask(&client, "tasks/get", task.clone()).await;
            ensure!(shown["status"] == status, "{shown}");
            Ok(shown)
        });
        reached.await.unwrap()
    };
    let asking = reaches("input_required").await;
    let name = asking["inputRequests"].as_object().unwrap().keys().next().unwrap();
    let answers = json!({ name: { "action": "accept", "content": { "topic": "ink" } } });
    ask(&client, "tasks/update", json!({ "taskId": task["taskId"], "inputResponses": answers })).await;
    assert_eq!(reaches("completed").await["result"]["content"][0]["text"], "found ink");
    assert_eq!(client.ask("tasks/get", task.clone()).await.unwrap()["error"]["code"], -32_021);
}
