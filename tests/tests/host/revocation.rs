#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::fmt::Debug;

use aesp_sdk::{Client, Error, ErrorCode, v1};
use aesp_tests::{HOUR, Trio, Worker, World, nodes, platform, soon, until};
use serde_json::json;

use crate::support::{DENIALS, Gate, refused};

/// Starts a call that waits in the tool.
async fn waiting(
    world: &World,
) -> (Worker, Gate, aesp_sdk::Session, tokio::task::JoinHandle<Result<aesp_sdk::CallResult, Error>>) {
    let gate = Gate::new();
    let worker = gate.echo(world.runtime().unwrap());
    let worker = Worker::start(worker).await.unwrap();
    let session = world.session().await.unwrap();
    let running = session.call("echo", json!({ "text": "slow" }));
    let running = tokio::spawn(async move { running.await });
    gate.arrival().await;
    (worker, gate, session, running)
}

fn or_cancelled() -> Vec<ErrorCode> {
    [DENIALS.as_slice(), &[ErrorCode::Cancelled]].concat()
}

#[tokio::test]
async fn a_role_taken_ends_the_running_call_and_those_to_come() {
    let world = World::new().await.unwrap();
    let (_worker, _gate, session, running) = waiting(&world).await;
    let cancelled = world.acme.revoke_role(&world.agent.principal.principal_id, "caller").await.unwrap();
    assert_eq!(cancelled, 1, "the answer does not say what was cancelled");
    refused(soon("the call ends", running).await.unwrap().unwrap(), &or_cancelled());
    refused(session.call("echo", json!({ "text": "again" })).await, &or_cancelled());
}

#[tokio::test]
async fn a_retired_contract_ends_the_running_call() {
    let world = World::new().await.unwrap();
    let (_worker, _gate, session, running) = waiting(&world).await;
    let request = v1::RetireContractRequest {
        tenant_id: world.acme.id().into(),
        name: "echo".into(),
        version: "1.0.0".into(),
        reason: "found unsafe".into(),
    };
    world.administrator.catalog().retire_contract(request).await.unwrap();
    let mut codes = or_cancelled();
    codes.push(ErrorCode::ToolNotFound);
    refused(soon("the call ends", running).await.unwrap().unwrap(), &codes);
    refused(session.call("echo", json!({ "text": "again" })).await, &codes);
}

#[tokio::test]
async fn a_suspended_tenant_calls_nothing_until_it_is_resumed() {
    let world = World::new().await.unwrap();
    let (_worker, gate, session, running) = waiting(&world).await;
    let tenant_id = world.acme.id().to_owned();
    let request = v1::SuspendTenantRequest { tenant_id: tenant_id.clone(), reason: "unpaid".into() };
    world.administrator.tenants().suspend_tenant(request).await.unwrap();
    let mut codes = or_cancelled();
    codes.push(ErrorCode::TenantSuspended);
    refused(soon("the call ends", running).await.unwrap().unwrap(), &codes);
    refused(session.call("echo", json!({ "text": "again" })).await, &codes);
    world.administrator.tenants().resume_tenant(v1::ResumeTenantRequest { tenant_id }).await.unwrap();
    let session = world.session().await.unwrap();
    let call = session.call("echo", json!({ "text": "resumed" }));
    let call = tokio::spawn(async move { call.await });
    gate.arrival().await;
    gate.open();
    soon("the call ends", call).await.unwrap().unwrap().unwrap().into_content().unwrap();
}

#[tokio::test]
async fn a_revoked_account_is_nobody() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let session = world.session().await.unwrap();
    let request = v1::RevokeServiceAccountRequest {
        tenant_id: world.acme.id().into(),
        principal_id: world.agent.principal.principal_id.clone(),
    };
    world.administrator.identity().revoke_service_account(request).await.unwrap();
    let codes = [ErrorCode::AuthenticationFailed, ErrorCode::InvalidCredentials];
    refused(session.call("echo", json!({ "text": "x" })).await, &codes);
    refused(world.agent.client(&world.host).unwrap().session(HOUR).await, &codes);
}

/// Nobody can tell a killed node from one that is cut off and acts on, until its lease has ended.
#[tokio::test]
async fn no_kind_of_revocation_returns_before_a_silent_node_is_dead() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    let administrator = trio.nodes[0].administrator().unwrap();
    let acme = trio.acme.through(administrator.clone());
    let globex = platform::create_tenant(&administrator, "globex").await.unwrap();
    let owner = acme.account("owner", &["tenant-admin"]).await.unwrap().client(&trio.nodes[0]).unwrap();
    let other = acme.account("other", &["caller"]).await.unwrap().principal.principal_id;
    platform::register(&trio.nodes[0], "worker", &[&acme]).await.unwrap();
    let session = trio.session(2).await.unwrap();
    let agent = trio.agent.client(&trio.nodes[0]).unwrap();

    let forbid = r#"forbid (principal, action == AESP::Action::"tool.invoke", resource);"#;
    let tokens = v1::RevokeTokenRequest { token: String::new(), principal_id: other.clone() };
    let session = v1::DestroySessionRequest { session_id: session.id().into(), force: true };
    let tenant = v1::SuspendTenantRequest { tenant_id: globex.id().into(), reason: "unpaid".into() };
    let contract = v1::RetireContractRequest {
        tenant_id: acme.id().into(),
        name: "echo".into(),
        version: "1.0.0".into(),
        reason: "found unsafe".into(),
    };
    let runtime = v1::RevokeRuntimeRequest { runtime_id: "worker".into() };
    let bind = v1::BindCertificateRequest {
        tenant_id: acme.id().into(),
        principal_id: other.clone(),
        certificate_identity: "spiffe://test/person/other".into(),
    };
    administrator.identity().bind_certificate(bind.clone()).await.unwrap();
    let v1::BindCertificateRequest { tenant_id, principal_id, certificate_identity } = bind;
    let binding = v1::UnbindCertificateRequest { tenant_id, principal_id, certificate_identity };
    trio.nodes[2].process().kill().await.unwrap();
    let ended = async || Ok(agent.agent().destroy_session(session.clone()).await?);
    tokio::join!(
        outlasts(&administrator, "role", acme.revoke_role(&other, "caller")),
        outlasts(&administrator, "policy", acme.policy("freeze", forbid)),
        outlasts(&administrator, "token", async { owner.authentication().revoke_token(tokens).await }),
        outlasts(&administrator, "session", until("the session ends", ended)),
        outlasts(&administrator, "tenant", async { administrator.tenants().suspend_tenant(tenant).await }),
        outlasts(&administrator, "contract", async {
            administrator.catalog().retire_contract(contract).await
        }),
        outlasts(&administrator, "certificate", async { owner.identity().unbind_certificate(binding).await }),
        outlasts(&administrator, "registration", async {
            administrator.runtimes().revoke_runtime(runtime).await
        }),
    );
}

/// Demands that a revocation succeeds, and that the node n3 is dead by then.
async fn outlasts<T, E: Debug>(
    administrator: &Client,
    kind: &str,
    revocation: impl Future<Output = Result<T, E>>,
) {
    revocation.await.expect(kind);
    let living = nodes(administrator).await.unwrap();
    assert!(living.iter().all(|node| node.name != "n3"), "n3 may still act on the {kind}: {living:?}");
}
