//! Ordinary operation wakes nobody.

use std::net::SocketAddr;

use aesp_proto::{Clock, SystemClock};
use aesp_sdk::v1;
use aesp_tests::{HOUR, Host, Trio, balanced, on_lmdb, scrape, until};
use anyhow::ensure;
use tokio::{io::AsyncWriteExt, net::TcpStream};

use crate::backup;

/// One wrong event is enough, so the test needn't last as long as the real thresholds take.
const STRICT: &str = "[builtin.failed-authentications]\ncount = 1\n[builtin.repeated-denials]\ncount = 1\n";
const OWN_GOSSIP: &str = r#"aesp_gossip_rejected_datagrams_total{reason="own_incarnation"}"#;

/// Checks a port as load balancers do: one connects and closes, another closes during the TLS handshake.
async fn check_health(address: SocketAddr) {
    drop(TcpStream::connect(address).await.unwrap());
    TcpStream::connect(address).await.unwrap().write_all(b"\x16\x03\x01").await.unwrap();
}

async fn wait_for_event(host: &Host, action: &str) {
    let recorded = until(action, async || {
        let query = v1::QueryEventsRequest { action: action.into(), ..Default::default() };
        let events = host.administrator()?.audit().query_events(query).await?.into_inner().events;
        ensure!(!events.is_empty());
        Ok(())
    });
    recorded.await.unwrap();
}

#[tokio::test]
async fn a_rolling_restart_scaling_health_checks_and_an_idle_hour_raise_no_alert() {
    let began = SystemClock.now();
    let archive = tempfile::tempdir().unwrap();
    let settings = if on_lmdb() { backup::settings(archive.path()) } else { Vec::new() };
    let mut trio = Trio::with(settings).await.unwrap();
    let _workers = trio.workers(|runtime| runtime.tool("echo", async |_, args| Ok(args))).await.unwrap();
    for node in &mut trio.nodes {
        assert!(node.process().stop().await.unwrap().success());
        node.restart().await.unwrap();
        balanced(&trio.administrator, 3).await.unwrap();
    }
    let mut added = trio.site.node("n4").await.unwrap();
    balanced(&trio.administrator, 4).await.unwrap();
    assert!(added.process().stop().await.unwrap().success());
    balanced(&trio.administrator, 3).await.unwrap();

    let node = &trio.nodes[2];
    let heard = until("a restarted node hears its own gossip", async || {
        ensure!(scrape(node, OWN_GOSSIP).await? > 0.0);
        Ok(())
    });
    heard.await.unwrap();
    for address in [node.grpc(), node.https(), node.peers().unwrap()] {
        check_health(address).await;
    }
    wait_for_event(node, "tls.handshake").await;
    wait_for_event(node, "cluster.peer").await;

    let administrator = node.administrator().unwrap();
    for tenant_id in [String::new(), trio.acme.id().to_owned()] {
        // The rules run on the real log, and then for an hour without events.
        let to_ms = SystemClock.now().plus(HOUR).0;
        let replay = v1::TestAlertRulesRequest {
            tenant_id: tenant_id.clone(),
            text: STRICT.into(),
            from_ms: began.0,
            to_ms,
        };
        let replayed = administrator.alerts().test_alert_rules(replay).await.unwrap().into_inner();
        assert!(replayed.events > 0 && replayed.happened.is_empty(), "{replayed:?}");
        let all = v1::ListAlertsRequest { tenant_id, status: "all".into(), ..Default::default() };
        let alerts = administrator.alerts().list_alerts(all).await.unwrap().into_inner().alerts;
        assert!(alerts.is_empty(), "{alerts:?}");
    }
}
