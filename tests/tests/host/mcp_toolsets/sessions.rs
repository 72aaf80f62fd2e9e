//! Sessions, tasks and streams of a toolset, through nodes that forward.

use aesp_tests::{
    McpClient, Trio,
    mcp::{Events, HANDSHAKE},
    soon, until,
};
use reqwest::{Method, Response};
use serde_json::{Value, json};

use super::{client, run, tokens::token_for};

fn echo(name: &str) -> Value {
    json!({ "name": name, "arguments": { "text": "x" } })
}

/// Sends a request without a body in the client's session.
pub(super) async fn bare(client: &McpClient, method: Method) -> Response {
    let request = client.request(method, client.url()).header("accept", "text/event-stream");
    request.header("mcp-session-id", client.session().unwrap()).send().await.unwrap()
}

/// Asks in 2025-11-25, in the account's default session.
async fn in_default_session(client: &McpClient, method: &str, params: Value) -> Value {
    let message = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params });
    let request = client.post().header("mcp-protocol-version", HANDSHAKE).json(&message);
    request.send().await.unwrap().json().await.unwrap()
}

/// Needs a Runtime for `echo`, and a toolset `team` that may be changed.
pub(super) async fn stay_at_their_address(trio: &Trio) {
    let key = &trio.agent.api_key;
    let [first, second, third] = &trio.nodes[..] else { panic!("there are three nodes") };
    run(first, "toolset create desk --tool echo --rename echo=say").await;
    let token = token_for(first, key, "/mcp/desk").await;
    let own = client(first, "/mcp/desk", &token).shake_hands().await.unwrap();
    let session = own.session().unwrap();
    let whole = client(first, "/mcp", key).shake_hands().await.unwrap();
    for stray in [
        client(first, "/mcp", key).within(session),
        client(second, "/mcp/team", key).within(session),
        client(third, "/mcp/desk", key).within(whole.session().unwrap()),
    ] {
        assert_eq!(stray.send(1, "ping", json!({})).await.unwrap().status(), 404, "{}", stray.url());
        assert_eq!(bare(&stray, Method::GET).await.status(), 404, "{}", stray.url());
        assert_eq!(bare(&stray, Method::DELETE).await.status(), 404, "{}", stray.url());
    }
    let forwarded = client(second, "/mcp/desk/", &token).within(session);
    assert_eq!(forwarded.ask("tools/call", echo("say")).await.unwrap()["result"]["isError"], false);

    let sessionless = client(third, "/mcp/desk", &token);
    let call = |name| json!({ "jsonrpc": "2.0", "id": name, "method": "tools/call", "params": echo(name) });
    let batch = sessionless.post().json(&[call("say"), call("outside")]).send().await.unwrap();
    let batch: Value = batch.json().await.unwrap();
    assert_eq!(batch[0]["result"]["isError"], false, "{batch}");
    assert_eq!(batch[1]["error"]["data"]["code"], "TOOL_NOT_FOUND", "{batch}");

    let mut as_task = echo("say");
    as_task["task"] = json!({});
    let created = in_default_session(&sessionless, "tools/call", as_task).await;
    let task = json!({ "taskId": created["result"]["task"]["taskId"] });
    let elsewhere = client(second, "/mcp/team", key);
    let refused = in_default_session(&elsewhere, "tasks/cancel", task.clone()).await;
    assert_eq!(refused["error"]["data"]["code"], "NOT_FOUND", "{refused}");
    assert_eq!(in_default_session(&elsewhere, "tasks/list", json!({})).await["result"]["tasks"], json!([]));
    until("the task completes", async || {
        let shown = in_default_session(&sessionless, "tasks/get", task.clone()).await;
        anyhow::ensure!(shown["result"]["status"] == "completed", "{shown}");
        Ok(())
    })
    .await
    .unwrap();
    let other_node = client(first, "/mcp/desk", &token);
    assert_eq!(in_default_session(&other_node, "tasks/result", task).await["result"]["isError"], false);

    // Another toolset's change is none of this one's, so the deletion brings the stream's only message.
    let mut stream = Events::of(bare(&forwarded, Method::GET).await);
    run(third, "toolset update team --tool echo,secret").await;
    run(third, "toolset delete desk").await;
    let notice = soon("a notification comes", stream.next()).await.unwrap().unwrap().unwrap();
    assert_eq!(notice["method"], "notifications/tools/list_changed");
    assert_eq!(soon("the stream ends", stream.next()).await.unwrap().unwrap(), None);
    for (client, status) in [(&forwarded, 200), (&sessionless, 404)] {
        let response = client.send(1, "tools/list", json!({})).await.unwrap();
        assert_eq!(response.status(), status);
        let answer: Value = response.json().await.unwrap();
        assert_eq!(answer["error"]["message"], "there is no such toolset", "{answer}");
    }
    assert_eq!(bare(&forwarded, Method::DELETE).await.status(), 204);
}
