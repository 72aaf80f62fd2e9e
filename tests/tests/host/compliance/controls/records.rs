//! Purposes, requests and the audit log, where what is set says less than what happens.

use aesp_sdk::{ErrorCode, v1};
use aesp_tests::World;
use serde_json::json;

use super::masking::patients;
use crate::{compliance::Operator, privacy::call, support::refused};

async fn purposes(world: &World, operator: &Operator<'_>) {
    let remedy = operator.showing("tool-purposes", "not_assessed", "privacy.mode is OFF").await;
    operator.run(&remedy.command(0, &[])).await;
    let session = world.session().await.unwrap();
    call(&session, "patients", json!({})).await.unwrap();
    let remedy = operator.failing("tool-purposes", "patients 1.0.0: no purpose").await;
    let mut contract = operator.run("tool show patients").await;
    contract["contract_version"] = json!("1.1.0");
    contract["compliance_tags"] = json!(["data-purpose:care", "data-subject:/id"]);
    operator.write("patients.json", &contract.to_string());
    operator.run(&remedy.command(0, &[("FILE", "patients.json")])).await;
    operator.run(&remedy.command(1, &[("NAME", "patients"), ("VERSION", "1.1.0")])).await;
    refused(call(&session, "patients", json!({ "id": "C-17" })).await, &[ErrorCode::ComplianceViolation]);

    // The earlier version asks for no consent.
    let remedy = operator.failing("tool-purposes", "unlike the tool's default version").await;
    let retire = [("NAME", "patients"), ("VERSION", "1.0.0"), ("REASON", "replaced")];
    assert_eq!(operator.run(&remedy.command(0, &retire)).await["contract_version"], "1.0.0");
    assert!(session.call("patients", json!({ "id": "C-17" })).version("1.0.0").await.is_err());
    operator.passing("tool-purposes").await;
    let record = &operator.run("compliance report --framework gdpr").await["processing"][0];
    assert_eq!(record["purposes"], json!(["care"]), "{record}");
    assert_eq!(record["recipients"], json!(["assistant"]), "{record}");
}

async fn requests(operator: &Operator<'_>) {
    let request =
        operator.run("privacy request open export --subject C-17 --received 100d --due 2099-01-01").await;
    assert_eq!(request["state"], "open");
    let remedy = operator.failing("subject-requests-on-time", "overdue").await;
    operator.run(&remedy.command(0, &[("SUBJECT", "C-17"), ("FILE", "export.json")])).await;
    assert_eq!(operator.run("privacy request list").await["requests"][0]["state"], "closed");
    operator.passing("subject-requests-on-time").await;
}

/// Calls `echo`, and returns whether the log has its arguments.
async fn is_captured(world: &World) -> bool {
    let answer = world.session().await.unwrap().call("echo", json!({ "text": "hello" })).await.unwrap();
    let query = v1::QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() };
    let events = world.acme.events(query).await.unwrap();
    let event = events.iter().find(|event| event.event_id == answer.event_id).unwrap();
    event.metadata.contains_key("arguments_content")
}

/// Returns for how many days the class `calls` is kept; nothing for ever.
async fn days_of_calls(operator: &Operator<'_>) -> Option<i64> {
    let shown = operator.run("audit retention partitions").await;
    let calls = shown["partitions"].as_array().unwrap().iter().find(|one| one["class"] == "calls").unwrap();
    let until_ms = calls["until_ms"].as_i64().filter(|until_ms| *until_ms > 0)?;
    Some((until_ms - calls["to_ms"].as_i64().unwrap()) / 86_400_000)
}

#[tokio::test]
async fn an_old_version_a_distant_due_date_and_a_former_class_each_fail_until_they_are_mended() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let _patients = patients(&world).await;
    Box::pin(purposes(&world, &operator)).await;
    // Only the tenant's own principals can export a subject's data.
    let officer = world.acme.account("officer", &["tenant-admin"]).await.unwrap();
    Box::pin(requests(&operator.with_key(&officer.api_key))).await;

    operator.run(r#"tenant config set audit.capture {"echo":"CONTENT","patients":"CONTENT"}"#).await;
    operator
        .run("audit retention set --standard-days 2555 --rule name=calls,days=30,type=tool-invocation")
        .await;
    assert!(is_captured(&world).await);
    let remedy = operator.failing("audit-content", "every tool").await;
    operator.run(&remedy.command(0, &[])).await;
    assert!(!is_captured(&world).await);
    operator.passing("audit-content").await;

    for (id, wrong, right) in [("audit-retention", Some(30), 2_192), ("audit-retention-bounded", None, 3_660)]
    {
        operator.run(&format!("audit retention set --rule name=calls,days={}", wrong.unwrap_or(0))).await;
        // No rule names the class any more, and its events keep its days.
        operator.run("audit retention set --replace --standard-days 2555").await;
        assert_eq!(days_of_calls(&operator).await, wrong);
        let remedy = operator.failing(id, "erasure of the class calls").await;
        operator.run(&remedy.command(0, &[])).await;
        assert_eq!(days_of_calls(&operator).await, Some(right));
        operator.passing(id).await;
    }
}
