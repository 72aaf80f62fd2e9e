//! Policies that look at what a session did before, on a cluster.

use aesp_sdk::{Error, ErrorCode, Session, v1};
use aesp_tests::{Contract, Trio, Worker, World, command::json_of, soon};
use futures::future::join_all;
use serde_json::{Value, json};

use crate::support::{aesp_for, fails, refused};

const RULES: &str = r#"
@reason("nothing leaves the house after restricted data was read")
forbid(principal, action == AESP::Action::"tool.invoke", resource in AESP::Tag::"external")
when { context.history.classifications.contains("RESTRICTED") };

@reason("once is enough")
forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"once")
when { context.history.lastDay.hasTag("once") };
"#;

const TESTS: &str = r#"
[[test]]
name = "mail after a restricted file"
tool = "mail"
tags = ["external"]
history = [{ tool = "files", classification = "RESTRICTED", seconds_ago = 600 }]
expect = "EXPECT"
[[test]]
name = "mail alone"
tool = "mail"
tags = ["external"]
expect = "nothing"
"#;

fn mail() -> Contract {
    let mut mail = Contract::new("mail");
    mail.0.tags = vec!["external".into()];
    mail
}

fn files() -> Contract {
    let mut files = Contract::new("files");
    files.0.security_classification = "RESTRICTED".into();
    files
}

async fn calls(session: &Session, tool: &str) -> Result<Value, Error> {
    soon("the call is answered", session.call(tool, json!({})).send()).await.unwrap()?.into_content()
}

#[tokio::test]
async fn what_was_read_keeps_mail_from_being_sent_also_when_its_node_has_died() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    for contract in [mail(), files(), Contract::new("once")] {
        trio.offer(contract).await.unwrap();
    }
    let tools = ["mail", "files", "once"];
    let _workers = trio
        .workers(|runtime| {
            tools.iter().fold(runtime, |runtime, tool| runtime.tool(*tool, async |_, args| Ok(args)))
        })
        .await
        .unwrap();
    let request = v1::CreatePolicyRequest {
        tenant_id: trio.acme.id().into(),
        name: "leaks".into(),
        text: RULES.into(),
        ..Default::default()
    };
    trio.administrator.policies().create_policy(request).await.unwrap();

    let session = trio.session(0).await.unwrap();
    let innocent = trio.session(1).await.unwrap();
    calls(&session, "mail").await.unwrap();
    // Of many at once one comes through, at whichever nodes they arrive; the same one again is no other.
    let elsewhere = trio.through(1, &session).await.unwrap();
    let once = async |number: usize| {
        let session = if number.is_multiple_of(2) { &session } else { &elsewhere };
        session.call("once", json!({})).with_invocation_id(format!("once-{number}")).send().await
    };
    let outcomes = soon("all are answered", join_all((0..16).map(&once))).await.unwrap();
    let passed: Vec<_> = (0..16).filter(|number| outcomes[*number].is_ok()).collect();
    assert_eq!(passed.len(), 1, "{outcomes:?}");
    assert!(once(passed[0]).await.unwrap().replayed);

    calls(&session, "files").await.unwrap();
    let leak = refused(calls(&session, "mail").await, &[ErrorCode::PolicyViolation]);
    assert!(leak.message().contains("nothing leaves the house"), "{leak}");
    let offered = session.list_tools().await.unwrap();
    assert_eq!(
        offered.iter().map(|tool| tool.name.as_str()).filter(|name| tools.contains(name)).collect::<Vec<_>>(),
        ["files"]
    );

    trio.nodes[0].process().kill().await.unwrap();
    refused(calls(&elsewhere, "mail").await, &[ErrorCode::PolicyViolation]);
    refused(once(99).await, &[ErrorCode::PolicyViolation]);
    calls(&elsewhere, "files").await.unwrap();
    calls(&innocent, "mail").await.unwrap();
}

/// Tries the rule as its author does, before and after it holds.
#[tokio::test]
async fn a_rule_about_the_past_is_tested_and_tried_on_calls_on_record() {
    let world = World::new().await.unwrap();
    for contract in [mail(), files()] {
        world.acme.offer(contract).await.unwrap();
    }
    let runtime = world.runtime().unwrap().tool("mail", async |_, args| Ok(args));
    let _worker = Worker::start(runtime.tool("files", async |_, args| Ok(args))).await.unwrap();
    let run = async |arguments: &[&str]| json_of(aesp_for(&world, arguments)).await.unwrap();
    let leaks = world.session().await.unwrap();
    let innocent = world.session().await.unwrap();
    for tool in ["mail", "files", "mail", "mail"] {
        calls(&leaks, tool).await.unwrap();
    }
    for tool in ["mail", "files"] {
        calls(&innocent, tool).await.unwrap();
    }
    // Where no rule looks back, nothing is kept.
    let known = async |session: &Session| run(&["session", "history", session.id()]).await;
    assert!(known(&leaks).await["tools"].as_array().is_none_or(Vec::is_empty));

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("leaks.cedar");
    let tests = folder.path().join("leaks.tests.toml");
    std::fs::write(&file, RULES).unwrap();
    let file = file.display().to_string();
    let tests_expecting = |expect: &str| TESTS.replace("EXPECT", expect);
    std::fs::write(&tests, tests_expecting("nothing")).unwrap();
    assert!(
        fails(aesp_for(&world, &["policy", "test", &file])).await.contains("it says forbid, not nothing")
    );
    std::fs::write(&tests, tests_expecting("forbid")).unwrap();
    assert!(aesp_for(&world, &["policy", "test", &file]).output().await.unwrap().status.success());

    // The calls are gone through from the oldest on: mail before the files is none of its business.
    let tried = run(&["policy", "simulate", &file]).await;
    assert_eq!((&tried["replayed"], &tried["changed"]), (&json!(6), &json!(2)), "{tried}");
    let line = &tried["differences"][0];
    assert_eq!((&line["tool"], &line["then"], &line["count"]), (&json!("mail"), &json!("DENY"), &json!(2)));

    assert!(
        aesp_for(&world, &["policy", "apply", "--activate", &file]).output().await.unwrap().status.success()
    );
    // What a session did before the first such rule, nobody knows.
    calls(&leaks, "mail").await.unwrap();
    calls(&leaks, "files").await.unwrap();
    refused(calls(&leaks, "mail").await, &[ErrorCode::PolicyViolation]);
    let known = known(&leaks).await;
    assert_eq!((&known["calls"], &known["last_tool"]), (&json!(2), &json!("files")), "{known}");
    // Who asks for others hears the same.
    let session = format!("session={}", leaks.id());
    let ask = ["policy", "explain", "--principal", "assistant", "--resource", "tool:mail", "--context"];
    let answer = run(&[&ask[..], &[session.as_str()]].concat()).await;
    assert!(answer["authorized"] != json!(true), "{answer}");
    let fresh = format!("session={}", innocent.id());
    assert_eq!(run(&[&ask[..], &[fresh.as_str()]].concat()).await["authorized"], true);
}
