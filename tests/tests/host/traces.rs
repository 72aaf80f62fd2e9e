//! The trace of a request is in its record, whichever endpoint and node it came by.

use aesp_sdk::v1;
use aesp_tests::{Rest, Trio, mcp::McpClient};
use reqwest::Method;
use serde_json::json;

fn traceparent(trace: usize) -> String {
    format!("00-{trace:032x}-b7ad6b7169203331-01")
}

#[tokio::test]
async fn calls_are_found_by_their_traces() {
    let trio = Trio::new().await.unwrap();
    let _workers = trio.workers(|runtime| runtime.tool("echo", async |_, args| Ok(args))).await.unwrap();
    let is_found = async |trace: usize, action: &str| {
        let request = v1::QueryEventsRequest {
            tenant_id: trio.acme.id().to_owned(),
            action: action.into(),
            filter: Some(v1::AuditFilter { trace_ids: vec![format!("{trace:032x}")], ..Default::default() }),
            ..Default::default()
        };
        let events = trio.administrator.audit().query_events(request).await.unwrap().into_inner().events;
        assert_eq!(events.len(), 1, "trace {trace}: {events:?}");
        assert!(events[0].metadata["permitted_by"].contains("role:"), "{events:?}");
    };

    // Two of the three nodes forward.
    let rest = Rest::login(&trio.nodes[0], &trio.agent).await.unwrap();
    let path = format!("{}/tools/echo:call", rest.session().await.unwrap());
    for (trace, node) in (1..).zip(&trio.nodes) {
        let request = rest.at(node).request(Method::POST, &path).header("traceparent", traceparent(trace));
        request.json(&json!({ "args": { "text": "hi" } })).send().await.unwrap().error_for_status().unwrap();
        is_found(trace, "tool.invoke").await;
    }

    let mut request = tonic::Request::new(v1::CreateSessionRequest::default());
    request.metadata_mut().insert("traceparent", traceparent(4).parse().unwrap());
    trio.agent.client(&trio.nodes[1]).unwrap().agent().create_session(request).await.unwrap();
    is_found(4, "session.create").await;

    let mcp =
        McpClient::new(&trio.nodes[2], Some(&trio.agent.api_key), None).unwrap().shake_hands().await.unwrap();
    let params = json!({ "name": "echo", "arguments": { "text": "hi" } });
    let call = json!({ "jsonrpc": "2.0", "id": 7, "method": "tools/call", "params": params });
    let answer = mcp.post().header("traceparent", traceparent(5)).json(&call).send().await.unwrap();
    answer.error_for_status().unwrap().text().await.unwrap();
    is_found(5, "tool.invoke").await;
}
