//! What release 0.2.0 added: privacy, cost, threats, compliance, and blocks of audit events and of the search index.

use aesp_sdk::{Credentials, ErrorCode};
use aesp_storage::Kind;
use aesp_tests::{HOUR, McpClient, command::json_of};
use serde_json::json;

use super::{Released, V0_2};
use crate::{mcp_servers::calls, support::refused};

#[tokio::test]
async fn masking_consent_and_the_rest_of_a_budget_still_hold() {
    let released = Released::unpack(V0_2).await;
    let nodes = released.start(&["a"]).await;
    let host = &nodes[0];
    let _bridge = released.bridge(host).await;

    let mcp = McpClient::new(host, Some(released.key("agent")), None).unwrap();
    let read = calls(&mcp, "s_read", json!({ "path": "ada@example.org EMP-123456" })).await;
    let text = read["content"][0]["text"].as_str().unwrap();
    assert!(text.starts_with("the lines of <EMAIL_ADDRESS_") && text.ends_with("> [EMPLOYEE_ID]"), "{text}");

    let client = |account| host.client(Credentials::ApiKey(released.key(account).into())).unwrap();
    let agent = client("agent").session(HOUR).await.unwrap();
    let withdrawn = agent.call("advertise", json!({ "customer": "C-18" })).await;
    refused(withdrawn, &[ErrorCode::ComplianceViolation]);

    // The budget covers two calls, and the release made one.
    let frugal = client("frugal").session(HOUR).await.unwrap();
    frugal.call("s_stat", json!({})).await.unwrap();
    refused(frugal.call("s_stat", json!({})).await, &[ErrorCode::QuotaExceeded]);
}

#[tokio::test]
async fn requests_incidents_and_compliance_results_are_read() {
    let released = Released::unpack(V0_2).await;
    let nodes = released.start(&["a"]).await;
    let usage = "key,resource,quantity,unit,time,cost,cost_center\ninv-1,gpu,12,hour,2024-03-30,30.00,labs\n";
    std::fs::write(released.file("usage.csv"), usage).unwrap();
    for (line, expected) in [
        ("-t acme privacy request list", "C-17"),
        ("-t acme cost budget list", r#""spent_micros":1000000"#),
        ("-t acme cost record usage.csv", r#""recorded_before":1"#),
        ("-t acme cost credit 5 --month 2024-03 --reason wrong", r#""period":"2024-04""#),
        // The call that the release has rolled up, less that credit.
        ("-t acme cost close 2024-04", r#""total":"-4.00""#),
        ("-t acme incident list", "named a listed destination"),
        ("-t acme compliance framework list", "Our security standard"),
        ("-t acme compliance status --framework internal", r#""limit":"90d""#),
        ("-t acme compliance report --framework soc2", "planned"),
        ("-t acme compliance report --framework pci-dss", "recorded without evidence"),
        ("-t sandbox compliance status", r#""profiles":["gdpr"]"#),
    ] {
        released.shows(&nodes[0], line, expected).await;
    }
}

#[tokio::test]
async fn the_cost_statement_verifies() {
    let released = Released::unpack(V0_2).await;
    let verified = json_of(released.offline("cost verify statement.json audit.jsonl")).await.unwrap();
    assert_eq!(verified["total"], "30.00", "{verified}");

    // The release has rotated the log's key, and its export's header has both.
    let export = std::fs::read_to_string(released.file("audit.jsonl")).unwrap();
    let header: serde_json::Value = serde_json::from_str(export.lines().next().unwrap()).unwrap();
    for number in 0..2 {
        let key = header["log_keys"][number]["public"].as_str().unwrap();
        let verify = released.offline(&format!("cost verify statement.json audit.jsonl --log-key {key}"));
        assert_eq!(json_of(verify).await.unwrap()["trusted"], true);
    }
}

#[tokio::test]
async fn the_evidence_bundle_verifies() {
    let released = Released::unpack_archive(V0_2, "bundle.tar.xz", "administrator").await;
    let key = std::fs::read_to_string(released.file("log-key.txt")).unwrap();
    let verify = released.offline(&format!("compliance verify bundle --log-key {key}"));
    let verified = json_of(verify).await.unwrap();
    assert!(verified["trusted"] == true && verified["events"].as_u64() > Some(0), "{verified}");
}

#[tokio::test]
async fn packed_events_are_found_through_a_block_of_the_search_index() {
    let released = Released::unpack_index(V0_2).await;
    let rows = released.rows().await;
    // A leaf never begins with a zero byte, and a block of leaves does.
    assert!(rows.iter().any(|row| row.kind == Kind::AUDIT_EVENT.to_bytes() && row.value[0] == 0));
    assert_eq!(rows.iter().filter(|row| row.kind == Kind::SEARCH_BLOCK.to_bytes()).count(), 4_096);

    // The earlier events are in a cold archive that the fixture lacks, so a search or a repair that reads the log fails.
    let nodes = released.start(&["a"]).await;
    let found = released.aesp(&nodes[0], "-t indexed audit search --text rare.event").await.unwrap();
    assert_eq!(found["events"].as_array().unwrap().len(), 2, "{found}");
    assert_eq!(found["index"]["segments"], 16, "{found}");
}
