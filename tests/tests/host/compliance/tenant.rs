//! Each check of a tenant fails, and passes after its remedy. Profiles and their controls.

use aesp_sdk::{Credentials, ErrorCode, v1};
use aesp_tests::{Contract, Worker, World, until};
use anyhow::Context as _;
use serde_json::{Value, json};

use super::*;
use crate::{
    people::own::code,
    privacy::call,
    support::{fails, refused},
};

const THREATENS: &str = "[[rules]]\nname = 'any'\ncount = 1\nwindow = '1d'\nevents = { actions = ['session.create'] }\nlabels = { threat = 'true' }";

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

async fn settings(operator: &Operator<'_>) {
    for weak in ["threat.provenance off", "threat.behaviour off"] {
        operator.run(&format!("tenant config set {weak}")).await;
    }
    for id in ["masking-enforced", "provenance", "flagged-calls-held", "behaviour-baselines"] {
        let check = operator.check(id).await;
        operator.mends(id, check["remedy"].as_str().unwrap().strip_prefix("aesp ").unwrap()).await;
    }
    operator.run(r#"tenant config set audit.capture {"*":"CONTENT"}"#).await;
    operator.mends("audit-content", "tenant config set audit.capture {}").await;
    let playbooks =
        json!([{ "name": "stop", "min_severity": "critical", "actions": [{ "action": "end_session" }] }]);
    operator.mends("playbooks", &format!("tenant config set threat.playbooks {playbooks}")).await;
    operator.mends("audit-retention-bounded", "audit retention set --standard-days 30").await;
    operator.mends("audit-retention", "audit retention set --standard-days 400").await;
}

async fn personal_data(world: &World, operator: &Operator<'_>) {
    world.acme.offer(Contract::new("patients")).await.unwrap();
    let patient = json!({ "email": "ada@example.org", "card": "4111 1111 1111 1111", "medical_record_number": "MRN-0048213" });
    let runtime =
        world.runtime().unwrap().tool("patients", move |_, _| std::future::ready(Ok(patient.clone())));
    let _worker = Worker::start(runtime).await.unwrap();
    assert_eq!(operator.check("card-data-masked").await["status"], "not_applicable");
    call(&world.session().await.unwrap(), "patients", json!({})).await.unwrap();
    for (id, preset) in
        [("card-data-masked", "pci"), ("personal-data-masked", "gdpr"), ("health-data-masked", "hipaa")]
    {
        operator.run("tenant config set privacy.rules {}").await;
        operator.mends(id, &format!("privacy enable --preset {preset}")).await;
    }
    let mut contract = operator.run("tool show patients").await;
    contract["contract_version"] = json!("1.1.0");
    contract["compliance_tags"] = json!(["data-purpose:care", "data-subject:/id"]);
    operator.write("patients.json", &contract.to_string());
    operator.fails("tool-purposes", "tool create").await;
    operator.run("tool create --file patients.json").await;
    operator.mends("tool-purposes", "tool activate patients 1.1.0").await;
    let record = &operator.run("compliance report --framework gdpr").await["processing"][0];
    assert_eq!(
        [&record["purposes"], &record["recipients"]],
        [&json!(["care"]), &json!(["assistant"])],
        "{record}"
    );

    let request = operator.run("privacy request open export --subject C-17 --received 60d").await;
    let id = request["request_id"].as_str().unwrap();
    operator
        .mends("subject-requests-on-time", &format!("privacy request close {id} --reason answered"))
        .await;
}

#[tokio::test]
async fn each_check_of_a_tenant_fails_and_passes_after_its_remedy() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    operator.write("rules.toml", THREATENS);
    operator.run("alert rules apply --file rules.toml").await;
    let incident = until("there is an incident", async || {
        world.session().await?;
        Ok(operator.run("incident list").await["incidents"][0]["incident_id"]
            .as_str()
            .context("none")?
            .to_owned())
    });
    let incident = incident.await.unwrap();
    operator.run("compliance limit incidents-closed 1ms").await;
    operator.mends("incidents-closed", &format!("incident update {incident} --state closed")).await;

    Box::pin(settings(&operator)).await;
    Box::pin(personal_data(&world, &operator)).await;
}

#[tokio::test]
async fn a_profile_sets_what_it_shows_and_then_weakening_it_needs_an_approval() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let ann = world.acme.account("ann", &["tenant-admin"]).await.unwrap();
    let approver = world.acme.account("approver", &["approver"]).await.unwrap();
    let ann = operator.with_key(&ann.api_key);
    let approver = operator.with_key(&approver.api_key);
    ann.run("audit retention set --standard-days 30").await;

    let shown = ann.run("compliance profile apply pci --dry-run").await;
    assert_eq!(operator.check("audit-retention").await["status"], "fail");
    assert_eq!(ann.run("compliance profile apply pci").await["changes"], shown["changes"]);
    assert!(
        shown["left"][0].as_str().unwrap().starts_with("logins.mfa"),
        "ann has no second factor yet: {shown}"
    );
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
