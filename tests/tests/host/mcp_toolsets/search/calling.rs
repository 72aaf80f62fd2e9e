//! What the wrappers of a toolset in search mode call, and what they refuse.

use aesp_tests::soon;
use futures::future::join;
use serde_json::{Value, json};

use super::{Office, described, result, said, wrapped};

/// Returns a refusal without what differs from one request to the next.
fn comparable(mut result: Value) -> Value {
    result["_meta"]["aesp/error"]["correlationId"] = Value::Null;
    json!([result["isError"], result["content"], result["_meta"]["aesp/error"]])
}

pub(super) async fn a_forbidden_tool_is_like_an_unknown_one(office: &Office) {
    let desk = office.at("desk");
    let unknown = comparable(result(&desk, wrapped("call_tool", "nothing", "x")).await);
    assert!(unknown.to_string().contains("search with find_tools"), "{unknown}");
    for tool in ["export_mail", "read_payroll", "erase_mail", "wipe"] {
        let invalid = json!({ "name": "call_tool", "arguments": { "name": tool } });
        let direct = json!({ "name": tool, "arguments": { "text": "x" } });
        for params in
            [invalid, direct, wrapped("call_read_only_tool", tool, "x"), wrapped("call_tool", tool, "x")]
        {
            assert_eq!(comparable(result(&desk, params.clone()).await), unknown, "{params}");
        }
    }
    let event = office.events("tool.invoke").await.remove(0);
    assert_eq!(event.resource, "tool:erase_mail");
    assert!(format!("{event:?}").contains("POLICY_VIOLATION"), "the record has the real reason: {event:?}");

    let in_session = desk.shake_hands().await.unwrap();
    for tool in ["nothing", "wipe"] {
        let mut params = wrapped("call_tool", tool, "x");
        params["task"] = json!({});
        let task = json!({ "taskId": result(&in_session, params).await["task"]["taskId"] });
        let mut ended = in_session.ask("tasks/result", task).await.unwrap();
        assert_eq!(comparable(ended["result"].take()), unknown, "{tool}");
    }
}

pub(super) async fn wrappers_call_only_what_they_name(office: &Office) {
    let desk = office.at("desk");
    let before = office.started.lock().unwrap().len();
    let inner = json!({ "name": "send_mail", "arguments": { "text": "x" } });
    let nested =
        |outer: &str| json!({ "name": outer, "arguments": { "name": "call_tool", "arguments": inner } });
    let ambiguous =
        json!({ "name": "call_read_only_tool", "arguments": { "name": "inbox", "Name": "send_mail" } });
    for (params, code, advice) in [
        (wrapped("call_read_only_tool", "send_mail", "x"), "AUTHORIZATION_DENIED", "call it with call_tool"),
        (wrapped("call_read_only_tool", "settle", "x"), "AUTHORIZATION_DENIED", "call it with call_tool"),
        (wrapped("call_read_only_tool", "call_tool", "x"), "AUTHORIZATION_DENIED", "call it with call_tool"),
        (wrapped("call_tool", "call_read_only_tool", "x"), "TOOL_NOT_FOUND", "find_tools"),
        // These are the arguments of the catalogue's `call_tool`, which takes a text.
        (nested("call_read_only_tool"), "SCHEMA_VIOLATION", ""),
        (nested("call_tool"), "SCHEMA_VIOLATION", ""),
        (json!({ "name": "call_tool", "arguments": { "name": "inbox" } }), "SCHEMA_VIOLATION", "text"),
        (ambiguous, "INVALID_REQUEST", "Name"),
        (json!({ "name": "find_tools", "arguments": { "query": " " } }), "INVALID_REQUEST", "query"),
    ] {
        let refused = result(&desk, params.clone()).await;
        assert_eq!(said(&refused), code, "{params}");
        assert!(refused["content"][0]["text"].as_str().unwrap().contains(advice), "{refused}");
    }
    assert_eq!(said(&result(&desk, wrapped("call_tool", "call_tool", "ordered")).await), "ordered");

    // A key names the inner call, however it is sent.
    let meta = json!({ "aesp/idempotencyKey": "once" });
    let quoted = json!({ "name": "send_mail", "arguments": r#"{"text": "x"}"# });
    desk.call("call_tool", quoted, meta.clone()).await.unwrap();
    let repeated = desk.call("send_mail", json!({ "text": "x" }), meta).await.unwrap();
    assert_eq!(repeated["_meta"]["aesp/replayed"], true, "{repeated}");
    assert_eq!(office.started.lock().unwrap()[before..], ["call_tool", "send_mail"]);
}

pub(super) async fn the_read_only_wrapper_follows_the_contract(office: &Office) {
    let desk = office.at("desk");
    let params = wrapped("call_read_only_tool", "ponder", "x");
    let change = async {
        office.wait_for_start("ponder").await;
        let mut writing = described("ponder", "Takes notes.").effects(aesp_sdk::v1::Effects::Idempotent);
        writing.0.version = "2.0.0".into();
        office.world.acme.offer(writing).await.unwrap();
    };
    let both = Box::pin(join(result(&desk, params.clone()), change));
    let (running, ()) = soon("the change ends the call", both).await.unwrap();
    assert_eq!(said(&running), "AUTHORIZATION_DENIED");
    assert_eq!(said(&result(&desk, params).await), "AUTHORIZATION_DENIED");
}
