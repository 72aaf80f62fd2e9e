#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::sync::atomic::{AtomicBool, Ordering};

use aesp_sdk::{
    ErrorCode, Tool, ToolFailure,
    v1::{self, Effects, InvocationStatus},
};
use aesp_tests::{Contract, Worker, World, object, platform, soon};
use serde_json::json;

use crate::support::{Gate, refused};

/// A Runtime whose `job` waits at a gate, and then answers with its name.
async fn job(world: &World, name: &'static str, gate: &Gate) -> Worker {
    let inside = gate.clone();
    let runtime = world.runtime().unwrap().tool("job", move |_, _| {
        let gate = inside.clone();
        async move {
            gate.pass().await;
            Ok(json!({ "by": name }))
        }
    });
    Worker::start(runtime).await.unwrap()
}

#[tokio::test]
async fn a_reading_call_moves_to_another_runtime_when_its_own_dies() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("job")).await.unwrap();
    let first = Gate::new();
    let second = Gate::new();
    let dying = job(&world, "first", &first).await;
    let session = world.session().await.unwrap();
    let call = session.call("job", json!({}));
    let call = tokio::spawn(async move { call.await });
    first.arrival().await;
    let _other = job(&world, "second", &second).await;
    drop(dying);
    second.arrival().await;
    second.open();
    let result = soon("the call ends", call).await.unwrap().unwrap().unwrap();
    assert_eq!(result.into_content().unwrap(), json!({ "by": "second" }));
}

#[tokio::test]
async fn a_reading_call_moves_to_another_runtime_when_its_own_may_serve_the_tool_no_more() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("job")).await.unwrap();
    let certificate = platform::register(&world.host, "spare", &[&world.acme]).await.unwrap();
    let gate = Gate::new();
    let _first = job(&world, "first", &gate).await;
    let session = world.session().await.unwrap();
    let call = session.call("job", json!({}));
    let call = tokio::spawn(async move { call.await });
    gate.arrival().await;
    let spare = Worker::builder(&world.host, "spare", &certificate).unwrap();
    let _spare = Worker::start(spare.tool("job", async |_, _| Ok(json!({ "by": "spare" })))).await.unwrap();
    let narrower = v1::RegisterRuntimeRequest {
        runtime_id: "worker".into(),
        certificate_identity: world.certificate.identity.clone(),
        tenant_ids: vec![world.acme.id().into()],
        contracts: vec!["echo".into()],
        ..Default::default()
    };
    world.administrator.runtimes().register_runtime(narrower).await.unwrap();
    let result = soon("the call ends", call).await.unwrap().unwrap().expect("the caller lost no right");
    assert_eq!(result.into_content().unwrap(), json!({ "by": "spare" }));
}

#[tokio::test]
async fn a_call_with_effects_is_not_repeated_and_can_be_settled() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("job").effects(Effects::NonIdempotent)).await.unwrap();
    let first = Gate::new();
    let second = Gate::new();
    let dying = job(&world, "first", &first).await;
    let session = world.session().await.unwrap();
    let call = session
        .call("job", json!({}))
        .with_invocation_id("payment")
        .timeout(std::time::Duration::from_secs(3));
    let call = tokio::spawn(async move { call.await });
    first.arrival().await;
    // It would answer at once, if it were given the call.
    second.open();
    let _other = job(&world, "second", &second).await;
    drop(dying);
    let error = refused(soon("the call ends", call).await.unwrap().unwrap(), &[ErrorCode::OutcomeUnknown]);
    assert!(error.remediation().is_some());
    assert_eq!(
        session.invocation("payment").await.unwrap().status(),
        InvocationStatus::InvocationOutcomeUnknown
    );

    let operator = world.acme.account("operator", &["operator"]).await.unwrap().client(&world.host).unwrap();
    let request = v1::ResolveInvocationRequest {
        session_id: session.id().into(),
        invocation_id: "payment".into(),
        status: InvocationStatus::InvocationFailed.into(),
        justification: "the bank says that it was never made".into(),
    };
    let administrator = world.host.administrator().unwrap();
    let refusal = administrator.agent().resolve_invocation(request.clone()).await.unwrap_err();
    let refusal = aesp_sdk::Error::from_status(&refusal);
    assert!(refusal.remediation().is_some_and(|remedy| remedy.contains("role operator")), "{refusal}");
    let open_calls = async |client: &aesp_sdk::Client| {
        let listed = client.agent().list_open_invocations(v1::ListOpenInvocationsRequest::default()).await;
        let calls = listed.unwrap().into_inner().invocations;
        Vec::from_iter(calls.iter().map(|call| format!("{} {:?}", call.invocation_id, call.status())))
    };
    assert_eq!(open_calls(&operator).await, ["payment InvocationOutcomeUnknown"]);
    assert!(open_calls(&administrator).await.is_empty(), "the platform has none of its own");
    operator.agent().resolve_invocation(request).await.unwrap();
    assert!(open_calls(&operator).await.is_empty());
    assert_eq!(session.invocation("payment").await.unwrap().status(), InvocationStatus::InvocationFailed);
}

#[tokio::test]
async fn a_call_that_a_leaving_runtime_gives_up_is_unknown_or_runs_again() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("pay").effects(Effects::NonIdempotent)).await.unwrap();
    // What released SDKs and bridges answer when their drain is over.
    let left = || ToolFailure::of_type(ToolFailure::UNAVAILABLE, "the Runtime has left");
    let has_left = AtomicBool::new(false);
    let runtime = world.runtime().unwrap().tool("pay", move |_, _| async move { Err(left()) });
    let runtime = runtime.tool("echo", move |_, args| {
        let is_second = has_left.swap(true, Ordering::SeqCst);
        async move { if is_second { Ok(args) } else { Err(left()) } }
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let session = world.session().await.unwrap();
    for _ in 0..2 {
        let paid = session.call("pay", json!({})).with_invocation_id("payment").await;
        let error = refused(paid, &[ErrorCode::OutcomeUnknown]);
        assert!(error.message().contains("stopped before the call ended"), "{error}");
    }
    let echoed = session.call("echo", json!({ "text": "again" })).await.unwrap();
    assert!(echoed.outcome.is_ok(), "{echoed:?}");
}

#[tokio::test]
async fn an_unregistered_runtime_is_refused_and_an_unknown_tool_is_rejected() {
    let world = World::new().await.unwrap();
    let nobody = world.host.issue("nobody").await.unwrap();
    let runtime = Worker::builder(&world.host, "nobody", &nobody).unwrap().tool("echo", async |_, a| Ok(a));
    assert!(Worker::start(runtime).await.is_err(), "an unregistered Runtime serves");
    // A registered certificate under another's id.
    let runtime = Worker::builder(&world.host, "other", &world.certificate).unwrap();
    assert!(Worker::start(runtime.tool("echo", async |_, a| Ok(a))).await.is_err(), "a Runtime took an id");

    let runtime =
        world.runtime().unwrap().tool("echo", async |_, a| Ok(a)).tool("invented", async |_, a| Ok(a));
    let mut worker = Worker::start(runtime).await.unwrap();
    let status = worker.status("one is rejected", |status| !status.rejected.is_empty()).await.unwrap();
    assert!(status.rejected.contains_key("invented"));
    assert_eq!(status.fulfilled.len(), 1);
}

#[tokio::test]
async fn a_revoked_runtime_is_cut_off() {
    let world = World::new().await.unwrap();
    let mut worker = world.echo().await.unwrap();
    let request = v1::RevokeRuntimeRequest { runtime_id: "worker".into() };
    let revoked = world.administrator.runtimes().revoke_runtime(request).await.unwrap().into_inner();
    assert_eq!(revoked.closed_connections, 1, "the answer does not say what was closed");
    let not_serving = |status: &aesp_sdk::RuntimeStatus| status.state != aesp_sdk::RuntimeState::Serving;
    // It ends, or it tries in vain: it does not serve.
    drop(worker.status("it serves no more", not_serving).await);
    let session = world.session().await.unwrap();
    let call = session.call("echo", json!({ "text": "x" })).timeout(std::time::Duration::from_millis(500));
    assert!(call.await.is_err());
}

#[tokio::test]
async fn own_tools_are_for_development_only() {
    let world = World::new().await.unwrap();
    let worker = world.echo().await.unwrap();
    let session = world.session().await.unwrap();
    let tool = || {
        let contract = Contract::new("draft_tool").takes(&object(&json!({ "n": { "type": "integer" } })));
        vec![(contract.0, Tool::new("draft_tool", async |_, args| Ok(args)))]
    };
    worker.handle().register(session.id(), tool());
    let mut worker = worker;
    worker.status("it is refused", |status| status.not_registered.len() == 1).await.unwrap();
    let codes = [ErrorCode::ToolNotFound, ErrorCode::PermissionDenied];
    refused(session.call("draft_tool", json!({ "n": 1 })).await, &codes);

    let request = v1::SetConfigValueRequest {
        tenant_id: world.acme.id().into(),
        key: "runtime.mode".into(),
        value: "DEVELOPMENT".into(),
        ..Default::default()
    };
    world.administrator.configuration().set_config_value(request).await.unwrap();
    worker.handle().register(session.id(), tool());
    worker.status("it is registered", |status| status.registered.len() == 1).await.unwrap();
    session.call("draft_tool", json!({ "n": 1 })).await.unwrap().into_content().unwrap();
}
