//! The command line on an ordinary day: lock-outs, times, names and files.

use std::{fs, process::Stdio};

use aesp_proto::{Clock, SystemClock};
use aesp_tests::{Host, Trio, World, command::json_of, soon, until};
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
    let (host, folder) = (&world.host, world.host.folder());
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
