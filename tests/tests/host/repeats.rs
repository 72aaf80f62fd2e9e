//! A call that is made again under the same invocation id.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::sync::{
    Arc,
    atomic::{AtomicU32, Ordering},
};

use aesp_sdk::{
    ErrorCode,
    v1::{self, Effects, InvocationStatus},
};
use aesp_tests::{
    Contract, HostOptions, HttpsClient, McpClient, Postgres, Worker, World, object, soon, until,
};
use serde_json::{Value, json};

use crate::support::{Gate, refused};

#[tokio::test]
async fn a_repeat_of_a_running_call_joins_it_at_every_endpoint() {
    let world = World::new().await.unwrap();
    let gate = Gate::new();
    let inside = gate.clone();
    let runs = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&runs);
    let runtime = world.runtime().unwrap().tool("echo", move |_, args| {
        let gate = inside.clone();
        let runs = Arc::clone(&counted);
        async move {
            runs.fetch_add(1, Ordering::SeqCst);
            gate.pass().await;
            Ok(args)
        }
    });
    let _worker = Worker::start(runtime).await.unwrap();
    for (endpoint, ran) in HttpsClient::ALL.into_iter().zip(1..) {
        let guest = endpoint.enter(&world.host, &world.agent).await.unwrap();
        let call = || {
            let guest = guest.clone();
            tokio::spawn(async move { guest.call("echo", &json!({ "text": "x" }), "one").await })
        };
        let first = call();
        gate.arrival().await;
        let second = call();
        let other = guest.call("echo", &json!({ "text": "other" }), "one").await;
        refused(other, &[ErrorCode::StateConflict, ErrorCode::InvalidRequest]);
        gate.open();
        for answer in [first, second] {
            let answer = soon("the call ends", answer).await.unwrap().unwrap().unwrap();
            assert_eq!(answer.content, json!({ "text": "x" }));
        }
        assert_eq!(runs.load(Ordering::SeqCst), ran, "it ran twice: {endpoint:?}");
        let later = guest.call("echo", &json!({ "text": "x" }), "one").await.unwrap();
        assert!(later.replayed, "{endpoint:?}");
    }
}

#[tokio::test]
async fn a_call_with_effects_that_reached_nobody_may_be_made_again() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("pay").effects(Effects::NonIdempotent)).await.unwrap();
    let nobody = [ErrorCode::ResourceUnavailable, ErrorCode::ServiceUnavailable, ErrorCode::ToolNotFound];
    let mut guests = Vec::new();
    for endpoint in HttpsClient::ALL {
        let guest = endpoint.enter(&world.host, &world.agent).await.unwrap();
        refused(guest.call("pay", &json!({}), "payment").await, &nobody);
        guests.push(guest);
    }
    let runtime = world.runtime().unwrap().tool("pay", async |_, _| Ok(json!({ "paid": true })));
    let _worker = Worker::start(runtime).await.unwrap();
    for guest in guests {
        let paid = guest.call("pay", &json!({}), "payment").await.unwrap();
        assert_eq!((paid.replayed, paid.content), (false, json!({ "paid": true })));
    }
}

#[tokio::test]
async fn a_call_with_effects_that_answered_off_schema_failed_once_and_for_all() {
    let world = World::new().await.unwrap();
    let mut contract = Contract::new("pay").effects(Effects::NonIdempotent);
    contract.0.return_type_json = object(&json!({ "paid": { "type": "boolean" } })).to_string().into();
    world.acme.offer(contract).await.unwrap();
    let runs = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&runs);
    let runtime = world.runtime().unwrap().tool("pay", move |_, _| {
        let runs = Arc::clone(&counted);
        async move {
            runs.fetch_add(1, Ordering::SeqCst);
            Ok(json!({ "paid": "perhaps" }))
        }
    });
    let _worker = Worker::start(runtime).await.unwrap();
    for (endpoint, ran) in HttpsClient::ALL.into_iter().zip(1..) {
        let guest = endpoint.enter(&world.host, &world.agent).await.unwrap();
        for _ in 0..2 {
            let outcome = guest.call("pay", &json!({}), "payment").await;
            refused(outcome, &[ErrorCode::SchemaViolation]);
        }
        assert_eq!(runs.load(Ordering::SeqCst), ran, "it ran twice: {endpoint:?}");
        let client = world.agent.client(&world.host).unwrap();
        let known =
            v1::GetInvocationRequest { session_id: guest.session().into(), invocation_id: "payment".into() };
        let known = client.agent().get_invocation(known).await.unwrap().into_inner();
        assert_eq!(known.status(), InvocationStatus::InvocationFailed);
    }
}

#[tokio::test]
async fn what_an_operator_settled_is_what_a_repeat_hears() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let session = world.session().await.unwrap();
    let operator = world.acme.account("operator", &["operator"]).await.unwrap().client(&world.host).unwrap();
    let agent = world.agent.client(&world.host).unwrap();
    for (status, text) in [
        (InvocationStatus::InvocationSucceeded, "kept"),
        (InvocationStatus::InvocationFailed, "lost"),
        (InvocationStatus::InvocationCancelled, "never"),
    ] {
        let args = json!({ "text": text });
        let call = v1::FunctionCall {
            name: "echo".into(),
            args_json: args.to_string().into_bytes().into(),
            ..Default::default()
        };
        let request = v1::AuthorizeToolCallRequest {
            session_id: session.id().into(),
            call: Some(call),
            ..Default::default()
        };
        let open = agent.agent().authorize_tool_call(request).await.unwrap().into_inner().invocation_id;
        let request = v1::ResolveInvocationRequest {
            session_id: session.id().into(),
            invocation_id: open.clone(),
            status: status.into(),
            justification: "the ledger says so".into(),
        };
        let asked = v1::GetInvocationRequest { session_id: session.id().into(), invocation_id: open.clone() };
        let seen = operator.agent().get_invocation(asked.clone()).await.unwrap().into_inner();
        assert_eq!(seen.status(), InvocationStatus::InvocationOutcomeUnknown);
        operator.agent().resolve_invocation(request).await.unwrap();
        let seen = operator.agent().get_invocation(asked).await.unwrap().into_inner();
        assert_eq!((seen.status(), seen.result), (status, None), "an operator sees no result");
        assert!(session.invocation(&open).await.unwrap().result.is_some(), "the caller does");
        assert_eq!(session.invocation(&open).await.unwrap().status(), status);
        let again = session.call("echo", args).with_invocation_id(&open).await;
        match status {
            InvocationStatus::InvocationCancelled => drop(refused(again, &[ErrorCode::Cancelled])),
            _ => {
                let again = again.unwrap();
                assert!(again.replayed, "it ran after it was settled");
                assert_eq!(again.outcome.is_ok(), status == InvocationStatus::InvocationSucceeded);
            }
        }
    }
}

#[tokio::test]
async fn an_answer_too_large_to_be_kept_is_not_made_again_in_silence() {
    let world = World::new().await.unwrap();
    // The largest answer that is taken; what is kept of it has a few bytes more.
    let text = "x".repeat((1 << 20) - r#"{"text":""}"#.len());
    let runtime = world.runtime().unwrap().tool("echo", move |_, _| {
        let text = text.clone();
        async move { Ok(json!({ "text": text })) }
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let session = world.session().await.unwrap();
    let call = || session.call("echo", json!({ "text": "x" })).with_invocation_id("large");
    call().await.unwrap().into_content().unwrap();
    let error = refused(call().await, &[ErrorCode::StateConflict]);
    assert!(error.remediation().is_some(), "it says no next step: {error:?}");
}

#[tokio::test]
async fn a_write_that_runs_when_the_database_stops_is_not_told_to_try_again_and_is_recorded_afterwards() {
    let mut database = Box::pin(Postgres::start()).await.unwrap();
    let init = vec![format!("store.path={}", database.url())];
    let world = World::with(HostOptions { init, ..HostOptions::default() }).await.unwrap();
    world.acme.offer(Contract::new("pay").effects(Effects::NonIdempotent)).await.unwrap();
    let gate = Gate::new();
    let inside = gate.clone();
    let runtime = world.runtime().unwrap().tool("pay", move |_, args| {
        let gate = inside.clone();
        async move {
            gate.pass().await;
            Ok(args)
        }
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let mut guests = Vec::new();
    let mut calls = Vec::new();
    for endpoint in HttpsClient::ALL {
        let guest = endpoint.enter(&world.host, &world.agent).await.unwrap();
        let key = format!("payment-{}", calls.len());
        guests.push((guest.clone(), key.clone()));
        calls.push(tokio::spawn(async move { guest.call("pay", &json!({}), &key).await }));
        gate.arrival().await;
    }
    let mcp = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let sender = mcp.clone();
    let keyless = tokio::spawn(async move { sender.call("pay", json!({}), json!({})).await });
    gate.arrival().await;
    database.kill().await.unwrap();
    (0..=calls.len()).for_each(|_| gate.open());
    for call in calls {
        let error = refused(call.await.unwrap(), &[ErrorCode::OutcomeUnknown]);
        assert!(error.remediation().unwrap().contains(" payment-"), "{error:?}");
    }
    let unknown = keyless.await.unwrap().unwrap();
    let id = &unknown["_meta"]["aesp/invocationId"];
    let advice = format!("\"aesp/idempotencyKey\": {id} in _meta");
    assert!(unknown["content"][0]["text"].as_str().unwrap().contains(&advice), "{unknown}");

    // An account that has yet to log in is refused before its message is read.
    let newcomer = McpClient::new(&world.host, Some(world.host.administrator_key()), None).unwrap();
    let response = newcomer.send(7, "tools/list", json!({})).await.unwrap();
    assert_eq!(response.status(), 200);
    let answer: Value = response.json().await.unwrap();
    assert_eq!((&answer["id"], &answer["error"]["data"]["code"]), (&json!(7), &json!("SERVICE_UNAVAILABLE")));

    database.restart().await.unwrap();
    let replayed = until("the id serves as a key", async || {
        let result = mcp.call("pay", json!({}), json!({ "aesp/idempotencyKey": id })).await?;
        anyhow::ensure!(result["isError"] == false, "{result}");
        Ok(result)
    });
    assert_eq!(replayed.await.unwrap()["_meta"]["aesp/replayed"], true);
    for (guest, key) in guests {
        let repeat = until("it is recorded", async || Ok(guest.call("pay", &json!({}), &key).await?));
        assert!(repeat.await.unwrap().replayed);
    }
}

#[tokio::test]
async fn an_answered_mcp_call_keeps_its_outcome_only_if_it_had_a_key() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("pay").effects(Effects::NonIdempotent)).await.unwrap();
    let runtime = world.runtime().unwrap().tool("pay", async |_, args| Ok(args));
    let _worker = Worker::start(runtime).await.unwrap();
    let mcp = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let with_key = json!({ "aesp/idempotencyKey": "order-17" });
    // The last outcome is stored in chunks.
    let calls = [(with_key.clone(), 1), (json!({ "progressToken": 1 }), 1), (json!({}), 200_000)];
    for (meta, bytes) in calls {
        let result = mcp.call("pay", json!({ "text": "x".repeat(bytes) }), meta).await.unwrap();
        assert_eq!(result["isError"], false, "{result:.200}");
    }
    let query = v1::QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() };
    let events = world.acme.events(query).await.unwrap();
    assert_eq!(events.len(), 3);
    let agent = world.agent.client(&world.host).unwrap();
    let kept = until("one outcome is left", async || {
        let mut kept = Vec::new();
        for event in &events {
            let request = v1::GetInvocationRequest {
                session_id: event.session_id.clone(),
                invocation_id: event.invocation_id.clone(),
            };
            match agent.agent().get_invocation(request).await {
                Ok(found) => kept.push(found.into_inner().invocation_id),
                Err(status) => assert_eq!(status.code(), tonic::Code::NotFound),
            }
        }
        anyhow::ensure!(kept.len() == 1, "{kept:?}");
        Ok(kept)
    });
    assert_eq!(kept.await.unwrap(), ["order-17"]);
    let repeated = mcp.call("pay", json!({ "text": "x" }), with_key).await.unwrap();
    assert_eq!(repeated["_meta"]["aesp/replayed"], true);
}

#[tokio::test]
async fn a_repeat_gets_its_outcome_after_an_upgrade_of_the_tool() {
    let world = World::new().await.unwrap();
    let pay = || Contract::new("pay").effects(Effects::NonIdempotent);
    world.acme.offer(pay()).await.unwrap();
    let runtime = world.runtime().unwrap().tool("pay", async |_, _| Ok(json!({ "paid": true })));
    let _worker = Worker::start(runtime).await.unwrap();
    let mut guests = Vec::new();
    for endpoint in HttpsClient::ALL {
        let guest = endpoint.enter(&world.host, &world.agent).await.unwrap();
        guest.call("pay", &json!({}), "one").await.unwrap();
        guests.push(guest);
    }
    let mut upgraded = pay().timeout_ms(60_000);
    upgraded.0.version = "1.0.1".into();
    world.acme.offer(upgraded).await.unwrap();
    for guest in guests {
        assert!(guest.call("pay", &json!({}), "one").await.unwrap().replayed);
        refused(guest.call("pay", &json!({ "to": "bo" }), "one").await, &[ErrorCode::StateConflict]);
    }
}

#[tokio::test]
async fn a_running_write_can_not_be_resolved_and_warns_if_it_is_cancelled() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("pay").effects(Effects::NonIdempotent)).await.unwrap();
    let gate = Gate::new();
    let inside = gate.clone();
    let runtime = world.runtime().unwrap().tool("pay", move |_, args| {
        let gate = inside.clone();
        async move {
            gate.pass().await;
            Ok(args)
        }
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let session = world.session().await.unwrap();
    let call = session.call("pay", json!({})).with_invocation_id("one");
    let call = tokio::spawn(async move { call.await });
    gate.arrival().await;
    assert_eq!(session.invocation("one").await.unwrap().status(), InvocationStatus::InvocationRunning);

    let operator = world.acme.account("operator", &["operator"]).await.unwrap().client(&world.host).unwrap();
    let request = v1::ResolveInvocationRequest {
        session_id: session.id().into(),
        invocation_id: "one".into(),
        status: InvocationStatus::InvocationFailed.into(),
        justification: "too early".into(),
    };
    assert!(operator.agent().resolve_invocation(request).await.unwrap_err().message().contains("still runs"));

    session.cancel("one").await.unwrap();
    let error = refused(soon("the call ends", call).await.unwrap().unwrap(), &[ErrorCode::Cancelled]);
    assert!(error.remediation().unwrap().contains("may have run"), "{error}");
}

#[tokio::test]
async fn a_cancelled_idempotent_write_warns_of_its_effect() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("save").effects(Effects::Idempotent)).await.unwrap();
    let gate = Gate::new();
    let inside = gate.clone();
    let runtime = world.runtime().unwrap().tool("save", move |_, args| {
        let gate = inside.clone();
        async move {
            gate.pass().await;
            Ok(args)
        }
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let session = world.session().await.unwrap();
    let call = tokio::spawn(session.call("save", json!({})).with_invocation_id("one").send());
    gate.arrival().await;
    session.cancel("one").await.unwrap();
    let error = refused(soon("the call ends", call).await.unwrap().unwrap(), &[ErrorCode::Cancelled]);
    assert!(error.remediation().unwrap().contains("may have had its effect"), "{error}");
}
