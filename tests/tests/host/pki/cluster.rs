//! Three nodes with certificates of one PKI, which is unavailable for a while.

use aesp_sdk::v1;
use aesp_tests::{Bao, Site, Trio, bao, command::json_of, peers, scrape, until};
use anyhow::ensure;
use serde_json::Value;

use super::{add_authority, echo, own, settings};

#[tokio::test]
async fn nodes_serve_on_while_the_issuer_is_unavailable_say_so_and_renew_when_it_is_back() {
    if let Err(error) = bao::binary() {
        return peers::skip(&error.to_string());
    }
    let mut bao = Bao::start().await.unwrap();
    let root = bao.pki().await.unwrap();
    let token = bao.token("token", &["-period=1h"]).await.unwrap();
    let site = Site::cluster(settings(&bao, &token)).await.unwrap();
    add_authority(&site.ca(), &root);
    let trio = Trio::on(site).await.unwrap();
    let _workers = trio.workers(|runtime| runtime.tool("echo", async |_, args| Ok(args))).await.unwrap();
    let administer = async |arguments: &[&str]| {
        let mut command = trio.nodes[1].command();
        command.env("AESP_API_KEY", trio.site.administrator_key()).args(arguments);
        json_of(command).await
    };
    let certificates = async |what: &str, wanted: &dyn Fn(usize, &Value) -> bool| {
        until(what, async || {
            let status = administer(&["pki", "status"]).await?;
            let own: Vec<Value> = (0..3).map(|node| own(&status, node)).collect();
            ensure!(own.iter().enumerate().all(|(node, one)| wanted(node, one)), "{status}");
            Ok(own)
        })
        .await
        .unwrap()
    };
    let before = certificates("each node reports its certificate, at any", &|_, one| {
        one["state"] == "good" && one["renewed_by"] == "vault"
    })
    .await;

    bao.kill().await.unwrap();
    let asked = administer(&["pki", "renew"]).await.unwrap();
    assert_eq!(asked["nodes"].as_array().map(Vec::len), Some(3), "{asked}");
    let failing = |node: usize, one: &Value| {
        one["failures"].as_u64() >= Some(2)
            && one["state"] == "good"
            && one["serial"] == before[node]["serial"]
    };
    let reported = certificates("each node says that it tries in vain", &failing).await;
    assert!(
        reported[0]["trouble"].as_str().is_some_and(|why| why.contains("unreachable")),
        "{}",
        reported[0]
    );
    for node in 0..3 {
        let session = trio.session(node).await.expect("a new connection to every node");
        echo(&session, "as before").await.unwrap();
        assert!(
            scrape(&trio.nodes[node], "aesp_pki_renewals_total{outcome=\"failed\"}").await.unwrap() >= 2.0
        );
        assert!(scrape(&trio.nodes[node], "aesp_pki_certificate_not_after_seconds").await.unwrap() > 1e9);
    }
    until("each node has put it on record, once", async || {
        let query = v1::QueryEventsRequest { action: "pki.renewal_failed".into(), ..Default::default() };
        let events = trio.administrator.audit().query_events(query).await?.into_inner().events;
        ensure!(events.len() == 3, "{events:?}");
        Ok(())
    })
    .await
    .unwrap();

    bao.restart().await.unwrap();
    certificates("each node has another certificate, by itself", &|node, one| {
        one["failures"].as_u64().unwrap_or_default() == 0 && one["serial"] != before[node]["serial"]
    })
    .await;
    echo(&trio.session(2).await.unwrap(), "renewed").await.unwrap();
}
