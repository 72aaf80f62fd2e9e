//! Policies see the arguments that they read, or it is reported that they can't.

use std::fs;

use aesp_policy::StoredPolicy;
use aesp_proto::TenantId;
use aesp_sdk::{ErrorCode, v1};
use aesp_tests::{Contract, Worker, World, command::json_of, echo, object, until};
use anyhow::Context as _;
use serde_json::{Value, json};

use crate::support::{aesp_for, fails, open_store, refused};

fn forbid_x(tool: &str) -> String {
    format!(
        r#"forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"{tool}")
        when {{ context.arguments.strings.hasTag("/text") && context.arguments.strings.getTag("/text") == "x" }};"#
    )
}

fn write(world: &World, name: &str, text: &str) -> String {
    let path = world.host.folder().join(name);
    fs::write(&path, text).unwrap();
    path.to_str().unwrap().to_owned()
}

async fn run(world: &World, arguments: &[&str]) -> Value {
    json_of(aesp_for(world, arguments)).await.unwrap()
}

/// Runs the command that ends the remedy of a refusal.
async fn mend(world: &World, refusal: &str) {
    let refusal: Value = serde_json::from_str(refusal.lines().last().unwrap()).unwrap();
    let (_, command) = refusal["error"]["next"].as_str().unwrap().split_once(": aesp ").unwrap();
    let mut aesp = world.host.command();
    aesp.env("AESP_API_KEY", world.host.administrator_key()).args(["--output", "json"]);
    aesp.args(command.split(' ').map(|word| word.trim_matches('\'')));
    json_of(aesp).await.unwrap();
}

#[tokio::test]
async fn a_policy_decides_on_an_imported_argument_that_the_log_does_not_keep() {
    let world = World::new().await.unwrap();
    let properties = json!({
        "text": {"anyOf": [{"type": "string"}, {"type": "null"}]}, "ratio": {"type": "number"}, "id": {"type": "integer"},
    });
    let tools =
        json!({"tools": [{"name": "say", "inputSchema": {"type": "object", "properties": properties}}]});
    run(&world, &["tool", "import", "mcp", "--file", &write(&world, "tools.json", &tools.to_string())]).await;
    // Without its tags, so that any Runtime may serve it.
    let imported = run(&world, &["tool", "show", "say", "--contract", "1.0.0"]).await;
    let mut say = Contract::new("say2").takes(&imported["parameters"]);
    say.0.policy_visible.extend(imported["policy_visible"].as_array().unwrap().iter().map(|one| {
        v1::PolicyVisible {
            path: one["path"].as_str().unwrap().into(),
            cedar_type: one["cedar_type"].as_str().unwrap().into(),
            redacted: one["redacted"] == true,
        }
    }));
    world.acme.offer(say).await.unwrap();
    let _worker =
        Worker::start(world.runtime().unwrap().tool("say2", async |_, _| Ok(json!({})))).await.unwrap();
    let session = world.session().await.unwrap();
    session.call("say2", json!({"text": "x"})).await.unwrap();

    let file = write(&world, "no-x.cedar", &forbid_x("say2"));
    let response = run(&world, &["policy", "simulate", &file]).await;
    assert_eq!((&response["replayed"], &response["not_replayable"]), (&json!(0), &json!(1)), "{response}");
    assert_eq!(run(&world, &["policy", "create", "no-x", "--file", &file]).await["warnings"], json!([]));
    refused(session.call("say2", json!({"text": "x"})).await, &[ErrorCode::PolicyViolation]);
    for text in [json!("private-words"), Value::Null] {
        session.call("say2", json!({"text": text, "ratio": 0.123_456, "id": 1e19})).await.unwrap();
    }
    let events = world.acme.events(v1::QueryEventsRequest::default()).await.unwrap();
    assert!(events.iter().any(|event| event.action == "tool.invoke"));
    assert!(!format!("{events:?}").contains("private-words"));
    assert!(events.iter().all(|event| !event.metadata.contains_key("policy_arguments")));
    let ask = [
        "policy",
        "explain",
        "--principal",
        "assistant",
        "--resource",
        "tool:say2",
        "--args",
        r#"{"text":"x"}"#,
    ];
    assert_eq!(run(&world, &ask).await["authorized"], false);

    // A tenant that records the content can simulate.
    run(&world, &["policy", "delete", "no-x"]).await;
    run(&world, &["tenant", "config", "set", "audit.capture", r#"{"say2":"CONTENT"}"#]).await;
    session.call("say2", json!({"text": "x"})).await.unwrap();
    let response = run(&world, &["policy", "simulate", &file]).await;
    assert_eq!((&response["replayed"], &response["changed"]), (&json!(1), &json!(1)), "{response}");
}

#[tokio::test]
async fn a_policy_on_a_hidden_argument_is_refused_with_the_command_that_mends_it() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let file = write(&world, "no-x.cedar", &forbid_x("echo"));
    let mut said = String::new();
    for command in [
        &["policy", "test", &file][..],
        &["policy", "create", "no-x", "--file", &file],
        &["policy", "apply", &file],
    ] {
        said = fails(aesp_for(&world, command)).await;
        assert!(
            said.contains("echo@1.0.0") && said.contains("/text") && said.contains("aesp tool expose"),
            "{said}"
        );
    }
    mend(&world, &said).await;
    let created = run(&world, &["policy", "create", "no-x", "--file", &file]).await;
    assert!(created["warnings"][0].as_str().unwrap().contains("aesp tool retire echo 1.0.0"), "{created}");

    let session = world.session().await.unwrap();
    refused(session.call("echo", json!({"text": "x"})).await, &[ErrorCode::PolicyViolation]);
    until("the Runtime serves the new version", async || {
        Ok(session.call("echo", json!({"text": "y"})).await?)
    })
    .await
    .unwrap();
    // The old version is no way around the policy.
    let old = [
        "policy",
        "explain",
        "--principal",
        "assistant",
        "--resource",
        "tool:echo@1.0.0",
        "--args",
        r#"{"text":"x"}"#,
    ];
    assert_eq!(run(&world, &old).await["authorized"], false);
    let hidden = async || {
        let findings = run(&world, &["policy", "lint"]).await["findings"].as_array().unwrap().clone();
        findings.into_iter().find(|one| one["finding"] == "hidden-argument")
    };
    let finding = hidden().await.unwrap();
    assert_eq!([&finding["policy_name"], &finding["tool"], &finding["argument"]], ["no-x", "echo", "/text"]);
    run(&world, &["tool", "retire", "echo", "1.0.0", "--reason", "replaced"]).await;
    assert_eq!(hidden().await, None);

    for (text, cause) in [
        (forbid_x("echo").replace("/text", "/txet"), "don't declare it"),
        (forbid_x("echo").replace("strings", "longs").replace(r#""x""#, "1"), "visible as String"),
        (forbid_x("ech*"), "can never match"),
    ] {
        let said = world.acme.policy("wrong", &text).await.unwrap_err().to_string();
        assert!(said.contains(cause), "{said}");
    }
}

#[tokio::test]
async fn a_version_that_hides_what_a_policy_reads_is_not_activated() {
    let world = World::new().await.unwrap();
    let file = write(&world, "no-x.cedar", &forbid_x("later"));
    let created = run(&world, &["policy", "create", "no-x", "--file", &file]).await;
    assert!(created["warnings"][0].as_str().unwrap().contains("tool:later"), "{created}");
    let later = Contract::new("later").takes(&object(&json!({"text": {}})));
    world.acme.offer(later).await.unwrap_err();
    let said = fails(aesp_for(&world, &["tool", "activate", "later", "1.0.0"])).await;
    assert!(said.contains("no-x") && said.contains("later@1.0.0") && said.contains("/text"), "{said}");
    mend(&world, &said).await;
    let ask = [
        "policy",
        "explain",
        "--principal",
        "assistant",
        "--resource",
        "tool:later",
        "--args",
        r#"{"text":"x"}"#,
    ];
    assert_eq!(run(&world, &ask).await["applied_policies"], json!([created["policy_id"]]));
}

#[tokio::test]
async fn a_guard_rail_fails_closed_on_the_contracts_of_tenants() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let every_tool = forbid_x("").replace(r#" == AESP::Tool::"""#, "");
    let name = "no-x".to_owned();
    let text = every_tool;
    let mut policies = world.administrator.policies();
    policies
        .update_policy(v1::UpdatePolicyRequest { name, text, guard_rail: true, ..Default::default() })
        .await
        .unwrap();
    let activated = policies
        .activate_policy(v1::ActivatePolicyRequest { policy_id: "no-x".into(), ..Default::default() })
        .await
        .unwrap()
        .into_inner();
    assert!(activated.warnings.concat().contains("contracts of tenants"), "{activated:?}");
    let session = world.session().await.unwrap();
    let refusal =
        refused(session.call("echo", json!({"text": "y"})).await, &[ErrorCode::PolicyEvaluationFailed]);
    assert!(refusal.message().contains("/text"), "{refusal}");
    world
        .acme
        .offer(Contract::new("no_text").takes(&object(&json!({"n": {"type": "integer"}}))))
        .await
        .unwrap();

    let draft = v1::ContractDraft { name: "shared".into(), offered_to: vec!["acme".into()], ..echo().0 };
    let mut catalog = world.administrator.catalog();
    catalog
        .create_contract(v1::CreateContractRequest { draft: Some(draft), ..Default::default() })
        .await
        .unwrap();
    let request =
        v1::ActivateContractRequest { name: "shared".into(), version: "1.0.0".into(), ..Default::default() };
    let refusal = catalog.activate_contract(request).await.unwrap_err();
    assert!(refusal.message().contains("shared@1.0.0"), "{refusal}");
}

#[tokio::test]
async fn a_blind_policy_of_an_earlier_release_raises_an_alert_and_refuses_nothing() {
    let mut world = World::new().await.unwrap();
    world.acme.policy("no-x", &forbid_x("later")).await.unwrap();
    world.host.process().stop().await.unwrap();
    let store = open_store(world.host.site()).await;
    let tenant: TenantId = world.acme.id().parse().unwrap();
    let aged = store.run::<_, aesp_storage::Error, _>(move |tx| {
        Box::pin(async move {
            let mut row = json!(tx.scan_all::<StoredPolicy>(tenant, vec![]).await?[0]);
            row["text"] = forbid_x("echo").into();
            row.as_object_mut().unwrap().remove("strict").unwrap();
            let row: StoredPolicy = serde_json::from_value(row).unwrap();
            tx.put(tenant, &row.id, &row).await
        })
    });
    aged.await.unwrap();
    world.host.restart().await.unwrap();

    let listed = async || run(&world, &["alert", "list"]).await["alerts"].get(0).cloned().context("no alert");
    let alert = until("the alert fires", listed).await.unwrap();
    let labels = ["alertname", "resource", "contract", "argument"].map(|name| &alert["labels"][name]);
    assert_eq!(labels, ["policy-hidden-argument", "policy:no-x", "echo@1.0.0", "/text"]);
    let finding = &run(&world, &["policy", "lint"]).await["findings"][0];
    assert_eq!([&finding["finding"], &finding["policy_name"]], ["hidden-argument", "no-x"]);
    let _worker = world.echo().await.unwrap();
    world.session().await.unwrap().call("echo", json!({"text": "x"})).await.unwrap();
}

#[tokio::test]
async fn a_role_grants_tools_by_prefix() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("git_log")).await.unwrap();
    run(&world, &["role", "create", "r", "--grant", "tool.invoke=tool:git_*"]).await;
    run(&world, &["role", "update", "r", "--description", "edited"]).await;
    world.acme.account("a", &["r"]).await.unwrap();
    for (tool, expected) in [("tool:git_log", true), ("tool:echo", false)] {
        let response = run(&world, &["policy", "explain", "--principal", "a", "--resource", tool]).await;
        assert_eq!(response["authorized"], expected, "{response}");
    }
    let said = fails(aesp_for(&world, &["role", "create", "s", "--grant", "tool.invoke=tool:*_log"])).await;
    assert!(said.contains("can never match"), "{said}");
}

#[tokio::test]
async fn tags_are_changed_in_the_next_free_version_and_a_repeat_changes_nothing() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let first = ["tool", "tag", "echo", "--add", "results:record"];
    assert_eq!(run(&world, &first).await["contract_version"], "1.0.1");
    let second = ["tool", "tag", "echo", "--add", "team:crm", "--classification", "confidential"];
    assert_eq!(run(&world, &second).await["security_classification"], "CONFIDENTIAL");
    let repeated = run(&world, &first).await;
    assert_eq!(repeated["contract_version"], "1.0.2");
    assert_eq!(repeated["compliance_tags"], json!(["results:record", "team:crm"]));
    let removed = run(&world, &["tool", "tag", "echo", "--remove", "results:record"]).await;
    assert_eq!(removed["compliance_tags"], json!(["team:crm"]));
}

#[tokio::test]
async fn the_command_that_retires_the_earlier_version_runs_as_printed() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let mut aesp = world.host.command();
    aesp.env("AESP_API_KEY", world.host.administrator_key());
    aesp.args([
        "--output",
        "table",
        "--tenant",
        world.acme.name(),
        "tool",
        "tag",
        "echo",
        "--add",
        "team:crm",
    ]);
    let said = String::from_utf8(aesp.output().await.unwrap().stderr).unwrap();
    let next = said.lines().find(|line| line.contains("retire")).unwrap();
    mend(&world, &json!({ "error": { "next": next } }).to_string()).await;
    let earlier = run(&world, &["tool", "show", "echo", "--contract", "1.0.0"]).await;
    assert!(earlier["approval_status"].as_str().unwrap().ends_with("RETIRED"), "{earlier}");
}
