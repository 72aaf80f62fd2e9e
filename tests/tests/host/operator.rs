//! The command line on an ordinary day: lock-outs, times, names and files.

use std::{collections::BTreeSet, fs, path::Path, process::Stdio};

use aesp_proto::{Clock, SystemClock, v1};
use aesp_tests::{Account, Host, Trio, World, command::json_of, soon, until};
use anyhow::ensure;
use tokio::process::Command;

use crate::support::{aesp_for, fails};

fn with_key(host: &Host, key: &str, line: &str) -> Command {
    let mut command = host.command();
    command.env("AESP_API_KEY", key).args(line.split(' '));
    command
}

#[tokio::test]
async fn the_last_administrator_stays_and_a_lost_one_is_replaced_with_an_alert() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    let first = trio.nodes[0].administrator_key().to_owned();
    let refused = fails(with_key(&trio.nodes[0], &first, "account revoke admin")).await;
    assert!(refused.contains("only administrator"), "{refused}");

    trio.nodes[2].process().kill().await.unwrap();
    let mut recover = trio.nodes[0].command();
    recover.args(["admin", "recover", "--name", "rescue"]);
    let recovered = json_of(recover).await.unwrap();
    let second = recovered["api_key"].as_str().unwrap();
    until("the recovery is an alert", async || {
        let alerts = json_of(with_key(&trio.nodes[1], second, "alert list")).await?.to_string();
        ensure!(
            alerts.contains("administrator-recovered") && alerts.contains("principal:rescue"),
            "{alerts}"
        );
        Ok(())
    })
    .await
    .unwrap();

    json_of(with_key(&trio.nodes[0], &first, "account revoke admin")).await.unwrap();
    let refused = fails(with_key(&trio.nodes[1], second, "account revoke rescue")).await;
    assert!(refused.contains("only administrator"), "{refused}");
}

#[tokio::test]
async fn a_search_takes_names_and_times_as_people_write_them() {
    let world = World::new().await.unwrap();
    let ann = json_of(aesp_for(&world, &["account", "create", "ann", "--expires-at", "2w"])).await.unwrap();
    let refused = fails(with_key(&world.host, ann["api_key"].as_str().unwrap(), "role list")).await;
    assert!(refused.contains(r#""decision_id":"dec_"#), "{refused}");

    let until_seconds = (SystemClock.now().0 / 1_000 + 60).to_string();
    let search = [
        "audit",
        "search",
        "--principal",
        "ann",
        "--outcome",
        "DENIED",
        "--since",
        "1h30m",
        "--until",
        &until_seconds,
    ];
    let found = json_of(aesp_for(&world, &search)).await.unwrap();
    assert_eq!(found["events"][0]["action"], "role.list", "{found}");
    assert!(fails(aesp_for(&world, &["audit", "search", "--until", "90"])).await.contains("10 or 13 digits"));
}

#[tokio::test]
async fn a_file_that_an_editor_saved_works_or_names_the_change() {
    let world = World::new().await.unwrap();
    let host = &world.host;
    let folder = world.host.folder();
    let forms = |text: &str| {
        [
            ("byte order mark", format!("\u{feff}{text}")),
            ("CRLF", text.replace('\n', "\r\n")),
            ("blank line", format!("{text}\n")),
        ]
    };
    let saved = folder.join("saved");
    for (_, text) in forms(&fs::read_to_string(host.ca()).unwrap()) {
        fs::write(&saved, text).unwrap();
        let mut whoami = with_key(host, &format!("{}\r", host.administrator_key()), "whoami");
        whoami.env("AESP_CA", &saved);
        json_of(whoami).await.unwrap();
    }

    let export = folder.join("log.jsonl");
    json_of(aesp_for(&world, &["audit", "export", "-f", export.to_str().unwrap()])).await.unwrap();
    for (change, text) in forms(&fs::read_to_string(&export).unwrap()) {
        fs::write(&saved, text).unwrap();
        let refused = fails(aesp_for(&world, &["audit", "verify", saved.to_str().unwrap()])).await;
        assert!(refused.contains(change), "{refused}");
    }

    fs::write(&saved, "\u{feff}// a\r\n// b\r\nforbid (principal, action, resource) é;\r\n").unwrap();
    let tested = aesp_for(&world, &["policy", "test", saved.to_str().unwrap()]).output().await.unwrap();
    assert!(String::from_utf8_lossy(&tested.stdout).contains("(line 3)"), "{tested:?}");
}

#[tokio::test]
async fn following_ends_when_the_reader_leaves() {
    let world = World::new().await.unwrap();
    let mut follow = aesp_for(&world, &["audit", "search", "--follow", "--since", "1h"]);
    let mut follower = follow.stdout(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
    drop(follower.stdout.take());
    world.acme.role("later", &["*"]).await.unwrap();
    assert!(soon("the command ends", follower.wait()).await.unwrap().unwrap().success());
}

async fn table(mut command: Command) -> String {
    let output = command.env("AESP_OUTPUT", "table").output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test]
async fn tables_show_the_names_that_the_caller_may_read() {
    let world = World::new().await.unwrap();
    let host = &world.host;
    let key = world.host.administrator_key();
    let acme = world.acme.name();
    let ann = world.acme.account("ann", &[]).await.unwrap();
    let _session = world.session().await.unwrap();
    let sessions = table(with_key(host, key, &format!("-t {acme} session list"))).await;
    assert!(sessions.contains(&world.agent.principal.name) && !sessions.contains("prn_"), "{sessions}");
    let roles = table(with_key(host, key, &format!("-t {acme} role list"))).await;
    assert!(roles.contains("actions=tool.invoke") && !roles.contains('{'), "{roles}");

    let ids = vec![ann.principal.principal_id.clone(), world.agent.principal.principal_id.clone()];
    let request = v1::GetNamesRequest { tenant_id: String::new(), ids: ids.clone() };
    let names =
        ann.client(host).unwrap().authentication().get_names(request).await.unwrap().into_inner().names;
    assert_eq!(names, [(ids[0].clone(), "ann".to_owned())].into());
    let denied = json_of(aesp_for(&world, &["audit", "search", "--outcome", "denied"])).await.unwrap();
    assert_eq!(denied["events"], serde_json::json!([]));

    json_of(with_key(host, key, "tenant create other")).await.unwrap();
    let eve = json_of(with_key(host, key, "-t other account create eve --role tenant-admin")).await.unwrap();
    let eve =
        Account { principal: v1::Principal::default(), api_key: eve["api_key"].as_str().unwrap().into() };
    let ids = [ids, vec![world.acme.id().to_owned()]].concat();
    let request = v1::GetNamesRequest { tenant_id: acme.into(), ids };
    let names =
        eve.client(host).unwrap().authentication().get_names(request).await.unwrap().into_inner().names;
    assert!(names.is_empty(), "{names:?}");
}

#[tokio::test]
async fn what_one_command_prints_the_next_one_takes() {
    let world = World::new().await.unwrap();
    let shown = json_of(aesp_for(&world, &["tool", "show", "echo"])).await.unwrap();
    let version = shown["contract_version"].as_str().unwrap();
    let attached = format!("echo@{version}");
    for named in [&["echo", version][..], &[&attached], &["echo", "--contract", version]] {
        assert_eq!(json_of(aesp_for(&world, &[&["tool", "show"], named].concat())).await.unwrap(), shown);
    }
    assert!(fails(aesp_for(&world, &["tool", "show", &attached, "9.0.0"])).await.contains("two versions"));
    assert!(
        fails(aesp_for(&world, &["tool", "retire", "echo", "--reason", "x"])).await.contains("which version")
    );

    until("a checkpoint verifies with the printed key", async || {
        let keys = json_of(aesp_for(&world, &["audit", "key", "status"])).await?;
        let verifier: aesp_merkle::Verifier =
            keys["keys"][0]["verifier_key"].as_str().unwrap_or_default().parse()?;
        let head =
            json_of(aesp_for(&world, &["audit", "checkpoint", "--log-key", &verifier.to_string()])).await?;
        verifier.open(head["note"].as_str().unwrap())?;
        Ok(())
    })
    .await
    .unwrap();
}

/// Returns the commands in the messages of the source files below `path` that have no placeholder.
fn hints(path: &Path, found: &mut BTreeSet<String>) {
    if path.file_stem().is_some_and(|name| name == "tests") {
        return;
    }
    if path.is_dir() {
        return fs::read_dir(path).unwrap().for_each(|entry| hints(&entry.unwrap().path(), found));
    }
    if path.extension().is_some_and(|kind| kind == "rs") {
        for text in fs::read_to_string(path).unwrap().split(": aesp ").skip(1) {
            let command = text.split(['"', ';', ',']).next().unwrap();
            let command =
                [" shows ", " explains "].iter().fold(command, |text, verb| text.split(verb).next().unwrap());
            if command.bytes().all(|byte| byte.is_ascii_lowercase() || b" -".contains(&byte)) {
                found.insert(command.to_owned());
            }
        }
    }
}

#[tokio::test]
async fn every_command_in_a_remedy_runs_or_asks_for_its_arguments() {
    let world = World::new().await.unwrap();
    let mut found = BTreeSet::new();
    for folder in ["actors", "cluster", "node", "proto", "storage"] {
        hints(&Path::new(env!("AESP_REPOSITORY")).join(folder), &mut found);
    }
    assert!(found.len() > 20, "{found:?}");
    let mut wrong = Vec::new();
    // These serve until they are stopped.
    for line in found.iter().filter(|line| !["node", "dev"].contains(&line.as_str())) {
        let mut command = with_key(&world.host, world.host.administrator_key(), line);
        command.env("AESP_PROFILE", world.host.folder().join("profile.toml")).stdin(Stdio::null());
        let output = soon(line, command.kill_on_drop(true).output()).await.unwrap().unwrap();
        let said = String::from_utf8_lossy(&output.stderr);
        // A refusal with a code is an answer. So is the question for an argument that only the reader knows.
        if !output.status.success() && !said.contains(r#""code":"#) && !said.contains(" required ") {
            wrong.push(format!("aesp {line}: {}", said.lines().next().unwrap_or_default()));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
