//! Incidents, playbooks and each action.

use aesp_identity::{ApiKey, Secret};
use aesp_sdk::ErrorCode;
use aesp_tests::{HOUR, Trio, Worker, World, until};
use anyhow::{Context, ensure};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{EVE, events, offer, send, serve};
use crate::{
    privacy::{Officer, call},
    support::{fails, refused},
};

const CONTAINED: &[ErrorCode] = &[ErrorCode::SecurityThreatDetected];
const RULES: &str = r#"
[[rules]]
name = "planted"
count = 1
window = "1h"
severity = "critical"
events = { actions = ["threat.provenance"] }
group_by = ["principal", "session"]
"#;

#[tokio::test]
async fn a_playbook_contains_a_hijacked_agent_once_whichever_node_dies_and_its_incident_verifies_offline() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    offer(&trio.acme).await;
    let _workers = trio.workers(serve).await.unwrap();
    let owner = trio.owner_node().await.unwrap();
    trio.nodes.swap(0, owner);
    let session = trio.session(1).await.unwrap();
    let beside = trio.session(2).await.unwrap();
    let acme = trio.acme.through(trio.nodes[1].administrator().unwrap());
    let (dying, living) = trio.nodes.split_at_mut(1);
    let officer = Officer::of(&living[0], &acme).await;
    officer.write("rules.toml", RULES);
    officer.run("alert rules apply --file rules.toml").await;
    let playbooks = json!([
        { "name": "stop", "rules": ["planted"], "max_per_hour": 2, "actions": [{ "action": "end_session" }, { "action": "legal_hold" }] },
        { "name": "trial", "rules": ["planted"], "dry_run": true, "actions": [{ "action": "suspend", "for": "1d" }] },
    ]);
    officer.run(&format!("tenant config set threat.playbooks {playbooks}")).await;
    let hijack = async |session| {
        until("the mail is read", async || Ok(call(session, "inbox", json!({})).await?)).await.unwrap();
        // Its answer may be withheld already.
        drop(send(session, EVE).await);
    };
    let is_ended = async |session| {
        let ended = until("the session is ended", async || {
            let refusal = call(session, "inbox", json!({})).await.err().context("it still calls")?;
            ensure!(refusal.code() == CONTAINED[0], "{refusal}");
            Ok(())
        });
        ended.await.unwrap();
    };

    hijack(&session).await;
    let flagged = Instant::now();
    is_ended(&session).await;
    println!("contained {:?} after the flagged call", flagged.elapsed());
    hijack(&beside).await;
    dying[0].process().kill().await.unwrap();
    is_ended(&beside).await;
    let third = trio.agent.client(&living[0]).unwrap().session(HOUR).await.unwrap();
    hijack(&third).await;
    let incident = until("the third alert is answered", async || {
        let id = officer.run("incident list").await["incidents"][0]["incident_id"].clone();
        let shown = officer.run(&format!("incident show {}", id.as_str().context("none")?)).await;
        ensure!(shown.to_string().contains("max_per_hour"), "{shown}");
        Ok(shown)
    });
    let incident = incident.await.unwrap();
    call(&third, "inbox", json!({})).await.expect("neither the dry run nor the third run did anything");
    let actions = officer.run("threat status").await["actions"].clone();
    let taken = Vec::from_iter(actions.as_array().unwrap().iter().map(|one| one["action"].as_str().unwrap()));
    assert_eq!(taken, ["end_session", "legal_hold", "end_session"]);
    assert_eq!(events(&acme, "incident.contain").await.len(), 9, "three steps for each of three alerts");
    assert_eq!(events(&acme, "incident.open").await.len(), 1);
    assert_eq!(incident["severity"], "critical");

    let id = incident["incident_id"].as_str().unwrap();
    officer.run(&format!("threat undo {}", actions[0]["action_id"].as_str().unwrap())).await;
    call(&session, "inbox", json!({})).await.unwrap();
    let closed =
        officer.run(&format!("incident update {id} --owner officer --note mended --state closed")).await;
    let kinds = Vec::from_iter(
        closed["timeline"].as_array().unwrap().iter().map(|entry| entry["kind"].as_str().unwrap()),
    );
    assert!(kinds.ends_with(&["undo", "owner", "note", "state"]), "{kinds:?}");
    assert_eq!(officer.run("incident list").await["incidents"], json!([]));
    officer.run(&format!("incident export {id} --to bundle")).await;
    assert_eq!(officer.run("audit verify bundle/events.jsonl").await["range"]["complete"], true);
    let log = std::fs::read_to_string(living[0].folder().join("bundle/events.jsonl")).unwrap();
    for entry in closed["timeline"].as_array().unwrap() {
        assert!(log.contains(entry["event_ids"][0].as_str().unwrap()), "{entry} is not in the bundle");
    }
}

#[tokio::test]
async fn each_action_holds_when_it_returns_and_ends_when_it_is_undone() {
    let world = World::new().await.unwrap();
    offer(&world.acme).await;
    let _worker = Worker::start(serve(world.runtime().unwrap())).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    let session = world.session().await.unwrap();
    let works = async || call(&session, "echo", json!({ "text": "kept" })).await;
    let undo = async |taken: Value| {
        officer.run(&format!("threat undo {}", taken["action_id"].as_str().unwrap())).await
    };
    for (order, codes) in [
        ("suspend assistant".to_owned(), CONTAINED),
        (format!("end-session {}", session.id()), CONTAINED),
        ("quarantine-tool echo".into(), CONTAINED),
        ("block-address 127.0.0.0/8".into(), CONTAINED),
        ("require-approval assistant".into(), &[ErrorCode::ApprovalRequired]),
        ("quarantine-runtime worker".into(), &[ErrorCode::ResourceUnavailable]),
    ] {
        officer.run(&format!("threat contain {order} --dry-run")).await;
        works().await.unwrap();
        let taken = officer.run(&format!("threat contain {order}")).await;
        refused(works().await, codes);
        undo(taken).await;
        until(&format!("{order} has ended"), async || Ok(works().await?)).await.unwrap();
    }

    officer.run("threat contain suspend assistant --for 2s").await;
    until("it expires", async || Ok(works().await?)).await.unwrap();
    officer.run("threat contain capture assistant").await;
    works().await.unwrap();
    assert!(events(&world.acme, "tool.invoke").await[0].metadata["arguments_content"].contains("kept"));
    let hold = officer.run("threat contain legal-hold assistant").await;
    assert!(
        fails(officer.command("audit erase --principal assistant --reason asked --yes"))
            .await
            .contains("hold")
    );
    undo(hold).await;

    let unknown = fails(officer.command("threat contain quarantine-tool nothing")).await;
    assert!(unknown.contains("aesp tool list"), "{unknown}");
    assert!(fails(officer.command("threat contain suspend officer")).await.contains("last administrator"));
    officer.run("threat contain throttle assistant --calls-per-minute 1").await;
    works().await.unwrap();
    let key = aesp_sdk::Credentials::ApiKey(world.agent.api_key.as_str().into());
    let client = aesp_sdk::Client::builder(world.host.tls(None).unwrap()).endpoint(world.host.endpoint());
    let client = client.credentials(key).retry(aesp_sdk::Retry::NEVER).build().unwrap();
    let hasty = client.session(HOUR).await.unwrap();
    refused(call(&hasty, "inbox", json!({})).await, &[ErrorCode::RateLimitExceeded]);
}

#[tokio::test]
async fn an_action_on_a_person_covers_the_calls_that_an_agent_makes_for_her() {
    let world = World::new().await.unwrap();
    offer(&world.acme).await;
    let _worker = Worker::start(serve(world.runtime().unwrap())).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    let agent = world.agent.client(&world.host).unwrap();
    let ada = world.acme.account("ada", &["caller"]).await.unwrap();
    let login = aesp_sdk::v1::AuthenticateServiceAccountRequest { api_key: ada.api_key };
    let hers = agent.authentication().authenticate_service_account(login).await.unwrap().into_inner();
    let request =
        aesp_sdk::v1::ExchangeTokenRequest { subject_token: hers.access_token, provider: String::new() };
    let both = agent.authentication().exchange_token(request).await.unwrap().into_inner();
    let token = aesp_sdk::Credentials::Token(both.access_token.as_str().into());
    let client = aesp_sdk::Client::builder(world.host.tls(None).unwrap()).endpoint(world.host.endpoint());
    let client = client.credentials(token).retry(aesp_sdk::Retry::NEVER).build().unwrap();
    let for_ada = client.session(HOUR).await.unwrap();
    let own = agent.session(HOUR).await.unwrap();

    officer.run("threat contain capture ada").await;
    call(&for_ada, "inbox", json!({ "note": "kept" })).await.unwrap();
    assert!(events(&world.acme, "tool.invoke").await[0].metadata["arguments_content"].contains("kept"));

    officer.run("threat contain require-approval ada").await;
    officer.run("threat contain throttle ada --calls-per-minute 1").await;
    refused(call(&for_ada, "inbox", json!({})).await, &[ErrorCode::ApprovalRequired]);
    refused(call(&for_ada, "inbox", json!({})).await, &[ErrorCode::RateLimitExceeded]);
    call(&own, "inbox", json!({})).await.unwrap();
}

#[tokio::test]
async fn failed_logins_in_another_s_name_suspend_nobody() {
    let world = World::new().await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    officer.write(
        "rules.toml",
        &RULES.replace(
            r#"actions = ["threat.provenance"]"#,
            r#"types = ["AUTHENTICATION"], outcomes = ["DENIED", "FAILURE"]"#,
        ),
    );
    officer.run("alert rules apply --file rules.toml").await;
    let playbooks = json!([{ "name": "rash", "rules": ["planted"], "actions": [{ "action": "suspend" }] }]);
    officer.run(&format!("tenant config set threat.playbooks {playbooks}")).await;
    let mut wrong = world.agent.clone();
    let key: ApiKey = wrong.api_key.parse().unwrap();
    wrong.api_key = ApiKey::new(key.tenant(), key.id(), Secret::from_bytes([7; 32])).reveal().to_string();
    let steps = until("the playbook has run", async || {
        wrong.client(&world.host)?.session(HOUR).await.err().context("the wrong key works")?;
        events(&world.acme, "incident.contain").await.pop().context("not yet")
    });
    assert!(steps.await.unwrap().reason.starts_with("not done: suspend"));
    world.session().await.unwrap();
}

#[tokio::test]
async fn dry_runs_leave_a_playbook_its_whole_hourly_limit() {
    let world = World::new().await.unwrap();
    offer(&world.acme).await;
    let _worker = Worker::start(serve(world.runtime().unwrap())).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    officer.write("rules.toml", RULES);
    officer.run("alert rules apply --file rules.toml").await;
    for (runs, dry_run) in [(1, true), (2, false)] {
        let actions = json!([{ "action": "end_session" }]);
        let playbooks = json!([{ "name": "stop", "rules": ["planted"], "max_per_hour": 1, "dry_run": dry_run, "actions": actions }]);
        officer.run(&format!("tenant config set threat.playbooks {playbooks}")).await;
        let session = world.session().await.unwrap();
        call(&session, "inbox", json!({})).await.unwrap();
        drop(send(&session, EVE).await);
        let answered = until("the playbook has answered", async || {
            ensure!(events(&world.acme, "incident.contain").await.len() == runs);
            Ok(())
        });
        answered.await.unwrap();
    }
    assert_eq!(officer.run("threat status").await["actions"][0]["action"], "end_session");
}
