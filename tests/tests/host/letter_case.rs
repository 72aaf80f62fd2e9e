//! Enumerated values are read in any letter case, and stored in one.

use std::fs;

use aesp_sdk::v1;
use aesp_tests::{Rest, Worker, World, command::json_of};
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::support::{aesp_for, fails};

async fn run(world: &World, line: &str) -> Value {
    let arguments: Vec<&str> = line.split(' ').collect();
    json_of(aesp_for(world, &arguments)).await.unwrap()
}

#[tokio::test]
async fn settings_and_flags_take_any_letter_case() {
    let world = World::new().await.unwrap();
    assert_eq!(run(&world, "tenant config set policy.stages Not-Required").await["value"], "NOT_REQUIRED");
    assert_eq!(run(&world, "tenant config set privacy.mode enforce").await["value"], "ENFORCE");
    assert!(
        fails(aesp_for(&world, &["tenant", "config", "set", "privacy.mode", "on"])).await.contains("ENFORCE")
    );
    for line in [
        r#"tenant config set audit.capture {"echo":"digest"}"#,
        r#"tenant config set privacy.rules {"presets":["Gdpr"],"rules":[{"direction":"RESULTS","action":"REDACT"}]}"#,
        r#"tenant config set threat.playbooks [{"name":"p","min_severity":"HIGH","actions":[{"action":"End-Session"}]}]"#,
    ] {
        assert_eq!(run(&world, line).await["version"], 1, "{line}");
    }
    let role = run(&world, "role create inner --grant tool.invoke=classification:internal").await;
    assert_eq!(role["grants"][0]["resources"], json!(["classification:INTERNAL"]));
    let found = run(&world, "audit search --outcome Outcome_Success --action role.create").await;
    assert!(found.to_string().contains("role:inner"), "{found}");
}

#[tokio::test]
async fn grants_and_budgets_take_their_prefix_in_any_letter_case() {
    let world = World::new().await.unwrap();
    let role = run(&world, "role create upper --grant tool.invoke=TOOL:echo,Tag:Money").await;
    assert_eq!(role["grants"][0]["resources"], json!(["tool:echo", "tag:Money"]));
    let budget = run(&world, "cost budget set cap --amount 1 --for TOOL:echo").await;
    assert_eq!(budget, run(&world, "cost budget set cap --amount 1 --for tool:echo").await);

    let folder = tempfile::tempdir().unwrap();
    let roles = "[[role]]\nname = \"filed\"\ngrants = [{ actions = [\"tool.invoke\"], resources = [\"Tool:ec*\"] }]\n";
    fs::write(folder.path().join("roles.toml"), roles).unwrap();
    run(&world, &format!("apply -d {}", folder.path().display())).await;
    assert!(run(&world, "role list").await.to_string().contains("tool:ec*"));
}

#[tokio::test]
async fn documents_take_any_letter_case() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| {
        fs::write(folder.path().join(name), text).unwrap();
        folder.path().join(name).display().to_string()
    };
    let rules = "[[rules]]\nname = \"r\"\nseverity = \"HIGH\"\nkind = \"Threshold\"\nevents = { outcomes = [\"outcome_denied\"] }\n\
                 count = 5\nwindow = \"10m\"\n";
    run(&world, &format!("alert rules apply -f {}", write("rules.toml", rules))).await;
    assert!(run(&world, "alert rules show r").await.to_string().contains("\"high\""));

    write("risky.tests.toml", "[[test]]\nname = \"t\"\nrisk = \"high\"\nexpect = \"FORBID\"\n");
    let policy = write(
        "risky.cedar",
        r#"forbid(principal, action == AESP::Action::"tool.invoke", resource) when { resource.risk == "HIGH" };"#,
    );
    assert_eq!(run(&world, &format!("policy test {policy}")).await["failed_tests"], json!([]));
}

#[tokio::test]
async fn the_api_takes_any_letter_case() {
    let world = World::new().await.unwrap();
    let workflow = v1::ApprovalWorkflow {
        name: "risky".into(),
        artifact_types: vec!["CONTRACT".into()],
        when: Some(v1::ApprovalCondition { min_risk: "medium".into(), ..Default::default() }),
        stages: vec![v1::ApprovalStage::default()],
        ..Default::default()
    };
    let request =
        v1::CreateApprovalWorkflowRequest { tenant_id: world.acme.id().into(), workflow: Some(workflow) };
    let stored =
        world.administrator.governance().create_approval_workflow(request).await.unwrap().into_inner();
    assert_eq!(stored.artifact_types, ["contract"]);
    assert_eq!(stored.when.unwrap().min_risk, "MEDIUM");

    let admin = world.acme.account("admin", &["tenant-admin"]).await.unwrap();
    let rest = Rest::login(&world.host, &admin).await.unwrap();
    let listed = rest.get("/v1/contracts?status=active").await.unwrap();
    assert_eq!(listed.body["contracts"][0]["name"], "echo", "{listed:?}");
    assert_eq!(rest.get("/v1/alerts?status=ALL").await.unwrap().status, StatusCode::OK);
}

/// Returns what the caller gets of a result with a card's number, or nothing if it is refused.
async fn card_seen(world: &World) -> Option<Value> {
    let session = world.session().await.unwrap();
    let reply = session.call("echo", json!({ "text": "card" })).await.ok()?;
    Some(reply.into_content().ok()?["card"].clone())
}

async fn serve_card(world: &World) -> Worker {
    let runtime =
        world.runtime().unwrap().tool("echo", async |_, _| Ok(json!({ "card": "4111 1111 1111 1111" })));
    Worker::start(runtime).await.unwrap()
}

#[tokio::test]
async fn no_spelling_of_an_obligation_discloses_in_clear() {
    let world = World::new().await.unwrap();
    let _worker = serve_card(&world).await;
    run(&world, "privacy enable --preset pci").await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("disclose.cedar");
    let partial = Some("************1111");
    for (annotation, expected) in [
        ("", Some("4111 1111 1111 1111")),
        (r#"@obligation("MASK:partial")"#, partial),
        (r#"@Obligation("Mask: Partial")"#, partial),
        (r#"@obligations("mask:partial")"#, partial),
        (r#"@obligation("audit:cards") @mask("partial")"#, partial),
        (r#"@obligation("mask:partail")"#, None),
        (r#"@obligation("msak:partial")"#, None),
        (r#"@obligation("mask")"#, None),
    ] {
        let permit = r#"permit(principal, action == AESP::Action::"data.disclose", resource);"#;
        fs::write(&file, format!("{annotation} {permit}")).unwrap();
        let mut apply = aesp_for(&world, &["policy", "apply", "--activate", file.to_str().unwrap()]);
        let applied = apply.output().await.unwrap();
        assert!(applied.status.success(), "{applied:?}");
        assert_eq!(card_seen(&world).await, expected.map(Value::from), "{annotation}");
    }
}

#[tokio::test]
async fn privacy_rules_take_types_and_labels_in_any_letter_case() {
    let world = World::new().await.unwrap();
    let _worker = serve_card(&world).await;
    run(&world, "tenant config set privacy.mode enforce").await;
    let rules =
        |field: &str, name: &str| json!({ "rules": [{ field: [name], "action": "partial" }] }).to_string();
    for (field, name) in [("types", "credit_card"), ("labels", "PCI")] {
        run(&world, &format!("tenant config set privacy.rules {}", rules(field, name))).await;
        assert_eq!(card_seen(&world).await, Some(json!("************1111")), "{name}");
    }
    for (field, name, meant) in [("types", "email", "EMAIL_ADDRESS"), ("labels", "secrets", "secret")] {
        let said =
            fails(aesp_for(&world, &["tenant", "config", "set", "privacy.rules", &rules(field, name)])).await;
        assert!(said.split_once("did you mean").is_some_and(|(_, rest)| rest.contains(meant)), "{said}");
    }
}
