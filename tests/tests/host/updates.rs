//! A repeated command changes only the fields that it names, each field can be cleared, and `--shadow` lifts no enforcement.

use aesp_sdk::ErrorCode;
use aesp_tests::{Contract, Worker, World};
use serde_json::{Value, json};

use crate::{privacy::call, support::refused, terminal::Terminal};

/// 2099-01-01.
const FAR_MS: i64 = 4_070_908_800_000;
const PIN: &str = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
const NO_ECHO: &str = r#"forbid(principal, action == AESP::Action::"tool.invoke", resource);"#;

/// Returns the values at these JSON pointers.
fn at(shown: &Value, pointers: &[&str]) -> Value {
    pointers
        .iter()
        .map(|pointer| shown.pointer(pointer).unwrap_or_else(|| panic!("{pointer}: {shown}")).clone())
        .collect()
}

/// Runs the steps in turn. Each is the options after `command`, and what the command then shows at the pointers.
async fn check_steps(terminal: &Terminal<'_>, command: &str, pointers: &[&str], steps: &[(&str, Value)]) {
    for (options, expected) in steps {
        let line = format!("{command} {options}");
        assert_eq!(at(&terminal.run(&line).await, pointers), *expected, "{line}");
    }
}

#[tokio::test]
async fn costs_quotas_and_retention_keep_what_is_omitted() {
    let world = World::new().await.unwrap();
    let terminal = Terminal::of(&world);
    terminal.run("account create ann").await;
    let steps = [
        ("--cost-center sales", json!(["sales", ""])),
        ("--project chat", json!(["sales", "chat"])),
        ("--cost-center ''", json!(["", "chat"])),
        ("", json!(["", ""])),
    ];
    check_steps(&terminal, "cost assign ann", &["/cost_center", "/project"], &steps).await;

    let steps = [
        ("--amount 5 --alert 80 --end 2099-01-01", json!([[80], FAR_MS, true])),
        ("--amount 9", json!([[80], FAR_MS, true])),
        ("--end 0 --alert", json!([[], 0, true])),
    ];
    let terms = [
        "/budgets/0/budget/alert_thresholds",
        "/budgets/0/budget/end_date",
        "/budgets/0/budget/auto_shutdown",
    ];
    check_steps(&terminal, "cost budget set all", &terms, &steps).await;

    let steps = [
        ("--sessions 50 --runtimes 3", json!([50, 3])),
        ("--runtimes 4", json!([50, 4])),
        ("--sessions 0", json!([100_000, 4])),
    ];
    let quota = format!("tenant quota {}", terminal.tenant);
    check_steps(&terminal, &quota, &["/quotas/sessions", "/quotas/runtimes"], &steps).await;

    let steps = [
        ("--standard-days 400 --rule name=a,days=900", json!([400, 900])),
        ("--standard-days 500", json!([500, 900])),
        ("--rule name=a,days=800", json!([500, 800])),
    ];
    check_steps(&terminal, "audit retention set", &["/standard_days", "/rules/0/retain_days"], &steps).await;
    let reset = terminal.run("audit retention set --replace").await;
    assert_eq!(at(&reset, &["/standard_days_set", "/rules"]), json!([false, []]));
}

#[tokio::test]
async fn roles_and_accounts_keep_what_is_omitted() {
    let world = World::new().await.unwrap();
    let terminal = Terminal::of(&world);
    for line in ["account create ann", "role create pays", "role create approves", "role create audits"] {
        terminal.run(line).await;
    }
    let condition = "context has sourceIp";
    let steps = [
        ("--expires-at 2099-01-01 --when 'context has sourceIp'", json!([FAR_MS, condition])),
        ("", json!([FAR_MS, condition])),
        ("--expires-at 0", json!([0, condition])),
        ("--when ''", json!([0, ""])),
    ];
    check_steps(
        &terminal,
        "role assign pays --group okta:finance",
        &["/expires_at_ms", "/condition"],
        &steps,
    )
    .await;
    for (options, expected) in steps {
        terminal.run(&format!("role assign pays --to ann {options}")).await;
        let account = terminal.run("account show ann").await;
        assert_eq!(
            at(&account, &["/assignments/0/expires_at_ms", "/assignments/0/condition"]),
            expected,
            "{options}"
        );
    }

    let steps = [
        ("--description why", json!(["why"])),
        ("audits", json!(["why"])),
        ("--description ''", json!([""])),
    ];
    check_steps(&terminal, "role separate four-eyes pays approves", &["/description"], &steps).await;

    let end = terminal.run("account exempt ann --reason yearly --for 400d").await["exempt_until_ms"].take();
    assert!(end.as_i64().unwrap() > 0);
    assert_eq!(terminal.run("account exempt ann --reason rarely").await["exempt_until_ms"], end);
    terminal.run("account exempt ann --end").await;
    assert_eq!(terminal.run("account exempt ann --reason always").await["exempt_until_ms"], 0);
}

#[tokio::test]
async fn runtimes_providers_and_deprecations_keep_what_is_omitted() {
    let world = World::new().await.unwrap();
    let terminal = Terminal::of(&world);
    let narrow = format!("--contract echo --zone dmz --key-pin {PIN}");
    let steps = [
        (narrow.as_str(), json!([["echo"], ["dmz"], [PIN]])),
        ("--zone core", json!([["echo"], ["core"], [PIN]])),
        ("--replace", json!([["*"], [], []])),
    ];
    let register = format!("runtime register tools --identity tools.example --serves {}", terminal.tenant);
    check_steps(&terminal, &register, &["/contracts", "/security_zones", "/key_pins"], &steps).await;

    let required = json!([{ "claim": "hd", "any_of": ["acme.example"] }]);
    let steps = [
        ("--require hd=acme.example --audience aesp", json!([required, ["aesp"]])),
        ("--audience other", json!([required, ["other"]])),
        ("--replace", json!([[], []])),
    ];
    let add = "identity provider add okta --issuer https://127.0.0.1:1 --client-id aesp";
    check_steps(&terminal, add, &["/required", "/audiences"], &steps).await;

    for version in ["1.0.0", "1.1.0"] {
        let mut contract = Contract::new("pay");
        contract.0.version = version.into();
        world.acme.offer(contract).await.unwrap();
    }
    let steps = [
        ("--successor 1.1.0 --retire-at 2099-01-01", json!(["1.1.0", FAR_MS])),
        ("", json!(["1.1.0", FAR_MS])),
        ("--successor '' --retire-at 0", json!(["", 0])),
    ];
    check_steps(&terminal, "tool deprecate pay 1.0.0 --reason old", &["/successor", "/retire_at_ms"], &steps)
        .await;
}

#[tokio::test]
async fn privacy_rules_and_consent_keep_what_is_omitted() {
    let world = World::new().await.unwrap();
    let terminal = Terminal::of(&world);
    terminal.write("rules.toml", "[[rules]]\naction = 'redact'");
    let own = json!([{ "action": "redact" }]);
    let steps = [
        ("--file rules.toml --shadow", json!(["SHADOW", { "rules": own }])),
        ("--placeholder-tool echo", json!(["SHADOW", { "rules": own, "placeholder_tools": ["echo"] }])),
        (
            "--preset gdpr",
            json!(["ENFORCE", { "rules": own, "placeholder_tools": ["echo"], "presets": ["gdpr"] }]),
        ),
        ("--replace --preset gdpr", json!(["ENFORCE", { "presets": ["gdpr"] }])),
        ("--preset pci", json!(["ENFORCE", { "presets": ["gdpr", "pci"] }])),
    ];
    check_steps(&terminal, "privacy enable", &["/mode", "/rules"], &steps).await;
    let warning = terminal.notes("privacy enable --file rules.toml --preset pci").await;
    assert!(warning.contains(r#"drops "gdpr" from presets;"#), "{warning}");
    assert_eq!(terminal.run("privacy status").await["rules"], json!({ "rules": own, "presets": ["pci"] }));

    let steps = [
        ("--source form --expires 2099-01-01", json!(["form", FAR_MS])),
        ("--source call", json!(["call", FAR_MS])),
        ("--expires 0", json!(["call", 0])),
    ];
    let give = "privacy consent give --subject C-17 --purpose Marketing";
    check_steps(&terminal, give, &["/consents/0/source", "/consents/0/expires_at_ms"], &steps).await;
}

#[tokio::test]
async fn the_shadow_of_masking_lifts_neither_consent_nor_masking() {
    let world = World::new().await.unwrap();
    let terminal = Terminal::of(&world);
    let mut contract =
        Contract::new("mail").takes(&aesp_tests::object(&json!({ "to": { "type": "string" } })));
    contract.0.tags = vec!["data-purpose:marketing".into(), "data-subject:/to".into()];
    world.acme.offer(contract).await.unwrap();
    let _worker =
        Worker::start(world.runtime().unwrap().tool("mail", async |_, args| Ok(args))).await.unwrap();
    let session = world.session().await.unwrap();
    let mail = async || call(&session, "mail", json!({ "to": "C-17" })).await;

    terminal.run("privacy enable --preset gdpr --shadow").await;
    refused(mail().await, &[ErrorCode::ComplianceViolation]);
    terminal.run("privacy consent give --subject C-17 --purpose marketing").await;
    mail().await.unwrap();
    terminal.run("privacy consent withdraw --subject C-17 --purpose marketing").await;
    refused(mail().await, &[ErrorCode::ComplianceViolation]);

    let masking = terminal.run("privacy enable").await;
    let refusal = terminal.fails("privacy enable --preset pci --shadow").await;
    assert!(refusal.contains("aesp privacy disable"), "{refusal}");
    assert_eq!(terminal.run("privacy status").await, masking);
    terminal.run("privacy disable").await;
    assert_eq!(terminal.run("privacy enable --shadow").await["mode"], "SHADOW");
}

#[tokio::test]
async fn a_canary_keeps_what_is_omitted_and_no_shadow_ends_it() {
    let world = World::new().await.unwrap();
    let terminal = Terminal::of(&world);
    let _worker =
        Worker::start(world.runtime().unwrap().tool("echo", async |_, args| Ok(args))).await.unwrap();
    let session = world.session().await.unwrap();
    let ann = world.acme.account("ann", &[]).await.unwrap().principal.principal_id;
    terminal.write("quiet.cedar", NO_ECHO);
    terminal.run("policy apply quiet.cedar").await;
    for nobody in ["--canary 0", "--canary 0 --shadow", "--canary 0 --for ''", "--for ''"] {
        let refusal = terminal.fails(&format!("policy activate quiet {nobody}")).await;
        assert!(refusal.contains("--for PRINCIPAL"), "{nobody}: {refusal}");
    }
    call(&session, "echo", json!({ "text": "hello" })).await.unwrap();
    let steps = [
        ("--shadow", json!([100, []])),
        ("--for ann", json!([0, [ann]])),
        ("--canary 20", json!([20, [ann]])),
        ("--canary 0", json!([0, [ann]])),
        ("--canary 10", json!([10, [ann]])),
        ("--for ''", json!([10, []])),
        ("--canary 100", json!([100, []])),
    ];
    check_steps(&terminal, "policy activate quiet", &["/canary/percent", "/canary/principal_ids"], &steps)
        .await;

    let refusal = terminal.fails("policy activate quiet --shadow").await;
    assert!(refusal.contains("aesp policy rollback quiet"), "{refusal}");
    refused(call(&session, "echo", json!({ "text": "hello" })).await, &[ErrorCode::PolicyViolation]);
    terminal.write("quiet.cedar", &format!("@reason(\"quiet\") {NO_ECHO}"));
    terminal.run("policy apply quiet.cedar").await;
    let warning = terminal.notes("policy activate quiet --for ann").await;
    assert!(warning.contains("ends the enforced canary of version 1.0.0"), "{warning}");
    terminal.run("policy rollback quiet").await;
    terminal.run("policy activate quiet --shadow").await;
    call(&session, "echo", json!({ "text": "hello" })).await.unwrap();
}

#[tokio::test]
async fn zero_or_an_empty_value_does_not_stand_for_everything() {
    let world = World::new().await.unwrap();
    let terminal = Terminal::of(&world);
    for (line, expected) in [
        ("tool activate pay 1.1.0 --share 0", "omit --share"),
        ("tool activate pay 1.1.0 --digest ''", "a value is required"),
        ("access request --role agent --justification audit --for 0s", "omit --for"),
        ("access request --role agent --justification audit --for 500ms", "omit --for"),
        ("cluster join-token --node ''", "a value is required"),
        ("pki renew --node ''", "a value is required"),
        ("privacy consent withdraw --subject ann --purpose ''", "a value is required"),
    ] {
        let refusal = terminal.fails(line).await;
        assert!(refusal.contains(expected), "{line}: {refusal}");
    }
}

#[tokio::test]
async fn a_caller_who_may_not_read_the_object_is_warned() {
    let world = World::new().await.unwrap();
    let terminal = Terminal::of(&world);
    terminal.run("role create writer --grant cost.configure,retention.write=*").await;
    let writer = world.acme.account("writer", &["writer"]).await.unwrap();
    let own = Terminal { key: &writer.api_key, ..terminal };
    for line in ["cost assign writer --project chat", "audit retention set --standard-days 400"] {
        let notes = own.notes(line).await;
        assert!(notes.contains("what you omit is not kept"), "{line}: {notes}");
    }
}
