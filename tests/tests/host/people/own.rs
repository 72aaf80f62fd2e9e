//! Accounts and tokens of the Host's own.

use std::sync::atomic::{AtomicBool, Ordering};

use aesp_proto::{Clock, SystemClock};
use aws_lc_rs::hmac;
use data_encoding::BASE32_NOPAD;

use super::*;
use crate::support::DENIALS;

/// Returns the client of an agent that may do one more thing.
pub(super) async fn account_that_may(world: &World, action: &str) -> Client {
    let grants = vec![v1::Grant { actions: vec![action.into()], resources: vec!["*".into()] }];
    let role = Some(v1::Role { name: "clerk".into(), grants, ..Default::default() });
    let request = v1::CreateRoleRequest { tenant_id: world.acme.id().into(), role };
    world.administrator.authorization().create_role(request).await.unwrap();
    world.acme.account("clerk", &["clerk", "agent"]).await.unwrap().client(&world.host).unwrap()
}

#[tokio::test]
async fn a_new_account_may_do_no_more_than_its_creator() {
    let world = World::new().await.unwrap();
    let creator = account_that_may(&world, "principal.create").await;
    let create = async |role: &str| {
        let roles = vec![role.to_owned()];
        let request = v1::CreateServiceAccountRequest { name: "made".into(), roles, ..Default::default() };
        let created = creator.identity().create_service_account(request).await;
        created.map_err(|status| aesp_sdk::Error::from_status(&status))
    };
    refused(create("caller").await, &DENIALS);
    create("agent").await.unwrap();
}

/// Returns the code that an app shows so many steps from now.
pub(crate) fn code(secret: &str, ahead: i64) -> String {
    let secret = BASE32_NOPAD.decode(secret.as_bytes()).unwrap();
    let step = SystemClock.now().0 / 30_000 + ahead;
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, &secret), &step.to_be_bytes());
    let word = &tag.as_ref()[usize::from(tag.as_ref()[19] & 0xf)..][..4];
    format!("{:06}", (u32::from_be_bytes(word.try_into().unwrap()) & 0x7fff_ffff) % 1_000_000)
}

#[tokio::test]
async fn who_is_asked_to_step_up_does_so_with_a_one_time_code() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let policy = r#"@step_up("log in with a code")
        forbid (principal, action == AESP::Action::"tool.invoke", resource)
        unless { context has authentication && context.authentication.amr.contains("otp") };"#;
    world.acme.policy("second-factor", policy).await.unwrap();
    let calls = async |client: &Client| {
        client.session(HOUR).await.unwrap().call("echo", json!({ "text": "x" })).await
    };
    let agent = world.agent.client(&world.host).unwrap();
    let refusal = refused(calls(&agent).await, &[ErrorCode::MfaRequired]);
    assert!(
        format!("{} {:?}", refusal.message(), refusal.remediation()).contains("log in with a code"),
        "{refusal}"
    );

    let enroll = async |code: String| {
        let request = v1::EnrollOneTimeCodesRequest { code };
        agent.authentication().enroll_one_time_codes(request).await.unwrap().into_inner()
    };
    let secret = enroll(String::new()).await.secret;
    assert!(enroll(code(&secret, 0)).await.enrolled);
    let mut authentication = world.host.client(Credentials::Anonymous).unwrap().authentication();
    let api_key = world.agent.api_key.clone();
    let alone = v1::AuthenticateServiceAccountRequest { api_key: api_key.clone() };
    authentication.authenticate_service_account(alone).await.unwrap_err();
    let method = Some(Method::ApiKeyWithCode(v1::CodeLogin { api_key, code: code(&secret, 1) }));
    let login = v1::AuthenticateUserRequest { method, ..Default::default() };
    let tokens = authentication.authenticate_user(login.clone()).await.unwrap().into_inner();
    calls(&with(&world.host, &tokens.access_token)).await.unwrap();
    authentication.authenticate_user(login).await.expect_err("a code is good once");
}

#[tokio::test]
async fn no_call_fails_while_the_signing_key_is_rotated() {
    let trio = Trio::new().await.unwrap();
    let _workers = trio.workers(|runtime| runtime.tool("echo", async |_, args| Ok(args))).await.unwrap();
    let old = trio.session(0).await.unwrap();
    let done = AtomicBool::new(false);
    // Tokens that one node has just signed, at another.
    let calls = async |from: usize, to: usize| {
        let mut authentication = trio.nodes[from].client(Credentials::Anonymous).unwrap().authentication();
        let mut is_last = false;
        while !is_last {
            is_last = done.load(Ordering::Relaxed);
            let login = v1::AuthenticateServiceAccountRequest { api_key: trio.agent.api_key.clone() };
            let tokens = authentication.authenticate_service_account(login).await.unwrap().into_inner();
            let new = with(&trio.nodes[to], &tokens.access_token).resume(old.id()).await.unwrap();
            for session in [&old, &new] {
                session.call("echo", json!({ "text": "x" })).await.unwrap();
            }
        }
    };
    let rotations = async {
        for _ in 0..10 {
            trio.administrator
                .authentication()
                .rotate_signing_key(v1::RotateSigningKeyRequest {})
                .await
                .unwrap();
        }
        done.store(true, Ordering::Relaxed);
    };
    tokio::join!(Box::pin(calls(0, 1)), Box::pin(calls(1, 2)), Box::pin(calls(2, 0)), rotations);
}
