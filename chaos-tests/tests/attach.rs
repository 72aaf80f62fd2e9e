//! `aesp-chaos run --attach` as an operator uses it: on a cluster that it did not start, and that somebody else breaks.

use std::fs;

use aesp_tests::{Trio, nodes, until};
use anyhow::ensure;
use serde_json::Value;
use tokio::process::Command;

const CHAOS: &str = env!("CARGO_BIN_EXE_aesp-chaos");

#[tokio::test]
async fn an_attached_run_sees_the_pause_of_a_killed_node_and_no_violation() {
    let mut trio = Trio::new().await.unwrap();
    let runtime = trio.nodes[0].issue("chaos").await.unwrap();
    let out = trio.site.folder().join("out");
    let mut run = Command::new(CHAOS);
    run.args(["run", "--seconds", "8", "--runtime-identity", &runtime.identity]);
    run.arg("--runtime-certificate").arg(&runtime.certificate).arg("--runtime-key").arg(&runtime.key);
    run.arg("--ca").arg(trio.site.ca()).arg("--out").arg(&out);
    for node in &trio.nodes {
        run.args(["--attach", &node.url()]);
    }
    let mut run = run.env("AESP_API_KEY", trio.site.administrator_key()).kill_on_drop(true).spawn().unwrap();

    until("every node has its part of the twelve sessions", async || {
        let nodes = nodes(&trio.administrator).await?;
        ensure!(nodes.iter().all(|node| node.sessions >= 4), "{nodes:?}");
        Ok(())
    })
    .await
    .unwrap();
    trio.nodes[2].process().kill().await.unwrap();
    assert_eq!(run.wait().await.unwrap().code(), Some(0));

    let report: Value = serde_json::from_slice(&fs::read(out.join("chaos.json")).unwrap()).unwrap();
    assert!(report[0]["checked"]["effects"].as_u64().unwrap() > 0, "{report}");
    assert!(report[0]["longest_pause_ms"].as_u64().unwrap() > 1_000, "the kill went unnoticed: {report}");
    let shown = Command::new(CHAOS).arg("report").arg(out.join("chaos.json")).output().await.unwrap();
    assert_eq!(shown.stdout, fs::read(out.join("chaos.md")).unwrap());
}
