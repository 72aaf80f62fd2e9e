//! The MCP endpoint, as clients with and without a session see it.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::collections::BTreeSet;

use aesp_sdk::v1::{
    BindCertificateRequest, CreatePolicyRequest, CreateSessionRequest, DestroySessionRequest, Outcome,
    QueryEventsRequest, Quotas, UpdateTenantQuotasRequest,
};
use aesp_tests::{
    Contract, Trio, Worker, World,
    mcp::{Events, McpClient, STATELESS},
    object, platform, soon,
};
use serde_json::{Value, json};

use crate::support::Gate;

fn text(result: &Value) -> &str {
    result["content"][0]["text"].as_str().unwrap()
}

fn names(listed: &Value) -> Vec<&str> {
    let tools = listed["result"]["tools"].as_array().unwrap();
    tools.iter().map(|tool| tool["name"].as_str().unwrap()).collect()
}

/// A World with its worker, and a client of the agent.
async fn start_world() -> (World, Worker, McpClient) {
    let world = World::new().await.unwrap();
    let worker = world.echo().await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    (world, worker, client)
}

#[tokio::test]
async fn an_agent_lists_and_calls_by_key_token_or_certificate_and_is_recorded() {
    let (world, _worker, by_key) = start_world().await;
    let login = aesp_sdk::v1::AuthenticateServiceAccountRequest { api_key: world.agent.api_key.clone() };
    let issued = world.administrator.authentication().authenticate_service_account(login).await.unwrap();
    let by_token = McpClient::new(&world.host, Some(&issued.into_inner().access_token), None).unwrap();
    let own = world.host.issue("assistant").await.unwrap();
    let bind = BindCertificateRequest {
        tenant_id: world.acme.id().into(),
        principal_id: world.agent.principal.principal_id.clone(),
        certificate_identity: own.identity.clone(),
    };
    world.administrator.identity().bind_certificate(bind).await.unwrap();
    let by_certificate = McpClient::new(&world.host, None, Some(&own)).unwrap();

    for client in [by_key, by_token, by_certificate] {
        let listed = client.ask("tools/list", json!({})).await.unwrap();
        assert_eq!(names(&listed), ["echo"]);
        let tool = &listed["result"]["tools"][0];
        assert_eq!(tool["inputSchema"]["required"], json!(["text"]));
        assert_eq!(tool["annotations"]["readOnlyHint"], true);
        let result = client.call("echo", json!({ "text": "Grüezi" }), json!({})).await.unwrap();
        assert_eq!(result["structuredContent"], json!({ "text": "Grüezi" }), "{result}");
        assert_eq!(result["isError"], false);
        let events =
            world.acme.events(QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() });
        let events = events.await.unwrap();
        let recorded = events.iter().find(|event| event.event_id == result["_meta"]["aesp/eventId"]);
        let recorded = recorded.expect("the answer names its record");
        assert_eq!(recorded.outcome(), Outcome::Success);
        assert_eq!(recorded.principal_id, world.agent.principal.principal_id);
    }
}

#[tokio::test]
async fn whoever_is_not_known_hears_where_to_log_in() {
    let (world, _worker, client) = start_world().await;
    for token in [None, Some("a.b.c"), Some("aesp_nonsense")] {
        let anonymous = McpClient::new(&world.host, token, None).unwrap();
        let response = anonymous.send(1, "tools/list", json!({})).await.unwrap();
        assert_eq!(response.status(), 401);
        let challenge = response.headers()["www-authenticate"].to_str().unwrap().to_owned();
        assert_eq!(challenge.contains("error=\"invalid_token\""), token.is_some(), "{challenge}");
        let (_, rest) = challenge.split_once("resource_metadata=\"").unwrap();
        let place = rest.split('"').next().unwrap();
        let metadata = anonymous.request(reqwest::Method::GET, place).send().await.unwrap();
        let metadata: Value = metadata.json().await.unwrap();
        assert_eq!(metadata["resource"], client.url());
        assert!(metadata["authorization_servers"][0].as_str().unwrap().starts_with("https://"));
    }
    // So does who is not known well enough for a call.
    let text = r#"@step_up("log in again with a one-time code")
        forbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"echo");"#;
    let tenant_id = world.acme.id().into();
    let name = "careful".into();
    let careful = CreatePolicyRequest { tenant_id, name, text: text.into(), ..Default::default() };
    world.administrator.policies().create_policy(careful).await.unwrap();
    let params = json!({ "name": "echo", "arguments": { "text": "x" } });
    let response = client.send(1, "tools/call", params).await.unwrap();
    assert_eq!(response.status(), 401);
    let challenge = response.headers()["www-authenticate"].to_str().unwrap();
    assert!(challenge.contains("error=\"insufficient_user_authentication\""), "{challenge}");
    assert!(challenge.contains("one-time code"), "{challenge}");
}

#[tokio::test]
async fn foreign_names_pages_and_messages_come_no_further_than_the_endpoint() {
    let (world, _worker, client) = start_world().await;
    let body = json!({ "jsonrpc": "2.0", "id": 1, "method": "initialize", "params": { "protocolVersion": "2025-11-25" } });
    for (name, value, status) in [
        ("host", "evil.example", 403),
        ("origin", "https://evil.example", 403),
        ("origin", "null", 403),
        ("origin", "https://localhost:1", 200),
    ] {
        let response = client.post().header(name, value).json(&body).send().await.unwrap();
        assert_eq!(response.status(), status, "{name}: {value}");
        let shared = response.headers().get("access-control-allow-origin").is_some();
        assert_eq!(shared, status == 200, "{name}: {value}");
    }
    let mut older = body.clone();
    older["params"]["protocolVersion"] = json!("2024-01-01");
    let offered: Value = client.post().json(&older).send().await.unwrap().json().await.unwrap();
    assert_eq!(offered["result"]["protocolVersion"], "2025-11-25", "{offered}");
    let form =
        client.post().header("content-type", "text/plain").body(body.to_string()).send().await.unwrap();
    assert_eq!(form.status(), 415);
    let long = "x".repeat(5 << 20);
    let long =
        client.post().json(&json!({ "jsonrpc": "2.0", "id": 1, "method": long })).send().await.unwrap();
    assert_eq!(long.status(), 413);
    for (body, code) in [
        ("[]", -32_600),
        (r#"[{"jsonrpc":"2.0","id":1,"method":"tools/list"}]"#, -32_600),
        ("{", -32_700),
        (r#"{"jsonrpc":"2.0","id":null,"method":"tools/list"}"#, -32_600),
    ] {
        let request = client.post().header("content-type", "application/json");
        let response = request.header("mcp-protocol-version", STATELESS).body(body).send().await.unwrap();
        assert_eq!(response.status(), 400, "{body}");
        assert_eq!(response.json::<Value>().await.unwrap()["error"]["code"], code, "{body}");
    }
    let meta = json!({ "io.modelcontextprotocol/protocolVersion": "1999-01-01" });
    let old = json!({ "jsonrpc": "2.0", "id": 1, "method": "tools/list", "params": { "_meta": meta } });
    let response =
        client.post().header("mcp-protocol-version", "1999-01-01").json(&old).send().await.unwrap();
    let error = &response.json::<Value>().await.unwrap()["error"];
    assert_eq!((&error["code"], &error["data"]["requested"]), (&json!(-32_022), &json!("1999-01-01")));
    aesp_tests::until("all sorts are on record", async || {
        let query = QueryEventsRequest { action: "mcp.request".into(), ..Default::default() };
        let events = world.administrator.audit().query_events(query).await?.into_inner().events;
        let reasons: BTreeSet<_> = events.iter().map(|event| event.reason.as_str()).collect();
        anyhow::ensure!(reasons == ["host", "message", "origin"].into(), "{events:?}");
        Ok(())
    })
    .await
    .unwrap();
    // The node is unharmed.
    client.call("echo", json!({ "text": "x" }), json!({})).await.unwrap();
}

#[tokio::test]
async fn a_key_makes_a_call_once_and_the_number_of_a_message_does_not() {
    let (world, _worker, client) = start_world().await;
    let key = |key: &str| json!({ "aesp/idempotencyKey": key });
    let args = json!({ "text": "once" });
    let first = client.call("echo", args.clone(), key("order-7")).await.unwrap();
    let again = client.call("echo", args.clone(), key("order-7")).await.unwrap();
    assert_eq!(
        (&first["_meta"]["aesp/replayed"], &again["_meta"]["aesp/replayed"]),
        (&Value::Null, &json!(true))
    );
    // Another program of the same account is in the same standing session.
    let other = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let again = other.call("echo", args.clone(), key("order-7")).await.unwrap();
    assert_eq!(again["_meta"]["aesp/replayed"], true);
    let differs = client.call("echo", json!({ "text": "else" }), key("order-7")).await.unwrap();
    assert_eq!(differs["_meta"]["aesp/error"]["code"], "STATE_CONFLICT");
    // Each of these messages had the id 1.
    let fresh = client.call("echo", args, json!({})).await.unwrap();
    assert_eq!(fresh["_meta"]["aesp/replayed"], Value::Null);
}

#[tokio::test]
async fn a_call_goes_to_a_new_standing_session_only_if_it_had_not_begun() {
    let world = World::new().await.unwrap();
    let gate = Gate::new();
    let _worker = Worker::start(gate.echo(world.runtime().unwrap())).await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let grpc = world.agent.client(&world.host).unwrap();
    let end = async || {
        let standing = CreateSessionRequest { standing: true, ttl_seconds: 3_600, ..Default::default() };
        let session_id = grpc.agent().create_session(standing).await.unwrap().into_inner().session_id;
        grpc.agent().destroy_session(DestroySessionRequest { session_id, force: true }).await.unwrap();
    };
    client.ask("tools/list", json!({})).await.unwrap();
    end().await;
    let call = tokio::spawn(async move { client.call("echo", json!({ "text": "x" }), json!({})).await });
    gate.arrival().await;
    end().await;
    let ended = soon("it does not come to the gate again", call).await.unwrap().unwrap().unwrap();
    assert_eq!(ended["isError"], true, "{ended}");
}

#[tokio::test]
async fn a_page_of_a_list_ends_at_eight_mebibytes_and_not_at_a_count() {
    let (world, _worker, client) = start_world().await;
    for number in 0..110 {
        world.acme.offer(Contract::new(&format!("tool_{number}"))).await.unwrap();
    }
    // 33 of these fit behind the others.
    for number in 0..35 {
        let schema = json!({ "type": "object", "description": "x".repeat(250_000) });
        world.acme.offer(Contract::new(&format!("wide_{number}")).takes(&schema)).await.unwrap();
    }
    let mut pages = Vec::new();
    let mut all = BTreeSet::new();
    let mut params = json!({});
    loop {
        let listed = client.ask("tools/list", params).await.unwrap();
        pages.push(names(&listed).len());
        for name in names(&listed) {
            assert!(all.insert(name.to_owned()), "{name} is there twice");
        }
        match &listed["result"]["nextCursor"] {
            Value::Null => break,
            cursor => params = json!({ "cursor": cursor }),
        }
    }
    assert_eq!((pages, all.len()), (vec![144, 2], 146));
}

#[tokio::test]
async fn a_client_that_never_reads_holds_nobody_up() {
    let world = World::new().await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let flood = Contract::new("flood").streams(&json!({ "type": "object" })).timeout_ms(2_000);
    world.acme.offer(flood).await.unwrap();
    let runtime = world.runtime().unwrap().tool("echo", async |_, args| Ok(args));
    let runtime = runtime.streaming_tool("flood", async |_, _, mut parts| {
        let part = json!({ "level": "info", "data": "x".repeat(100_000) });
        while parts.send(&part).await.is_ok() {}
        Ok(json!({}))
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let meta = json!({ "io.modelcontextprotocol/logLevel": "info" });
    let params = json!({ "name": "flood", "arguments": {}, "_meta": meta });
    let unread = client.send(7, "tools/call", params).await.unwrap();
    aesp_tests::until("the call ends at its time", async || {
        let query = QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() };
        let events = world.acme.events(query).await?;
        anyhow::ensure!(events.iter().any(|event| event.outcome() == Outcome::Failure), "{events:?}");
        Ok(())
    })
    .await
    .unwrap();
    client.call("echo", json!({ "text": "x" }), json!({})).await.unwrap();
    drop(unread);
}

#[tokio::test]
async fn a_refusal_tells_the_model_what_to_do() {
    let (world, _worker, client) = start_world().await;
    world.acme.offer(Contract::new("secret")).await.unwrap();
    world.acme.role("narrow", &["tool:echo"]).await.unwrap();
    let narrow = world.acme.account("narrow", &["narrow"]).await.unwrap();
    let narrow = McpClient::new(&world.host, Some(&narrow.api_key), None).unwrap();
    assert_eq!(names(&narrow.ask("tools/list", json!({})).await.unwrap()), ["echo"]);
    let denied = narrow.call("secret", json!({}), json!({})).await.unwrap();
    assert_eq!(denied["isError"], true);
    assert!(denied["_meta"]["aesp/error"]["decisionId"].is_string(), "{denied}");
    let wrong = client.call("echo", json!({ "text": 1 }), json!({})).await.unwrap();
    assert_eq!(wrong["_meta"]["aesp/error"]["code"], "SCHEMA_VIOLATION");
    assert!(text(&wrong).contains("text"), "{wrong}");
    let unavailable = client.call("secret", json!({}), json!({})).await.unwrap();
    assert_eq!(unavailable["isError"], true, "no Runtime has it: {unavailable}");
    let params = json!({ "name": "nothing", "arguments": {} });
    let unknown = client.ask("tools/call", params).await.unwrap();
    assert_eq!(
        (&unknown["error"]["code"], &unknown["error"]["data"]["code"]),
        (&json!(-32_602), &json!("TOOL_NOT_FOUND"))
    );

    let quotas = Quotas { sessions: 10, calls_in_flight: 10, calls_per_second: 1, runtimes: 10 };
    let slow = UpdateTenantQuotasRequest { tenant_id: world.acme.id().into(), quotas: Some(quotas) };
    world.administrator.tenants().update_tenant_quotas(slow).await.unwrap();
    let limited = aesp_tests::until("the rate is used up", async || {
        let mut result = client.call("echo", json!({ "text": "x" }), json!({})).await?;
        anyhow::ensure!(result["isError"] == true, "{result}");
        Ok(result["_meta"]["aesp/error"].take())
    });
    let limited = limited.await.unwrap();
    assert_eq!(limited["code"], "RATE_LIMIT_EXCEEDED", "{limited}");
    assert!(limited["retryAfterMs"].as_u64().unwrap() > 0, "{limited}");
}

#[tokio::test]
async fn a_session_is_its_owners_until_it_ends() {
    let (world, _worker, client) = start_world().await;
    let own = client.clone().shake_hands().await.unwrap();
    assert_eq!(own.ask("ping", json!({})).await.unwrap()["result"], json!({}));
    own.call("echo", json!({ "text": "x" }), json!({})).await.unwrap();
    let session = own.session().unwrap().to_owned();

    let globex = platform::create_tenant(&world.administrator, "globex").await.unwrap();
    let intruder = globex.account("boss", &["tenant-admin", "agent", "operator"]).await.unwrap();
    let intruder = McpClient::new(&world.host, Some(&intruder.api_key), None).unwrap().within(&session);
    for (method, params) in [
        ("ping", json!({})),
        ("tools/list", json!({})),
        ("tools/call", json!({ "name": "echo", "arguments": {} })),
    ] {
        let response = intruder.send(1, method, params).await.unwrap();
        assert_eq!(response.status(), 404, "{method}: as if there were no such session");
    }
    let end = |client: &McpClient| {
        client.request(reqwest::Method::DELETE, client.url()).header("mcp-session-id", &session).send()
    };
    assert_eq!(end(&intruder).await.unwrap().status(), 404);
    assert_eq!(end(&client).await.unwrap().status(), 204);
    assert_eq!(own.send(2, "tools/list", json!({})).await.unwrap().status(), 404);
}

#[tokio::test]
async fn a_streaming_tool_says_how_far_it_is() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("steps").streams(&json!({ "type": "object" }))).await.unwrap();
    let runtime = world.runtime().unwrap().streaming_tool("steps", async |_, _, mut parts| {
        for progress in [0, 50, 100] {
            parts.send(&json!({ "progress": progress, "total": 100 })).await?;
        }
        parts.send(&json!({ "level": "info", "data": "done" })).await?;
        Ok(json!({ "steps": 3 }))
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let meta = json!({ "progressToken": "p", "io.modelcontextprotocol/logLevel": "info" });
    let params = json!({ "name": "steps", "arguments": {}, "_meta": meta });
    let mut events = Events::of(client.send(7, "tools/call", params).await.unwrap());
    for progress in [0, 50, 100] {
        let notification = events.next().await.unwrap().unwrap();
        assert_eq!(
            notification["params"],
            json!({ "progressToken": "p", "progress": progress, "total": 100 })
        );
    }
    assert_eq!(events.next().await.unwrap().unwrap()["method"], "notifications/message");
    let answer = events.next().await.unwrap().unwrap();
    assert_eq!((&answer["id"], &answer["result"]["structuredContent"]), (&json!(7), &json!({ "steps": 3 })));
    assert_eq!(events.next().await.unwrap(), None);
}

#[tokio::test]
async fn a_client_that_cancels_or_leaves_ends_its_call() {
    let world = World::new().await.unwrap();
    let gate = Gate::new();
    let _worker = Worker::start(gate.echo(world.runtime().unwrap())).await.unwrap();
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let cancelled = async |count: usize| {
        aesp_tests::until("the end of the call is recorded", async || {
            let query = QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() };
            let events = world.acme.events(query).await?;
            let ended = events.iter().filter(|event| event.outcome() == Outcome::Failure).count();
            anyhow::ensure!(ended == count, "{ended} of {count}");
            Ok(())
        })
        .await
        .unwrap();
    };
    let own = client.clone().shake_hands().await.unwrap();
    let params = json!({ "name": "echo", "arguments": { "text": "x" } });
    let call = tokio::spawn({
        let own = own.clone();
        let params = params.clone();
        async move { own.send(5, "tools/call", params).await }
    });
    gate.arrival().await;
    let notice =
        json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": 5 } });
    assert_eq!(own.post().json(&notice).send().await.unwrap().status(), 202);
    let answer: Value = soon("the call ends", call).await.unwrap().unwrap().unwrap().json().await.unwrap();
    assert_eq!(answer["result"]["_meta"]["aesp/error"]["code"], "CANCELLED", "{answer}");
    cancelled(1).await;

    let leaving = tokio::spawn(async move { client.send(1, "tools/call", params).await });
    gate.arrival().await;
    leaving.abort();
    cancelled(2).await;
}

#[tokio::test]
async fn clients_of_both_revisions_hear_that_their_tools_changed() {
    let (world, _worker, client) = start_world().await;
    let filter = json!({ "notifications": { "toolsListChanged": true } });
    let mut subscribed = Events::of(client.send(9, "subscriptions/listen", filter).await.unwrap());
    let first = subscribed.next().await.unwrap().unwrap();
    assert_eq!(first["method"], "notifications/subscriptions/acknowledged");
    let own = client.clone().shake_hands().await.unwrap();
    let opened = own.request(reqwest::Method::GET, own.url()).header("accept", "text/event-stream");
    let mut opened =
        Events::of(opened.header("mcp-session-id", own.session().unwrap()).send().await.unwrap());

    world.acme.offer(Contract::new("more").takes(&object(&json!({})))).await.unwrap();
    for events in [&mut subscribed, &mut opened] {
        let notification = soon("the change is announced", events.next()).await.unwrap().unwrap().unwrap();
        assert_eq!(notification["method"], "notifications/tools/list_changed");
    }
    // Whoever loses the right to ask gets no more notifications.
    let id = world.agent.principal.principal_id.clone();
    let revoke =
        aesp_sdk::v1::RevokeServiceAccountRequest { tenant_id: world.acme.id().into(), principal_id: id };
    world.administrator.identity().revoke_service_account(revoke).await.unwrap();
    let last = soon("the subscription ends", subscribed.next()).await.unwrap().unwrap().unwrap();
    assert_eq!((&last["id"], &last["result"]["resultType"]), (&json!(9), &json!("complete")));
    assert_eq!(soon("the stream ends", opened.next()).await.unwrap().unwrap(), None);
}

#[tokio::test]
async fn any_node_serves_a_client_and_one_may_die() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    let _workers = trio.workers(|runtime| runtime.tool("echo", async |_, args| Ok(args))).await.unwrap();
    let clients: Vec<_> = trio
        .nodes
        .iter()
        .map(|node| McpClient::new(node, Some(&trio.agent.api_key), None).unwrap())
        .collect();
    let key = json!({ "aesp/idempotencyKey": "one" });
    let args = json!({ "text": "x" });
    let first = clients[0].call("echo", args.clone(), key.clone()).await.unwrap();
    assert_eq!(first["_meta"]["aesp/replayed"], Value::Null);
    let session = clients[0].clone().shake_hands().await.unwrap().session().unwrap().to_owned();
    for client in &clients {
        let again = client.call("echo", args.clone(), key.clone()).await.unwrap();
        assert_eq!(again["_meta"]["aesp/replayed"], true, "one standing session at every node");
        client.clone().within(&session).call("echo", args.clone(), json!({})).await.unwrap();
    }
    // What was done over gRPC in a session is known over MCP, and the other way round.
    let over_grpc = trio.session(1).await.unwrap();
    over_grpc.call("echo", args.clone()).with_invocation_id("two").await.unwrap();
    let over_mcp = clients[2].clone().within(over_grpc.id());
    let again = over_mcp.call("echo", args.clone(), json!({ "aesp/idempotencyKey": "two" })).await.unwrap();
    assert_eq!(again["_meta"]["aesp/replayed"], true);

    trio.nodes[0].process().kill().await.unwrap();
    for client in &clients[1..] {
        let again = client.call("echo", args.clone(), key.clone()).await.unwrap();
        assert_eq!(again["_meta"]["aesp/replayed"], true, "{again}");
        client.clone().within(&session).call("echo", args.clone(), json!({})).await.unwrap();
    }
}
