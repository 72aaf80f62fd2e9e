//! Drafts on the command line: listed for review, edited, and activated in bulk.

use std::fs;

use aesp_sdk::v1;
use aesp_tests::{World, command::json_of};
use serde_json::{Value, json};

use crate::support::{aesp, aesp_for, fails};

async fn run(world: &World, arguments: &[&str]) -> Value {
    json_of(aesp_for(world, arguments)).await.unwrap()
}

fn file(world: &World, text: &str) -> String {
    let path = world.host.folder().join("input");
    fs::write(&path, text).unwrap();
    path.display().to_string()
}

async fn import(world: &World, names: &[&str]) {
    let tool = |name: &&str| {
        let schema = json!({ "type": "object", "properties": { "path": { "type": "string" } } });
        json!({ "name": name, "description": "Does\nsomething.", "inputSchema": schema, "annotations": { "title": "T" } })
    };
    let tools = json!({ "tools": names.iter().map(tool).collect::<Vec<_>>() });
    run(world, &["tool", "import", "mcp", "--file", &file(world, &tools.to_string())]).await;
}

/// Stores a draft as `tool show` prints it, with one field changed.
async fn edit(world: &World, name: &str, field: &str, value: Value, flags: &[&str]) -> anyhow::Result<Value> {
    let mut shown = run(world, &["tool", "show", name]).await;
    shown[field] = value;
    let path = file(world, &format!("\u{feff}{shown:#}").replace('\n', "\r\n"));
    json_of(aesp_for(world, &[&["tool", "create", "-f", &path], flags].concat())).await
}

/// Runs `aesp tool activate`, and returns its exit code and what it printed.
async fn activate(world: &World, arguments: &[&str]) -> (i32, Value) {
    let output = aesp_for(world, &[&["tool", "activate"], arguments].concat()).output().await.unwrap();
    (output.status.code().unwrap(), serde_json::from_slice(&output.stdout).unwrap_or_default())
}

fn names(list: &Value) -> Vec<&str> {
    list.as_array().unwrap().iter().map(|one| one["name"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn a_draft_is_listed_shown_edited_and_replaced() {
    let world = World::new().await.unwrap();
    import(&world, &["a", "b"]).await;
    assert_eq!(names(&run(&world, &["tool", "list", "--status", "draft"]).await["contracts"]), ["a", "b"]);
    let mut table = world.host.command();
    table.env("AESP_API_KEY", world.host.administrator_key());
    table.args([
        "--output", "table", "--tenant", "acme", "tool", "list", "--status", "draft", "--prefix", "b",
    ]);
    let table = String::from_utf8(table.output().await.unwrap().stdout).unwrap();
    let lines: Vec<_> = table.lines().collect();
    assert!(
        lines.len() == 2 && lines[1].starts_with("b ") && lines[1].ends_with("Does something."),
        "{table}"
    );

    let shown = run(&world, &["tool", "show", "a"]).await;
    assert_eq!(shown["approval_status"], "DRAFT");
    let unchanged = edit(&world, "a", "name", "a".into(), &[]).await.unwrap();
    assert_eq!(unchanged, shown, "nothing is lost on the way");

    let risk = || json!("MEDIUM");
    let refused = edit(&world, "a", "risk_assessment", risk(), &[]).await.unwrap_err().to_string();
    assert!(refused.contains("STATE_CONFLICT") && refused.contains("--replace"), "{refused}");
    assert_eq!(
        edit(&world, "a", "risk_assessment", risk(), &["--replace"]).await.unwrap()["risk_assessment"],
        "MEDIUM"
    );
    let query = v1::QueryEventsRequest { action: "contract.create".into(), ..Default::default() };
    let event = format!("{:?}", world.acme.events(query).await.unwrap()[0]);
    assert!(
        event.contains("replaced_digest") && event.contains(shown["digest"].as_str().unwrap()),
        "{event}"
    );

    let reviewed = ["tool", "activate", "a", "1.0.0", "--digest", shown["digest"].as_str().unwrap()];
    assert!(fails(aesp_for(&world, &reviewed)).await.contains("not the one expected"));
    assert_eq!(run(&world, &["tool", "activate", "a", "1.0.0"]).await["approval_status"], "ACTIVE");
    edit(&world, "a", "timeout_ms", 5.into(), &["--replace"]).await.expect_err("it is in service");
}

#[tokio::test]
async fn drafts_are_activated_by_name_tag_prefix_or_all() {
    let world = World::new().await.unwrap();
    import(&world, &["git_log", "git_show", "fs_read", "fs_write", "mail", "news", "web"]).await;
    edit(&world, "mail", "compliance_tags", json!(["office"]), &["--replace"]).await.unwrap();
    edit(&world, "web", "contract_version", "1.0.1".into(), &[]).await.unwrap();

    for wrong in [
        &[][..],
        &["--all", "mail"],
        &["--prefix", ""],
        &["--all", "--share", "5"],
        &["mail", "1.0.0", "news"],
    ] {
        assert_eq!(activate(&world, wrong).await.0, 64, "{wrong:?}");
    }
    for mistyped in [["--tag", "ofice"], ["news", "latest"], ["news", ""]] {
        assert_eq!(activate(&world, &mistyped).await, (1, Value::Null), "{mistyped:?}");
    }
    let (code, done) = activate(&world, &["--prefix", "git_"]).await;
    assert_eq!((code, names(&done["active"])), (0, vec!["git_log", "git_show"]));
    let (code, done) = activate(&world, &["--tag", "office"]).await;
    assert_eq!((code, names(&done["active"])), (0, vec!["mail"]));
    let (code, done) = activate(&world, &["fs_read", "fs", "fs_write@1.0.0", "mail"]).await;
    assert_eq!(
        (code, names(&done["active"]), names(&done["refused"])),
        (1, vec!["mail", "fs_read", "fs_write"], vec!["fs"])
    );

    let (code, done) = activate(&world, &["--all"]).await;
    assert_eq!(
        (code, names(&done["active"]), &done["skipped"]),
        (0, vec!["news", "web"], &json!(["web@1.0.0"]))
    );
    let (code, done) = activate(&world, &["--all"]).await;
    assert_eq!((code, &done["active"]), (0, &json!([])), "a superseded draft stays one");
    let tools = world.session().await.unwrap().list_tools().await.unwrap();
    assert_eq!((tools.len(), tools[7].version.as_str()), (8, "1.0.1"));
}

#[tokio::test]
async fn an_approval_holds_up_only_its_own_draft_and_is_for_one_content() {
    let world = World::new().await.unwrap();
    let workflow = "name = \"payments\"\nartifact_types = [\"contract\"]\n[when]\nnames = [\"pay\"]\n[[stages]]\nname = \"any\"\n";
    run(&world, &["approval", "workflow", "apply", "-f", &file(&world, workflow)]).await;
    let reviewer = world.acme.account("reviewer", &["approver"]).await.unwrap();
    import(&world, &["list", "pay", "read"]).await;
    let approve = async |done: &Value| {
        let reason = done["refused"][0]["reason"].as_str().unwrap();
        let id = reason.split_once("approval approve ").unwrap().1.split(' ').next().unwrap().to_owned();
        json_of(aesp(&world.host, &reviewer, &["approval", "approve", &id])).await.unwrap();
        id
    };

    let (code, done) = activate(&world, &["--all"]).await;
    assert_eq!(
        (code, names(&done["active"]), names(&done["refused"])),
        (1, vec!["list", "read"], vec!["pay"])
    );
    let first = approve(&done).await;
    edit(&world, "pay", "description", "Pays anybody.".into(), &["--replace"]).await.unwrap();
    let (code, done) = activate(&world, &["--all"]).await;
    assert_eq!((code, names(&done["refused"])), (1, vec!["pay"]), "the old content was approved");
    assert_ne!(approve(&done).await, first);
    let (code, done) = activate(&world, &["--all"]).await;
    assert_eq!((code, names(&done["active"])), (0, vec!["pay"]));
}
