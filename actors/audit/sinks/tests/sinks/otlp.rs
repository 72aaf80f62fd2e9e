//! Against oteltap, a receiver of OpenTelemetry.

use std::fs;

use aesp_counterpart::{Process, program, reserve_port};
use aesp_sinks::Kind;
use serde_json::Value;
use tokio::process::Command;

use crate::{
    fixture::{TENANT, World, sink, until, until_cause},
    raw::{Deed, Raw},
};

#[tokio::test(flavor = "multi_thread")]
async fn a_collector_understands_the_records() {
    let Some(program) = program("AESP_OTELTAP_BIN", "oteltap", "oteltap") else { return };
    let world = World::new().await;
    let port = reserve_port().unwrap();
    let log = world.folder.path().join("log");
    let mut command = Command::new(program);
    command.arg("--port").arg(port.to_string()).env("PYTHONUNBUFFERED", "1");
    let server = Process::start(command, &log).unwrap();
    server.listening(port).await.unwrap();
    let running = world.start(&[sink(Kind::Otlp, format!("http://127.0.0.1:{port}"))], &[TENANT]).await;
    let sent = world.grow(&running, TENANT, 3).await;
    until("all have come", async || {
        let text = fs::read_to_string(&log).unwrap();
        sent.iter().all(|id| text.contains(id))
    })
    .await;
    let text = fs::read_to_string(&log).unwrap();
    let line = text.lines().find(|line| line.contains(&sent[0])).unwrap();
    for part in ["tool.0", "informational", "aesp.event_type", "TOOL_INVOCATION", "aesp.event_id"] {
        assert!(text.contains(part), "{part} in {line}");
    }
    assert!(serde_json::from_str::<Value>(line).is_ok(), "{line}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_partial_success_is_never_sent_again() {
    let world = World::new().await;
    // ExportLogsServiceResponse { partial_success { rejected_log_records: 1, error_message: "no" } }
    let rejected = "\n\u{6}\u{8}\u{1}\u{12}\u{2}no";
    let raw = Raw::start(vec![Deed::status("200 OK", "", rejected)], Deed::status("200 OK", "", "")).await;
    // More than are ever put aside in a row without a pause.
    let sent = world.log(TENANT, &["tool.a"; 30]).await;
    let mut config = sink(Kind::Otlp, format!("http://127.0.0.1:{}/otel", raw.port));
    config.batch_events = 30;
    config.batch_ms = 1_000;
    let running = world.start(&[config], &[TENANT]).await;
    until("they are put aside", async || running.sinks.own_report("soc").unwrap().refused == 30).await;
    world.grow(&running, TENANT, 1).await;
    until("the next is taken", async || running.sinks.own_report("soc").unwrap().taken >= 1).await;
    let dead = running.sinks.dead_letters("soc", TENANT, None, 100).await.unwrap();
    assert_eq!(dead.iter().map(|dead| dead.event).collect::<Vec<_>>(), sent);
    assert_eq!(dead[0].why, "1 of 30 records in its batch were rejected: no");
    let asked = raw.asked();
    assert!(asked[0].head.starts_with("POST /otel/v1/logs "));
    for id in sent.iter().map(ToString::to_string) {
        // A dead letter's own event names it, but not as the id of a record.
        let copies = asked
            .iter()
            .filter(|one| String::from_utf8_lossy(&one.body).contains(&format!("\"event_id\":\"{id}\"")));
        assert_eq!(copies.count(), 1);
    }
    until_cause(&running, "").await;
}
