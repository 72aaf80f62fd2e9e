//! Each check of the platform fails, and passes after its remedy.

use aesp_counterpart::bao::{self, Bao};
use aesp_tests::{HostOptions, Site, peers};

use super::*;
use crate::{
    audit_sinks::receiver,
    backup,
    witnesses::{Witness, append, platform_log},
};

const CONFIGURED: [&str; 7] = [
    "certificate-revocation",
    "witnesses",
    "log-anchors",
    "audit-sinks",
    "alert-receivers",
    "threat-feeds",
    "backup-age",
];

#[tokio::test]
async fn each_check_of_the_platform_fails_and_passes_after_its_remedy() {
    let site = Site::cluster(vec!["pki.issuer=authority".into()]).await.unwrap();
    let mut node = site.node_with("n1", &["tls.crls=".into()]).await.unwrap();
    let operator = Operator::of(&node, "");
    for id in CONFIGURED.into_iter().chain(["redundancy", "key-manager"]) {
        operator.becomes(id, "fail").await;
    }
    operator.renews("master-key-age", &["key rotate"]).await;
    operator.renews("log-key-age", &["audit key rotate"]).await;
    operator.renews("certificate-age", &["pki renew"]).await;
    let mended = operator.mended;

    let folder = site.folder().display();
    let administrator = node.administrator().unwrap();
    let log = until("there is a platform log", async || {
        let log = platform_log(&administrator).await?;
        ensure!(
            aesp_merkle::Checkpoint::open(
                &log.checkpoint,
                log.log_key.parse::<aesp_merkle::Verifier>()?.public()
            )
            .is_ok()
        );
        Ok(log)
    });
    let mut witness = Witness::new(&site, "w1").await;
    witness.start(&site, &log.await.unwrap().log_key).await;
    let (port, _inside) = receiver().await;
    std::fs::write(site.folder().join("secret"), "a secret of the test").unwrap();
    std::fs::write(site.folder().join("feed.txt"), "listed.example\n").unwrap();
    let hook =
        format!("kind = 'webhook'\ntarget = 'http://127.0.0.1:{port}/'\nsecret = 'file:{folder}/secret'\n");
    append(&site, &format!("\n[audit]\nwitness_quorum = 1\n{}", witness.section(&site.ca())));
    append(
        &site,
        &format!(
            "[[audit.sinks]]\nname = 'soc'\n{hook}[alerts]\ndefault = ['ops']\n[[alerts.receivers]]\nname = 'ops'\n{hook}"
        ),
    );
    append(
        &site,
        &format!(
            "[audit.anchor]\ntarget = 'file://{folder}/anchors'\n[threat.feeds.own]\nfile = '{folder}/feed.txt'\n"
        ),
    );
    let archive = format!("file://{folder}/archive");
    append(&site, &format!("[backup]\ntarget = '{archive}'\nsegment_seconds = 1\ndrill_hours = 0\n"));
    node.process().stop().await.unwrap();
    let node = site.node("n1").await.unwrap();
    let operator = Operator { mended, ..Operator::of(&node, "") };
    for id in CONFIGURED {
        operator.passes(id).await;
    }
    operator.fails("restore-drill", "drill").await;
    json_of(backup::aesp(&node, &archive, &["drill"])).await.unwrap();
    operator.passes("restore-drill").await;
    let _second = site.node("n2").await.unwrap();
    operator.passes("redundancy").await;

    // The first needs another Host, and the second another binary.
    assert_eq!(operator.others(true).await, ["key-manager", "fips-module"]);
    assert_eq!(operator.check("fips-module").await["evidence"][0], "n1: the binary has no FIPS module");
    if let Err(error) = bao::binary() {
        return peers::skip(&error.to_string());
    }
    let bao = Bao::start().await.unwrap();
    let init = bao.settings(&bao.token("token", &["-period=1h"]).await.unwrap());
    let managed = Host::with(HostOptions { init, ..HostOptions::default() }).await.unwrap();
    let alone = Operator::of(&managed, "");
    alone.passes("key-manager").await;
    alone.passes("certificate-age").await;
    assert_eq!(alone.check("redundancy").await["evidence"][0], "nodes: 1");
}
