//! `aesp export` and `aesp apply`.

mod servers;
mod settings;

use std::{collections::BTreeMap, fs, path::Path};

use aesp_tests::{Host, Trio, World, command::json_of};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::support::{aesp, aesp_for, fails};

const CONTRACT: &str = r#"{"name": "pay", "version": "1.0.0", "description": "Pays", "return_type": true, "timeout_ms": 1000,
    "parameters": {"type": "object", "properties": {"sum": {"type": "number", "maximum": 1.50}}},
    "effects": "non_idempotent", "risk": "high", "tags": ["b", "a"], "cost_micros": 0, "classification": "internal"}"#;

const ROLES: &str = r#"
[[role]]
name = "clerk"
inherits = ["payer"]

[[role]]
name = "payer"
description = "Pays invoices"
grants = [{ actions = ["tool.invoke"], resources = ["tool:pay"] }]
"#;

const ASSIGNMENTS: &str = r#"
[[assignment]]
role = "clerk"
account = "ann"
expires_at = 2099-01-01
when = "context has authentication"

[[assignment]]
role = "payer"
group = "okta:finance"
"#;

const WORKFLOW: &str = r#"name = "roles"
artifact_types = ["role"]
when = { names = ["treasurer"] }

[[stages]]
approvers = ["principal:bob"]
"#;

const RULES: &str = r#"[[rules]]
name = "payments-refused"
severity = "high"
events = { outcomes = ["DENIED"], tools = ["pay"] }
count = 5
window = "10m"
"#;

fn write(folder: &Path, name: &str, text: &str) {
    let path = folder.join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

fn write_all(folder: &Path, saved: impl Fn(&str) -> String) {
    for (name, text) in [
        ("quotas.toml", "sessions = 50\n"),
        ("roles.toml", ROLES),
        ("assignments.toml", ASSIGNMENTS),
        ("contracts/pay.json", CONTRACT),
        (
            "policies/deep.cedar",
            "forbid (principal, action == AESP::Action::\"tool.invoke\", resource)\nwhen { context.depth > 2 };\n",
        ),
        ("workflows/roles.toml", WORKFLOW),
        ("alert-rules.toml", RULES),
    ] {
        write(folder, name, &saved(text));
    }
}

fn contents(folder: &Path) -> BTreeMap<String, String> {
    let mut all = BTreeMap::new();
    for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let name = entry.file_name().into_string().unwrap();
        if entry.path().is_dir() {
            all.extend(
                contents(&entry.path()).into_iter().map(|(inner, text)| (format!("{name}/{inner}"), text)),
            );
        } else {
            all.insert(name, fs::read_to_string(entry.path()).unwrap());
        }
    }
    all
}

fn changes(report: &Value) -> Vec<String> {
    let line = |change: &Value| {
        let words = ["action", "kind", "name"].map(|field| change[field].as_str().unwrap());
        words.join(" ").trim_end().to_owned()
    };
    report["changes"].as_array().unwrap().iter().map(line).collect()
}

fn run(host: &Host, key: &str, line: &str) -> Command {
    let mut command = host.command();
    command.env("AESP_API_KEY", key).args(["--output", "json"]).args(line.split(' '));
    command
}

#[tokio::test]
async fn files_make_a_tenant_and_its_export_makes_an_equal_one_after_a_node_died() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    let key = trio.nodes[0].administrator_key().to_owned();
    let folder = tempfile::tempdir().unwrap();
    let [written, first, second] = ["written", "first", "second"].map(|name| folder.path().join(name));
    for tenant in ["one", "two"] {
        json_of(run(&trio.nodes[0], &key, &format!("tenant create {tenant}"))).await.unwrap();
        for account in ["ann", "bob"] {
            json_of(run(&trio.nodes[0], &key, &format!("-t {tenant} account create {account}")))
                .await
                .unwrap();
        }
    }
    let on = async |host: &Host, line: &str, folder: &Path| {
        json_of(run(host, &key, &format!("{line} -d {}", folder.display()))).await.unwrap()
    };
    write_all(&written, str::to_owned);
    let planned = on(&trio.nodes[0], "-t one apply --dry-run", &written).await;
    assert!(
        planned["changes"][0]["difference"]
            .as_str()
            .unwrap()
            .contains("-sessions = 100000\n+sessions = 50\n")
    );
    let applied = on(&trio.nodes[0], "-t one apply", &written).await;
    assert_eq!(changes(&planned), changes(&applied));
    assert_eq!(
        changes(&applied),
        [
            "update quotas",
            "update alert rules",
            "create policy deep",
            "create role payer",
            "create role clerk",
            "create contract pay@1.0.0",
            "create assignment clerk to account ann",
            "create assignment payer to group okta:finance",
            "create workflow roles",
        ]
    );

    write_all(&written, |text| format!("\u{feff}{}\r\n", text.replace('\n', "\r\n")));
    let nothing = json!({"changes": [], "unlisted": []});
    assert_eq!(on(&trio.nodes[1], "-t one apply --prune", &written).await, nothing);
    on(&trio.nodes[2], "-t one export", &first).await;

    trio.nodes[2].process().kill().await.unwrap();
    assert_eq!(changes(&on(&trio.nodes[1], "-t two apply", &first).await).len(), 9);
    assert_eq!(on(&trio.nodes[0], "-t two apply --prune", &first).await, nothing);
    on(&trio.nodes[0], "-t two export", &second).await;
    let exported = contents(&first);
    assert_eq!(exported, contents(&second));
    assert!(
        exported["assignments.toml"]
            .contains("expires_at = \"2099-01-01T00:00:00Z\"\nwhen = \"context has authentication\"")
    );
    assert!(exported["workflows/roles.toml"].contains("principal:bob"), "{exported:?}");

    for name in ["roles.toml", "assignments.toml"] {
        write(&first, name, "");
    }
    for name in ["contracts/pay@1.0.0.json", "workflows/roles.toml"] {
        fs::remove_file(first.join(name)).unwrap();
    }
    fs::remove_dir_all(first.join("policies")).unwrap();
    let kept = on(&trio.nodes[0], "-t two apply", &first).await;
    assert_eq!((changes(&kept).len(), kept["unlisted"].as_array().unwrap().len()), (0, 6));
    assert_eq!(
        changes(&on(&trio.nodes[0], "-t two apply --prune", &first).await),
        [
            "remove assignment payer to group okta:finance",
            "remove assignment clerk to account ann",
            "remove contract pay@1.0.0",
            "remove role clerk",
            "remove role payer",
            "remove workflow roles",
        ]
    );
    let pruned = on(&trio.nodes[1], "-t two export --prune", &second).await;
    assert_eq!(pruned["deleted"].as_array().unwrap().len(), 2);
    assert!(contents(&second).contains_key("policies/deep.cedar"));
}

#[tokio::test]
async fn a_change_waits_for_its_approval_and_holds_up_removals() {
    let world = World::new().await.unwrap();
    world.acme.account("ann", &[]).await.unwrap();
    let bob = world.acme.account("bob", &["tenant-admin"]).await.unwrap();
    let folder = world.host.folder().join("code");
    let dir = folder.to_str().unwrap();
    write_all(&folder, str::to_owned);
    json_of(aesp_for(&world, &["apply", "-d", dir])).await.unwrap();
    json_of(aesp_for(&world, &["export", "-d", dir, "--prune"])).await.unwrap();

    let read = |name: &str| fs::read_to_string(folder.join(name)).unwrap();
    write(&folder, "roles.toml", &(read("roles.toml") + "[[role]]\nname = \"treasurer\"\n"));
    write(
        &folder,
        "assignments.toml",
        &(read("assignments.toml") + "[[assignment]]\nrole = \"treasurer\"\naccount = \"ann\"\n"),
    );
    fs::remove_file(folder.join("policies/deep.cedar")).unwrap();
    let waiting = fails(aesp_for(&world, &["apply", "-d", dir, "--prune"])).await;
    assert!(waiting.contains("APPROVAL_REQUIRED") && waiting.contains("not attempted"), "{waiting}");
    json_of(aesp_for(&world, &["policy", "show", "deep"])).await.unwrap();

    let pending = json_of(aesp_for(&world, &["approval", "list"])).await.unwrap();
    for approval in pending["approvals"].as_array().unwrap() {
        let id = approval["approval_id"].as_str().unwrap();
        json_of(aesp(&world.host, &bob, &["approval", "approve", id])).await.unwrap();
    }
    let done = json_of(aesp_for(&world, &["apply", "-d", dir, "--prune"])).await.unwrap();
    assert_eq!(changes(&done), ["create assignment treasurer to account ann", "remove policy deep"]);
}

#[tokio::test]
async fn a_fault_in_any_file_is_named_and_nothing_is_changed() {
    let world = World::new().await.unwrap();
    for name in ["ann", "bob"] {
        world.acme.account(name, &[]).await.unwrap();
    }
    let folder = world.host.folder().join("code");
    let apply = || aesp_for(&world, &["apply", "-d", folder.to_str().unwrap()]);
    write(&folder, "contracts/pay.json", CONTRACT);
    json_of(apply()).await.unwrap();
    for (name, text, expected_text) in [
        ("roles.toml", ROLES.replace("inherits", "inherit"), ["roles.toml", "line 4"]),
        ("roles.toml", ROLES.replace("clerk", "payer"), ["role payer", "twice"]),
        ("assignments.toml", ASSIGNMENTS.replace("2099-01-01", "\"90d\""), ["line 5", "not a duration"]),
        ("assignments.toml", ASSIGNMENTS.replace("ann", "nobody"), ["assignments.toml", "nobody"]),
        ("contracts/pay.json", CONTRACT.replace("risk", "rsik"), ["pay.json", "line 3"]),
        ("contracts/pay.json", CONTRACT.replace("Pays", "Sends"), ["pay@1.0.0", "new contract_version"]),
        ("policies/deep.cedar", "\nforbid (principal);".into(), ["deep.cedar", "line 2"]),
        ("policies/deep.tests.toml", "\n[[tset]]\n".into(), ["policy deep", "the tests, line 2"]),
        ("policies/lost.tests.toml", String::new(), ["lost.tests.toml", "nothing reads it"]),
        ("workflows/roles.toml", WORKFLOW.replace("approvers", "approver"), ["roles.toml", "line 6"]),
        ("alert-rules.toml", RULES.replace("count", "cuont"), ["alert rules", "cuont"]),
        ("role.toml", ROLES.into(), ["role.toml", "nothing reads it"]),
    ] {
        write_all(&folder, str::to_owned);
        write(&folder, name, &text);
        let refused = fails(apply()).await;
        assert!(expected_text.iter().all(|part| refused.contains(part)), "{name}: {refused}");
        fs::remove_file(folder.join(name)).unwrap();
    }
    let tenant = json_of(aesp_for(&world, &["tenant", "show", world.acme.name()])).await.unwrap();
    assert_ne!(tenant["quotas"]["sessions"], 50);
}
