//! Profiles and their controls.

use aesp_sdk::{Credentials, ErrorCode, v1};
use aesp_tests::World;
use serde_json::{Value, json};

use super::*;
use crate::{
    people::own::code,
    support::{fails, refused},
};

/// Enrols one-time codes, and returns an access token of a login with one.
async fn enrolled(world: &World, administrator: &Operator<'_>) -> String {
    let secret = administrator.run("account enroll-codes").await["secret"].as_str().unwrap().to_owned();
    administrator.run(&format!("account enroll-codes {}", code(&secret, 0))).await;
    let login = v1::CodeLogin { api_key: administrator.key.into(), code: code(&secret, 1) };
    let method = Some(v1::authenticate_user_request::Method::ApiKeyWithCode(login));
    let mut authentication = world.host.client(Credentials::Anonymous).unwrap().authentication();
    let request = v1::AuthenticateUserRequest { method, ..Default::default() };
    authentication.authenticate_user(request).await.unwrap().into_inner().access_token
}

#[tokio::test]
async fn a_profile_sets_what_it_shows_and_then_weakening_it_needs_an_approval() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let ann = world.acme.account("ann", &["tenant-admin"]).await.unwrap();
    let approver = world.acme.account("approver", &["approver"]).await.unwrap();
    let ann = operator.with_key(&ann.api_key);
    let approver = operator.with_key(&approver.api_key);
    // The class is left with events, and without a rule.
    ann.run("audit retention set --rule name=brief,days=20").await;
    ann.run("audit retention set --replace --standard-days 30").await;

    let shown = ann.run("compliance profile apply pci --dry-run").await;
    assert_eq!(operator.check("audit-retention").await["status"], "fail");
    let applied = ann.run("compliance profile apply pci").await;
    assert_eq!(applied["changes"], shown["changes"]);
    assert!(applied["unmet"].to_string().contains("last review of tenant-admin: never"), "{applied}");
    assert!(
        shown["left"][0].as_str().unwrap().starts_with("logins.mfa"),
        "ann has no second factor yet: {shown}"
    );
    // The operators' logins administer the tenant too, and an hour is only the platform's own limit.
    let platform = Operator::of(&world.host, "");
    platform.run("tenant config set accounts.disable_unused_days 90").await;
    for seconds in [3_600, 900] {
        assert_eq!(operator.check("login-idle-timeout").await["status"], "not_assessed");
        platform.run(&format!("tenant config set logins.idle_seconds {seconds}")).await;
        platform.run("compliance check").await;
    }
    for id in ["audit-retention", "login-idle-timeout", "masking-enforced", "unused-accounts-disabled"] {
        assert_eq!(operator.check(id).await["status"], "pass", "{id}");
    }
    assert_eq!(ann.run("access review list").await["reviews"][0]["repeat_days"], 168);
    assert_eq!(ann.run("compliance profile apply pci").await["changes"], json!([]));

    ann.run("tenant config set logins.idle_seconds 600").await;
    ann.run("audit retention set --standard-days 500").await;
    assert!(
        fails(ann.command("compliance limit login-idle-timeout 30m")).await.contains("stricter than 15m")
    );
    for weaker in [
        "tenant config rollback logins.idle_seconds 0",
        "tenant config set logins.idle_seconds 901",
        "tenant config set privacy.mode SHADOW",
        r#"tenant config set privacy.rules {"presets":["pci"],"rules":[{"action":"allow"}]}"#,
        "audit retention set --standard-days 364",
        "compliance exception add masking-enforced --owner ann --reason migration --until 2099-01-01",
        "compliance exception add card-data-masked --owner ann --reason migration --until 2099-01-01",
        "compliance profile remove pci",
    ] {
        let in_a_month =
            aesp_proto::Timestamp(aesp_proto::Clock::now(&aesp_proto::SystemClock).0 + 2_592_000_000);
        let weaker = weaker.replace("2099-01-01", &in_a_month.rfc3339().unwrap());
        let refusal: Value = serde_json::from_str(&fails(ann.command(&weaker)).await).unwrap();
        assert_eq!(refusal["error"]["code"], "APPROVAL_REQUIRED", "{weaker}: {refusal}");
        let approval = refusal["error"]["message"].as_str().unwrap().rsplit(' ').next().unwrap();
        fails(ann.command(&format!("approval approve {approval}"))).await;
        approver.run(&format!("approval approve {approval}")).await;
        ann.run(&weaker).await;
    }
    assert_eq!(operator.check("masking-enforced").await["status"], "excepted");
    ann.run("tenant config set privacy.mode OFF").await;
}

#[tokio::test]
async fn administrators_need_a_second_factor_and_an_idle_login_ends() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let ann = world.acme.account("ann", &["tenant-admin"]).await.unwrap();
    let ann = operator.with_key(&ann.api_key);
    operator.run("tenant config set logins.mfa ADMINISTRATORS").await;
    assert!(fails(ann.command("role list")).await.contains("MFA_REQUIRED"));
    world.session().await.expect("an agent is no administrator");
    let token = enrolled(&world, &ann).await;
    operator.with_key(&token).run("role list").await;

    let mut authentication = world.host.client(Credentials::Anonymous).unwrap().authentication();
    operator.run("tenant config set logins.idle_seconds 200").await;
    let login = v1::AuthenticateServiceAccountRequest { api_key: world.agent.api_key.clone() };
    let tokens = authentication.authenticate_service_account(login).await.unwrap().into_inner();
    assert_eq!(tokens.expires_in_seconds, 100);
    let refresh = |tokens: v1::TokenResponse| v1::RefreshTokenRequest { refresh_token: tokens.refresh_token };
    let tokens = authentication.refresh_token(refresh(tokens)).await.unwrap().into_inner();
    operator.run("tenant config set logins.idle_seconds 1").await;
    sleep(Duration::from_secs(1)).await;
    let ended = authentication
        .refresh_token(refresh(tokens))
        .await
        .map_err(|status| aesp_sdk::Error::from_status(&status));
    refused(ended, &[ErrorCode::InvalidCredentials]);
}
