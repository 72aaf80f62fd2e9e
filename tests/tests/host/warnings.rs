//! A setting that can have no effect says so.

use std::{fs, path::Path};

use aesp_tests::{Contract, Rest, World, command::json_of};
use serde_json::json;

use crate::support::aesp_for;

const FORBID: &str = r#"forbid(principal, action == AESP::Action::"tool.invoke", resource)"#;

/// Runs a command that must succeed, and returns its standard error. No argument has a space.
async fn warnings(world: &World, line: &str) -> String {
    let arguments: Vec<&str> = line.split(' ').collect();
    let output = aesp_for(world, &arguments).output().await.unwrap();
    let said = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{line}: {said}");
    said
}

/// Asserts that a command gives one warning, which has `expected`; or none, if that is empty.
async fn expect(world: &World, line: &str, expected: &str) {
    let said = warnings(world, line).await;
    assert_eq!(said.lines().count(), usize::from(!expected.is_empty()), "{line}: {said}");
    assert!(said.contains(expected), "{line}: {said}");
}

fn write(folder: &Path, name: &str, text: &str) -> String {
    let path = folder.join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(&path, text).unwrap();
    path.display().to_string()
}

fn contract(name: &str) -> String {
    let contract = json!({
        "name": name, "version": "1.0.0", "description": "Pays", "parameters": {"type": "object"}, "return_type": true,
        "timeout_ms": 1000, "effects": "non_idempotent", "risk": "high", "classification": "internal", "tags": ["money"],
    });
    contract.to_string()
}

#[tokio::test]
async fn a_budget_warns_of_unknown_and_unpriced_tools_and_of_new_sessions() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let set = |terms: &str| format!("cost budget set cap --amount 2 {terms}");
    expect(&world, &set("--for tool:Echo"), r#"the tool "Echo", but there is none; did you mean "echo"?"#)
        .await;
    expect(&world, &set("--for tool:echo"), r#"without a price: "echo""#).await;

    let card = write(folder.path(), "card.csv", "tool,unit,price\necho,call,1\n");
    expect(&world, &format!("cost card add {card}"), "").await;
    expect(&world, &set("--for tool:echo"), "").await;
    expect(&world, &set("--for tenant"), "").await;
    expect(&world, &set("--for session"), "a new session starts from nothing").await;
    expect(&world, &set("--for tenant --mode approval --workflow spend"), r#"the workflow "spend""#).await;
    world.acme.offer(Contract::new("free")).await.unwrap();
    expect(&world, &set("--for tenant --mode hard"), r#"without a price: "free";"#).await;
}

#[tokio::test]
async fn rates_that_charge_nothing_are_no_price() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let mut reporting = Contract::new("llm");
    reporting.0.tags = vec!["max-units:token=1000".into()];
    let mut bridged = Contract::new("files_read");
    bridged.0.tags = vec!["max-units:token=1000".into(), format!("mcp-tool:{}", "a".repeat(32))];
    for contract in [reporting, bridged] {
        world.acme.offer(contract).await.unwrap();
    }
    let rates = "tool,unit,price\nfiles_*,token,1\nec*,token,1\nllm,token,1\necko,call,1\n";
    let card = write(folder.path(), "card.csv", rates);
    let said = warnings(&world, &format!("cost card add {card}")).await;
    assert_eq!(said.lines().count(), 3, "{said}");
    for expected in [
        r#"the tool "ecko", but there is none; did you mean "echo"?"#,
        r#""files_*" by token charges no call; the MCP bridge reports no units"#,
        r#""ec*" by token charges no call; give the contracts a tag"#,
    ] {
        assert!(said.contains(expected), "{said}");
    }
    for (tool, expected) in [("files_read", "without a price"), ("echo", "without a price"), ("llm", "")] {
        expect(&world, &format!("cost budget set {tool} --amount 2 --for tool:{tool}"), expected).await;
    }
}

#[tokio::test]
async fn owners_and_groups_warn_of_unknown_roles_and_providers() {
    let world = World::new().await.unwrap();
    for (line, expected) in [
        ("access set-owners --tool echo --owner role:agnet", r#"did you mean "agent"?"#),
        ("access set-owners --tool echo --owner group:okt:eng", r#"directory "okt", but there is none"#),
        ("access set-owners --tool echo --owner role:agent", ""),
        ("role assign agent --group scin:eng", r#"did you mean "scim"?"#),
        ("role assign agent --group scim:eng", ""),
    ] {
        expect(&world, line, expected).await;
    }
}

#[tokio::test]
async fn a_policy_warns_of_principals_data_and_annotations_that_do_nothing() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let id = &world.agent.principal.principal_id;
    let disclose = r#"permit(principal, action == AESP::Action::"data.disclose", resource)"#;
    let invoke = FORBID.replace("forbid", "permit");
    let when = |condition: &str| format!("{FORBID} when {{ {condition} }}");
    let of_data = |name: &str, value: &str| {
        format!("{disclose} when {{ resource has {name} && resource.{name} == {value:?} }}")
    };
    let cases = [
        (when(r#"principal == AESP::Principal::"assistant""#), id.as_str()),
        (when(&format!("principal == AESP::Principal::{id:?}")), ""),
        (when(r#"principal in AESP::Group::"okt:eng""#), r#"directory "okt""#),
        (when(r#"principal.kind == "user""#), r#"did you mean "USER"?"#),
        (when(r#"context.labels.contains("PII")"#), r#"did you mean "pii"?"#),
        (when(r#"context.threatFlags.contains("Exfiltration")"#), r#"did you mean "exfiltration"?"#),
        (when(r#"context.threatFlags.contains("indicator") && context.labels.contains("pii")"#), ""),
        (of_data("dataType", "EMAIL"), r#"did you mean "EMAIL_ADDRESS"?"#),
        (of_data("dataType", "EMAIL_ADDRESS"), ""),
        (of_data("direction", "result"), r#"did you mean "results"?"#),
        (format!(r#"@obligation("mask:partail") {disclose}"#), r#"did you mean "mask:partial"?"#),
        (format!(r#"@obligation("log it") {disclose}"#), "names no action"),
        (format!(r#"@obligations("mask:partial") {disclose}"#), "is read as @obligation"),
        (format!(r#"@Obligation("MASK:Partial") @mitigation("none") {disclose}"#), ""),
        (format!(r#"@obligation("mask:partial") {invoke}"#), "masks nothing here"),
        (format!(r#"@obligation("log it") {invoke}"#), ""),
        (format!(r#"@obligation("mask:partial") {FORBID}"#), "does nothing on a forbid"),
        (format!(r#"@approval("payments") {invoke}"#), "does nothing on a permit"),
        (format!(r#"@Approval("payments") {FORBID}"#), "did you mean @approval?"),
        (format!(r#"@stepup("again") {FORBID}"#), "did you mean @step_up?"),
    ];
    for (number, (rule, expected)) in cases.into_iter().enumerate() {
        let file = write(folder.path(), &format!("p{number}.cedar"), &format!("{rule};"));
        expect(&world, &format!("policy apply --activate {file}"), expected).await;
    }
}

#[tokio::test]
async fn a_role_warns_of_unknown_tools_and_tags_but_not_of_drafts() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let draft = write(folder.path(), "pay.json", &contract("pay"));
    json_of(aesp_for(&world, &["tool", "create", "-f", &draft])).await.unwrap();
    let cases = [
        ("tool:ehco", r#"did you mean "echo"?"#),
        ("tool:Echo@1.*", r#"did you mean "echo"?"#),
        ("tool:Ech*", r#"did you mean "ech*"?"#),
        ("tag:nothing", r#"the tag "nothing", but there is none"#),
        ("tool:echo,tool:ec*,tool:*,tool:pay,tool:pa*,tag:money", ""),
    ];
    for (number, (resources, expected)) in cases.into_iter().enumerate() {
        expect(&world, &format!("role create r{number} --grant tool.invoke={resources}"), expected).await;
    }
    expect(
        &world,
        "role create v9 --grant tool.invoke=tool:echo@9.*",
        r#"version "echo@9.*", but there is none"#,
    )
    .await;
    expect(&world, "role create v1 --grant tool.invoke=tool:echo@1.*,tool:echo@1.0.0,tool:pay@1.*", "").await;
    expect(&world, "role update r4 --grant tool.invoke=tool:ecko", r#"the role "r4" names the tool "ecko""#)
        .await;

    let admin = world.acme.account("admin", &["tenant-admin"]).await.unwrap();
    let rest = Rest::login(&world.host, &admin).await.unwrap();
    let role =
        json!({ "name": "by-rest", "grants": [{ "actions": ["tool.invoke"], "resources": ["tool:Echo"] }] });
    let created = rest.post("/v1/roles", json!({ "role": role })).await.unwrap();
    assert!(created.header("aesp-warning").ends_with(r#"did you mean "echo"?"#), "{created:?}");
}

#[tokio::test]
async fn a_policy_warns_of_unknown_names_and_values_and_of_new_sessions() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let cases = [
        (r#"resource == AESP::Tool::"Echo""#, r#"did you mean "echo"?"#),
        (r#"resource.name == "ecko""#, r#"did you mean "echo"?"#),
        (r#"["echo", "ecko"].contains(resource.name)"#, r#"the tool "ecko""#),
        (r#"resource.name like "ekh*""#, r#"did you mean "ech*"?"#),
        (r#"resource.tags.contains("nothing")"#, r#"the tag "nothing""#),
        (r#"principal in AESP::Role::"agnet""#, r#"did you mean "agent"?"#),
        (r#"resource.risk == "high""#, r#"did you mean "HIGH"?"#),
        (r#"context.history.tools.contains("echo")"#, "a new session starts from nothing"),
        (r#"context.history.labels.contains("pii")"#, "a new session starts from nothing"),
        (r#"principal in AESP::Role::"agent" && resource.name == "echo" && resource.risk == "HIGH""#, ""),
    ];
    for (number, (condition, expected)) in cases.into_iter().enumerate() {
        let file =
            write(folder.path(), &format!("p{number}.cedar"), &format!("{FORBID} when {{ {condition} }};"));
        expect(&world, &format!("policy apply --activate {file}"), expected).await;
    }
    let file = write(folder.path(), "held.cedar", &format!("@approval(\"nobody\") {FORBID};"));
    let validated = json_of(aesp_for(&world, &["policy", "validate", "-f", &file])).await.unwrap();
    assert!(validated["warnings"][0].as_str().unwrap().contains(r#"the workflow "nobody""#), "{validated}");
}

#[tokio::test]
async fn settings_and_workflows_warn_of_unknown_names() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let rules = "[[rules]]\nname = \"refusals\"\nseverity = \"high\"\nevents = { outcomes = [\"denied\"] }\ncount = 5\nwindow = \"10m\"\ngroup_by = [\"principal\"]\n";
    let rules = write(folder.path(), "rules.toml", rules);
    json_of(aesp_for(&world, &["alert", "rules", "apply", "-f", &rules])).await.unwrap();
    let playbook = |rule: &str, step| json!([{ "name": "stop", "rules": [rule], "actions": [step] }]);
    let privacy = |tool: &str| json!({ "rules": [{ "tools": [tool], "action": "redact" }] });
    for (key, value, expected) in [
        (
            "threat.playbooks",
            playbook("refusal", json!({ "action": "suspend" })),
            r#"did you mean "refusals"?"#,
        ),
        (
            "threat.playbooks",
            playbook("refusals", json!({ "action": "webhook", "receiver": "soc" })),
            r#"the receiver "soc""#,
        ),
        ("threat.playbooks", playbook("refusals", json!({ "action": "suspend" })), ""),
        ("threat.playbooks", playbook("refusals", json!({ "action": "quarantine_tool" })), "groups by tool"),
        ("privacy.rules", privacy("Echo"), r#"did you mean "echo"?"#),
        ("privacy.rules", privacy("ec*"), ""),
        ("audit.capture", json!({ "*": "DIGEST", "ecko": "CONTENT" }), r#"did you mean "echo"?"#),
    ] {
        expect(&world, &format!("tenant config set {key} {value}"), expected).await;
    }
    let holds = format!(r#"@approval("call-ecko") {FORBID}; @approval("call-echo") {FORBID};"#);
    warnings(&world, &format!("policy apply --activate {}", write(folder.path(), "holds.cedar", &holds)))
        .await;
    for (sort, name, approver, expected) in [
        ("call", "ecko", "tenant-admin", r#"did you mean "echo"?"#),
        ("role", "agnet", "tenant-admin", r#"did you mean "agent"?"#),
        ("call", "echo", "tenant_admin", r#"did you mean "tenant-admin"?"#),
        ("access", "agent", "tenant-admin", ""),
    ] {
        let workflow = json!({
            "name": format!("{sort}-{name}"), "artifact_types": [sort], "when": { "names": [name] },
            "stages": [{ "approvers": [format!("role:{approver}")] }],
        });
        let file = write(folder.path(), "workflow.json", &workflow.to_string());
        expect(&world, &format!("approval workflow apply -f {file}"), expected).await;
    }
}

#[tokio::test]
async fn apply_warns_only_of_names_that_its_files_do_not_define() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    write(folder.path(), "contracts/pay.json", &contract("pay"));
    write(
        folder.path(),
        "policies/no-pay.cedar",
        &format!(r#"{FORBID} when {{ resource.name == "pay" && principal in AESP::Role::"payer" }};"#),
    );
    let by_label = format!(r#"{FORBID} when {{ context.labels.contains("staff") }};"#);
    write(folder.path(), "policies/no-staff.cedar", &by_label);
    let types =
        "[[privacy.rules.types]]\nname = \"STAFF_ID\"\npatterns = ['EMP-[0-9]{6}']\nlabels = [\"staff\"]\n";
    write(folder.path(), "settings.toml", types);
    let role = "[[role]]\nname = \"payer\"\ngrants = [{ actions = [\"tool.invoke\"], resources = [\"tool:pa*\", \"tag:money\", \"tool:ecko\"] }]\n";
    write(folder.path(), "roles.toml", role);
    expect(
        &world,
        &format!("apply -d {}", folder.path().display()),
        r#"the role "payer" names the tool "ecko""#,
    )
    .await;
}

fn call_workflow(name: &str) -> String {
    json!({ "name": name, "artifact_types": ["call"], "stages": [{ "approvers": ["role:tenant-admin"] }] })
        .to_string()
}

#[tokio::test]
async fn a_workflow_for_calls_warns_unless_something_names_it() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let policy = write(folder.path(), "held.cedar", &format!(r#"@approval("payments") {FORBID};"#));
    warnings(&world, &format!("policy apply --activate {policy}")).await;
    warnings(&world, "cost budget set cap --amount 2 --mode approval --workflow spend").await;
    for (name, expected) in
        [("writes", r#"@approval("writes")"#), ("payments", ""), ("spend", ""), ("threat", "")]
    {
        let file = write(folder.path(), "workflow.json", &call_workflow(name));
        expect(&world, &format!("approval workflow apply -f {file}"), expected).await;
    }
}

#[tokio::test]
async fn apply_does_not_warn_of_a_workflow_that_its_policy_names() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    write(folder.path(), "policies/held.cedar", &format!(r#"@approval("payments") {FORBID};"#));
    write(folder.path(), "workflows/payments.json", &call_workflow("payments"));
    expect(&world, &format!("apply -d {}", folder.path().display()), "").await;
}

#[tokio::test]
async fn usage_from_outside_says_who_is_charged_and_its_names_are_known() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let head = "key,resource,quantity,unit,cost,cost_center";
    let usage = write(folder.path(), "usage.csv", &format!("{head}\na,gpu,1,hour,3,labs\n"));
    let mut record = world.host.command();
    record.env("AESP_API_KEY", world.host.administrator_key());
    record.args(["--output", "table", "--tenant", world.acme.name(), "cost", "record", &usage]);
    let output = record.output().await.unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("charged to your account"), "{output:?}");
    expect(&world, "cost budget set gpu --amount 50 --for tool:gpu", "").await;
    let card = write(folder.path(), "card.csv", "tool,unit,price\ngpu,hour,2\n*,call,1\n");
    expect(&world, &format!("cost card add {card}"), "").await;
    expect(&world, "cost budget set labs --amount 50 --for cost-center:labs", "").await;

    let report = ["cost", "report", "--by", "principal", "--principal", "admin", "--csv"];
    let output = aesp_for(&world, &report).output().await.unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("platform/admin"), "{output:?}");

    warnings(&world, "cost budget set each --amount 5 --for principal").await;
    let dear = write(folder.path(), "dear.csv", &format!("{head}\nb,gpu,1,hour,9,labs\n"));
    let output = aesp_for(&world, &["cost", "record", &dear]).output().await.unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(said.contains("charged to you because") && said.contains("give it a principal"), "{said}");
}

#[tokio::test]
async fn a_budget_warns_of_a_cost_center_or_project_that_no_account_has() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let card = write(folder.path(), "card.csv", "tool,unit,price\n*,call,1\n");
    warnings(&world, &format!("cost card add {card}")).await;
    warnings(
        &world,
        &format!("cost assign {} --cost-center support --project chat", world.agent.principal.principal_id),
    )
    .await;
    for (scope, expected) in [
        ("cost-center:Support", r#"did you mean "support"?"#),
        ("cost-center:suport", r#"did you mean "support"?"#),
        ("cost-center:legal", "aesp cost assign"),
        ("cost-center:support", ""),
        ("cost-center", ""),
        ("project:Chat", r#"did you mean "chat"?"#),
        ("project:support", "aesp cost assign ACCOUNT --project"),
        ("project:chat", ""),
    ] {
        expect(&world, &format!("cost budget set cap --amount 2 --for {scope}"), expected).await;
    }
}

#[tokio::test]
async fn privacy_rules_warn_of_a_missing_model_and_of_masked_writes() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let pay = write(folder.path(), "pay/contracts/pay.json", &contract("pay"));
    warnings(&world, &format!("apply -d {}", pay.trim_end_matches("/contracts/pay.json"))).await;
    let remedy = r#"limit it to results ("In" in the console, direction = "results" in a file)"#;
    for (rules, expected) in [
        (json!({ "name_tools": ["ec*"] }), "will be refused: ec*;"),
        (json!({ "rules": [{ "labels": ["secret"], "action": "redact" }] }), remedy),
        (json!({ "rule": [{ "action": "record" }, { "action": "HASH" }] }), "privacy rule 2 "),
        (json!({ "rules": [{ "tools": ["pa*"], "action": "partial" }] }), remedy),
        (json!({ "rules": [{ "tools": ["echo"], "action": "redact" }] }), ""),
        (json!({ "rules": [{ "direction": "arguments", "action": "redact" }] }), ""),
        (json!({ "rules": [{ "direction": "results", "action": "redact" }] }), ""),
        (json!({ "rules": [{ "action": "tokenize" }, { "action": "refuse" }] }), ""),
    ] {
        expect(&world, &format!("tenant config set privacy.rules {rules}"), expected).await;
    }
}

#[tokio::test]
async fn a_preset_in_another_spelling_is_not_dropped() {
    let world = World::new().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    warnings(&world, "privacy enable --preset gdpr,pci").await;
    for (presets, expected) in
        [(r#"["GDPR", "PCI-DSS"]"#, ""), (r#"["pci"]"#, r#"drops "GDPR" from presets;"#)]
    {
        let file = write(folder.path(), "rules.toml", &format!("presets = {presets}"));
        expect(&world, &format!("privacy enable -f {file}"), expected).await;
    }
}
