//! Policies as their administrators use them: files, versions, and the way back.

use std::{fs, path::Path};

use aesp_sdk::{
    Client, ErrorCode, Session,
    v1::{self, PolicyVisible},
};
use aesp_tests::{Contract, Worker, World, command::json_of, object};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::support::{aesp_for, fails, refused};

const NO_ECHO: &str = r#"@reason("echoes are loud")
forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"echo");
"#;
const TESTS: &str = r#"
[[test]]
name = "nobody echoes"
tool = "echo"
expect = "forbid"
"#;

/// Runs `aesp policy`, as the platform's administrator, about a tenant or, without one, about the platform.
fn policy(world: &World, tenant: &str, arguments: &[&str]) -> Command {
    let mut command = world.host.command();
    command.env("AESP_API_KEY", world.host.administrator_key()).args(["--output", "json"]);
    if !tenant.is_empty() {
        command.args(["--tenant", tenant]);
    }
    command.arg("policy").args(arguments);
    command
}

async fn echoes(session: &Session) -> Result<Value, aesp_sdk::Error> {
    session.call("echo", json!({ "text": "x" })).await?.into_content()
}

async fn recorded(world: &World, action: &str) -> Vec<v1::AuditEvent> {
    world.acme.events(v1::QueryEventsRequest { action: action.into(), ..Default::default() }).await.unwrap()
}

fn write(folder: &Path, name: &str, text: &str) -> String {
    let path = folder.join(name);
    fs::write(&path, text).unwrap();
    path.display().to_string()
}

#[tokio::test]
async fn a_folder_of_policies_is_tested_applied_compared_and_taken_back() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let session = world.session().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let tests = write(folder.path(), "loud.tests.toml", &TESTS.replace("forbid", "permit"));
    write(folder.path(), "loud.cedar", NO_ECHO);
    let at = folder.path().display().to_string();

    // What its tests expect holds, or it never decides.
    assert!(fails(policy(&world, "acme", &["test", &at])).await.contains("it says forbid, not permit"));
    assert!(fails(policy(&world, "acme", &["apply", "--activate", &at])).await.contains("tests fail"));
    echoes(&session).await.unwrap();
    fs::write(&tests, TESTS).unwrap();
    assert!(fails(policy(&world, "acme", &["diff", &at])).await.contains("+forbid"));

    // In force from the moment that the command returns, also for a session that is open.
    let mut apply = policy(&world, "acme", &["apply", "--activate", "--comment", "quiet", &at]);
    assert!(apply.output().await.unwrap().status.success());
    let denied = refused(echoes(&session).await, &[ErrorCode::PolicyViolation]);
    assert_eq!(denied.message(), "a policy forbids it: echoes are loud");
    assert!(policy(&world, "acme", &["diff", &at]).output().await.unwrap().status.success());

    // Another version, and the way back.
    let other = NO_ECHO.replace("AESP::Tool::\"echo\"", "AESP::Tool::\"shout\"");
    write(folder.path(), "loud.cedar", &other);
    fs::remove_file(&tests).unwrap();
    assert!(policy(&world, "acme", &["apply", "--activate", &at]).output().await.unwrap().status.success());
    echoes(&session).await.unwrap();
    json_of(policy(&world, "acme", &["rollback", "loud"])).await.unwrap();
    refused(echoes(&session).await, &[ErrorCode::PolicyViolation]);
    let versions = json_of(policy(&world, "acme", &["versions", "loud"])).await.unwrap();
    let stages: Vec<_> =
        versions["versions"].as_array().unwrap().iter().map(|version| version["stage"].clone()).collect();
    assert_eq!(stages, [json!("SUPERSEDED"), json!("ACTIVE"), json!("DRAFT")]);
    let exported = folder.path().join("out").display().to_string();
    assert!(policy(&world, "acme", &["export", &exported]).output().await.unwrap().status.success());
    assert_eq!(fs::read_to_string(folder.path().join("out/loud.cedar")).unwrap(), NO_ECHO);
    assert_eq!(fs::read_to_string(folder.path().join("out/loud.tests.toml")).unwrap(), TESTS);
    json_of(policy(&world, "acme", &["delete", "loud"])).await.unwrap();
    echoes(&session).await.unwrap();
}

#[tokio::test]
async fn a_guard_rail_holds_in_every_tenant_at_once() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let session = world.session().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = write(folder.path(), "quiet.cedar", NO_ECHO);
    assert!(
        fails(policy(&world, "acme", &["apply", "--guard-rail", &file]))
            .await
            .contains("guard-rails are the platform's")
    );
    echoes(&session).await.unwrap();
    let mut apply = policy(&world, "", &["apply", "--guard-rail", "--activate", &file]);
    assert!(apply.output().await.unwrap().status.success());
    refused(echoes(&session).await, &[ErrorCode::PolicyViolation]);
    json_of(policy(&world, "", &["delete", "quiet"])).await.unwrap();
    echoes(&session).await.unwrap();
}

#[tokio::test]
async fn nobody_locks_themselves_out_by_mistake() {
    let world = World::new().await.unwrap();
    let owner = world.acme.account("owner", &["tenant-admin"]).await.unwrap();
    let client: Client = owner.client(&world.host).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = write(folder.path(), "closed.cedar", "forbid(principal, action, resource);");
    let as_owner = |arguments: &[&str]| {
        let mut command = world.host.command();
        command.env("AESP_API_KEY", &owner.api_key).args(["--output", "json", "policy"]).args(arguments);
        command
    };
    json_of(as_owner(&["apply", &file])).await.unwrap();
    assert!(fails(as_owner(&["activate", "closed"])).await.contains("lock you out"));
    assert!(fails(as_owner(&["activate", "closed", "--canary", "100"])).await.contains("lock you out"));
    json_of(as_owner(&["activate", "closed", "--shadow"])).await.unwrap();
    json_of(as_owner(&["activate", "closed", "--for", &world.agent.principal.principal_id])).await.unwrap();
    client.policies().list_policies(v1::ListPoliciesRequest::default()).await.unwrap();
    json_of(as_owner(&["activate", "closed", "--even-if-locked-out"])).await.unwrap();
    assert!(client.policies().list_policies(v1::ListPoliciesRequest::default()).await.is_err());
    // The platform's operators are not within it.
    json_of(policy(&world, "acme", &["delete", "closed"])).await.unwrap();
    client.policies().list_policies(v1::ListPoliciesRequest::default()).await.unwrap();

    // Nor does who has the right from nothing but a policy take that away unawares.
    for text in [NO_ECHO, "permit(principal, action, resource);"] {
        json_of(as_owner(&["apply", &write(folder.path(), "open.cedar", text)])).await.unwrap();
        json_of(as_owner(&["activate", "open"])).await.unwrap();
    }
    world.acme.revoke_role(&owner.principal.principal_id, "tenant-admin").await.unwrap();
    for command in ["rollback", "delete"] {
        assert!(fails(as_owner(&[command, "open"])).await.contains("lock you out"), "{command}");
    }
    json_of(as_owner(&["rollback", "open", "--even-if-locked-out"])).await.unwrap();
}

#[tokio::test]
async fn a_rollback_takes_a_first_version_out_of_force_with_the_approval_of_a_deletion() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let session = world.session().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = write(folder.path(), "loud.cedar", NO_ECHO);
    json_of(policy(&world, "acme", &["create", "loud", "-f", &file])).await.unwrap();
    refused(echoes(&session).await, &[ErrorCode::PolicyViolation]);

    let ended = json_of(policy(&world, "acme", &["rollback", "loud"])).await.unwrap();
    assert_eq!(ended["enabled"], false);
    echoes(&session).await.unwrap();
    assert_eq!(recorded(&world, "policy.activate").await[0].metadata["rolled_back"], "1.0.0");
    assert!(fails(policy(&world, "acme", &["rollback", "loud"])).await.contains("nothing to go back to"));

    json_of(policy(&world, "acme", &["activate", "loud"])).await.unwrap();
    let workflow =
        write(folder.path(), "w.toml", "name = \"w\"\nartifact_types = [\"policy\"]\n[[stages]]\n");
    json_of(aesp_for(&world, &["approval", "workflow", "apply", "-f", &workflow])).await.unwrap();
    assert!(fails(policy(&world, "acme", &["rollback", "loud"])).await.contains("APPROVAL_REQUIRED"));
    refused(echoes(&session).await, &[ErrorCode::PolicyViolation]);
}

#[tokio::test]
async fn required_stages_are_passed_in_order_and_each_is_on_record_with_its_version() {
    let world = World::new().await.unwrap();
    json_of(aesp_for(&world, &["tenant", "config", "set", "policy.stages", "REQUIRED"])).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = write(folder.path(), "loud.cedar", NO_ECHO);
    let run = async |arguments: &[&str]| json_of(policy(&world, "acme", arguments)).await.unwrap();
    let too_soon = async |arguments: &[&str]| {
        let said = fails(policy(&world, "acme", arguments)).await;
        assert!(said.contains("before it decides"), "{arguments:?}: {said}");
        said
    };
    too_soon(&["create", "loud", "--file", &file]).await;
    let _worker = world.echo().await.unwrap();
    let session = world.session().await.unwrap();
    for tool in ["echo", "shout"] {
        run(&["apply", &write(folder.path(), "loud.cedar", &NO_ECHO.replace("echo", tool))]).await;
        if tool == "echo" {
            // Nothing was called yet, so this passes no stage.
            assert_eq!(run(&["simulate", "loud"]).await["replayed"], 0);
            echoes(&session).await.unwrap();
        }
        too_soon(&["activate", "loud", "--shadow"]).await;
        run(&["simulate", "loud"]).await;
        too_soon(&["activate", "loud", "--canary", "10"]).await;
        too_soon(&["activate", "loud"]).await;
        run(&["activate", "loud", "--shadow"]).await;
        run(&["activate", "loud"]).await;
    }
    run(&["rollback", "loud"]).await;

    let said = async |action: &str, field: &str| -> Vec<String> {
        let events = recorded(&world, action).await;
        let done = events.iter().rev().filter(|event| event.outcome() == v1::Outcome::Success);
        done.filter_map(|event| event.metadata.get(field).cloned()).collect()
    };
    assert_eq!(said("policy.update", "version").await, ["1.0.0", "1.1.0"]);
    assert_eq!(said("policy.simulate", "version").await, ["1.0.0", "1.0.0", "1.1.0"]);
    assert_eq!(said("policy.activate", "version").await, ["1.0.0", "1.0.0", "1.1.0", "1.1.0", "1.0.0"]);
    assert_eq!(said("policy.activate", "rolled_back").await, ["1.1.0"]);
    assert_eq!(said("policy.activate", "verb").await, ["roll back"]);
    assert_eq!(said("policy.activate", "policy_name").await, ["loud"; 5]);
    assert!(said("policy.activate", "canary").await[0].contains(r#""shadow":true"#));

    let file = write(folder.path(), "late.cedar", &NO_ECHO.replace("echo", "whisper"));
    let refusal = too_soon(&["apply", "--activate", &file]).await;
    let (_, remedy) = refusal.split_once("first: ").unwrap();
    let remedy = remedy.split(['"', '\n']).next().unwrap();
    for step in remedy.split(", then ") {
        let (_, command) = step.split_once("aesp policy ").unwrap();
        run(&Vec::from_iter(command.split(' '))).await;
    }
    assert_eq!(run(&["show", "late"]).await["active_version"], "1.0.0");
}

#[tokio::test]
async fn a_decision_is_explained_and_a_version_in_shadow_leaves_its_mark() {
    let world = World::new().await.unwrap();
    let _worker = world.echo().await.unwrap();
    let session = world.session().await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = write(folder.path(), "loud.cedar", NO_ECHO);
    json_of(policy(&world, "acme", &["apply", &file])).await.unwrap();
    json_of(policy(&world, "acme", &["activate", "loud", "--shadow"])).await.unwrap();
    echoes(&session).await.unwrap();
    let search = async |arguments: &[&str]| {
        let mut command = world.host.command();
        command.env("AESP_API_KEY", world.host.administrator_key());
        command.args(["--output", "json", "--tenant", "acme", "audit", "search"]).args(arguments);
        json_of(command).await.unwrap()["events"].clone()
    };
    let called = search(&["--tool", "echo", "--outcome", "success"]).await;
    assert_eq!(called[0]["metadata"]["in_shadow"], "DENY", "{called}");

    let activated = json_of(policy(&world, "acme", &["activate", "loud"])).await.unwrap();
    let denied = refused(echoes(&session).await, &[ErrorCode::PolicyViolation]);
    let decision = denied.decision_id().unwrap();
    let recorded =
        json_of(policy(&world, "acme", &["explain", decision])).await.unwrap()["events"][0].clone();
    assert_eq!(recorded["policy_violations"], json!([activated["policy_id"]]), "{recorded}");
    assert!(recorded["reason"].as_str().unwrap().contains("echoes are loud"), "{recorded}");
    let by_policy = search(&["--policy", activated["policy_id"].as_str().unwrap()]).await;
    assert_eq!(by_policy[0]["decision_id"], decision);
    assert!(
        fails(policy(&world, "acme", &["explain", "dec_00000000000000000000000000"]))
            .await
            .contains("no audit event has this decision id")
    );

    let ask = ["explain", "--principal", "assistant", "--resource", "tool:echo"];
    let now = json_of(policy(&world, "acme", &ask)).await.unwrap();
    assert_eq!(
        (&now["authorized"], &now["applied_policies"]),
        (&json!(false), &recorded["policy_violations"])
    );
    let [change] = &now["conditions"].as_array().unwrap()[..] else { panic!("{now}") };
    assert!(change.as_str().unwrap().contains(activated["policy_id"].as_str().unwrap()), "{now}");
    world.acme.account("stranger", &["approver"]).await.unwrap();
    let of_outsider = ["explain", "--principal", "stranger", "--resource", "tool:echo"];
    let grant = "without these policies, a role or policy must grant tool.invoke on tool:echo";
    let response = json_of(policy(&world, "acme", &of_outsider)).await.unwrap();
    assert_eq!(response["conditions"], json!([change, grant]));
    json_of(policy(&world, "acme", &["delete", "loud"])).await.unwrap();
    assert_eq!(json_of(policy(&world, "acme", &ask)).await.unwrap()["authorized"], true);
}

#[tokio::test]
async fn recorded_calls_are_decided_again_before_a_policy_decides() {
    let world = World::new().await.unwrap();
    let mut contract = Contract::new("pay").takes(&object(&json!({ "amount": { "type": "integer" } })));
    contract.0.policy_visible =
        vec![PolicyVisible { path: "/amount".into(), cedar_type: "Long".into(), redacted: false }];
    world.acme.offer(contract).await.unwrap();
    let runtime = world.runtime().unwrap().tool("pay", async |_, args| Ok(args));
    let _worker = Worker::start(runtime.tool("echo", async |_, args| Ok(args))).await.unwrap();
    let session = world.session().await.unwrap();
    for amount in [5, 50, 500, 5_000] {
        session.call("pay", json!({ "amount": amount })).await.unwrap();
    }
    echoes(&session).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let large = r#"forbid(principal, action == AESP::Action::"tool.invoke", resource)
        when { context.arguments.longs.hasTag("/amount") && context.arguments.longs.getTag("/amount") > 100 };"#;
    let file = write(folder.path(), "large.cedar", large);

    let response = json_of(policy(&world, "acme", &["simulate", &file])).await.unwrap();
    assert_eq!(
        (&response["replayed"], &response["changed"], &response["not_replayable"]),
        (&json!(5), &json!(2), &json!(0)),
        "{response}"
    );
    let line = &response["differences"][0];
    assert_eq!((&line["principal_name"], &line["tool"]), (&json!("assistant"), &json!("pay")));
    assert_eq!((&line["now"], &line["then"], &line["count"]), (&json!("PERMIT"), &json!("DENY"), &json!(2)));

    // A stored version remembers that it was tried; once it decides, nothing would change.
    json_of(policy(&world, "acme", &["apply", &file])).await.unwrap();
    json_of(policy(&world, "acme", &["simulate", "large"])).await.unwrap();
    let versions = json_of(policy(&world, "acme", &["versions", "large"])).await.unwrap();
    assert_eq!(versions["versions"][0]["stage"], "SIMULATED");
    json_of(policy(&world, "acme", &["activate", "large"])).await.unwrap();
    refused(session.call("pay", json!({ "amount": 101 })).await, &[ErrorCode::PolicyViolation]);
    let response = json_of(policy(&world, "acme", &["simulate", "large"])).await.unwrap();
    assert_eq!((&response["replayed"], &response["changed"]), (&json!(6), &json!(0)), "{response}");

    // Who may not read the log learns nothing of it.
    let author = world.acme.account("author", &["approver"]).await.unwrap();
    let mut as_author = policy(&world, "acme", &["simulate", "large"]);
    as_author.env("AESP_API_KEY", &author.api_key);
    let said = fails(as_author).await;
    assert!(said.contains("INSUFFICIENT_PERMISSIONS"), "{said}");

    // A range has its own calls only: here the refused one, or those before it.
    let last = recorded(&world, "tool.invoke").await.iter().map(|event| event.timestamp_ms).max().unwrap();
    for (start_ms, end_ms, calls) in [(last - 1, 0, 1), (0, last - 1, 5)] {
        let tenant_id = world.acme.id().to_owned();
        let policy_id = "large".to_owned();
        let request =
            v1::SimulatePolicyRequest { tenant_id, policy_id, start_ms, end_ms, ..Default::default() };
        let response = world.administrator.policies().simulate_policy(request).await.unwrap().into_inner();
        assert_eq!(response.replayed, calls, "{response:?}");
    }

    // What was erased proves nothing of a version.
    let erase = ["audit", "erase", "--principal", "assistant", "--reason", "asked for it"];
    json_of(aesp_for(&world, &erase)).await.unwrap();
    json_of(policy(&world, "acme", &["apply", &write(folder.path(), "loud.cedar", NO_ECHO)])).await.unwrap();
    let said = fails(policy(&world, "acme", &["simulate", "loud"])).await;
    assert!(said.contains("were erased"), "{said}");
    let versions = json_of(policy(&world, "acme", &["versions", "loud"])).await.unwrap();
    assert_eq!(versions["versions"][0]["stage"], "VALIDATED");
    echoes(&session).await.unwrap();
    let response = json_of(policy(&world, "acme", &["simulate", "loud"])).await.unwrap();
    assert_eq!((&response["changed"], &response["not_replayable"]), (&json!(1), &json!(6)), "{response}");
}
