//! Services that are configured and fail, keys that are old, and a node that differs from the one that evaluates.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicU16, AtomicUsize, Ordering::SeqCst},
    },
    time::Duration,
};

use aesp_counterpart::bao::{self, Bao};
use aesp_proto::{TenantId, parse_duration};
use aesp_tests::{Host, HostOptions, Site, peers, until};
use anyhow::ensure;
use axum::{Router, extract::State, http::StatusCode, routing::post};
use tokio::{
    net::TcpListener,
    time::{Instant, sleep},
};

use crate::{
    compliance::Operator,
    support::fails,
    witnesses::{Witness, append, platform_log},
};

/// A webhook that answers with a status of the test's choice, and counts what it has taken.
struct Hook {
    port: u16,
    status: AtomicU16,
    taken: AtomicUsize,
}

impl Hook {
    async fn start() -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let hook = Arc::new(Self { port, status: AtomicU16::new(200), taken: AtomicUsize::new(0) });
        let routes = Router::new().route("/", post(answer)).with_state(Arc::clone(&hook));
        tokio::spawn(async move { axum::serve(listener, routes).await.unwrap() });
        hook
    }

    fn section(&self, site: &Site, name: &str) -> String {
        let secret = site.folder().join("secret");
        fs::write(&secret, "a secret of the test").unwrap();
        let target = format!("http://127.0.0.1:{}/", self.port);
        format!(
            "name = '{name}'\nkind = 'webhook'\ntarget = '{target}'\nsecret = 'file:{}'\n",
            secret.display()
        )
    }
}

async fn answer(State(hook): State<Arc<Hook>>, _body: String) -> StatusCode {
    let status = StatusCode::from_u16(hook.status.load(SeqCst)).unwrap();
    hook.taken.fetch_add(status.is_success().into(), SeqCst);
    status
}

async fn receivers(operator: &Operator<'_>, receiver: &Hook) {
    let remedy = operator.showing("alert-receivers", "not_assessed", "has had no test").await;
    receiver.status.store(401, SeqCst);
    fails(operator.command(&remedy.command(0, &[("NAME", "ops")]))).await;
    let remedy = operator.failing("alert-receivers", "did not take").await;
    receiver.status.store(200, SeqCst);
    operator.run(&remedy.command(0, &[("NAME", "ops")])).await;
    assert!(receiver.taken.load(SeqCst) > 0);
    operator.passing("alert-receivers").await;

    operator.passing("alerts-routed").await;
    for (id, rule) in [("alerts-routed", "failed-authentications"), ("alert-receivers", "sink-failing")] {
        let silence = operator.run(&format!("alert silence alertname={rule} --for 30d --reason noisy")).await;
        let remedy = operator.failing(id, &format!("{rule} is silenced")).await;
        operator.run(&remedy.command(0, &[("SILENCE", silence["silence_id"].as_str().unwrap())])).await;
        operator.passing(id).await;
    }
}

/// Each request of the test is an event, which the sink is sent.
async fn dead_letters(operator: &Operator<'_>, sink: &Hook) {
    operator.passing("audit-sinks").await;
    sink.status.store(400, SeqCst);
    operator.failing("audit-sinks", "has dead letters").await;
    sink.status.store(200, SeqCst);
    let caught_up = until("the sink takes events again", async || {
        let taken = sink.taken.load(SeqCst);
        let status = operator.run("audit sink status soc").await;
        ensure!(status["trouble"] == "" && sink.taken.load(SeqCst) > taken, "{status}");
        Ok(())
    });
    caught_up.await.unwrap();
    let remedy = operator.failing("audit-sinks", "has dead letters").await;
    let tenant = TenantId::PLATFORM.to_string();
    let retry = remedy.command(0, &[("NAME", "soc"), ("TENANT", tenant.as_str())]);
    assert!(operator.run(&retry).await["delivered"].as_u64() > Some(0));
    operator.passing("audit-sinks").await;
}

async fn anchors_and_feeds(operator: &Operator<'_>) {
    operator.passing("log-anchors").await;
    operator.passing("threat-feeds").await;
    let anchors = operator.host.folder().join("anchors");
    fs::rename(&anchors, anchors.with_extension("moved")).unwrap();
    // An anchor that is written at this moment makes the folder again.
    while fs::write(&anchors, "a file in the folder's place").is_err() {
        drop(fs::remove_dir_all(&anchors));
    }
    fs::remove_file(operator.host.folder().join("feed.txt")).unwrap();
    operator.failing("log-anchors", "anchors don't arrive").await;
    operator.failing("threat-feeds", "n1: own fails").await;

    fs::remove_file(&anchors).unwrap();
    operator.write("feed.txt", "listed.example\nalso-listed.example\n");
    operator.passing("log-anchors").await;
    let anchored = operator.run("audit witnesses").await;
    assert!(anchors.join(anchored["anchor"]["object"].as_str().unwrap()).is_file(), "{anchored}");
    operator.showing("threat-feeds", "pass", "has 2 indicators").await;
}

async fn backups(operator: &Operator<'_>) {
    operator.passing("backup-age").await;
    let remedy = operator.failing("restore-drill", "never").await;
    operator.run(&remedy.command(0, &[])).await;
    operator.passing("restore-drill").await;

    let snapshots = operator.host.folder().join("archive/snapshots");
    let last_chunk = || {
        let folders = fs::read_dir(&snapshots).unwrap().map(|entry| entry.unwrap().path());
        folders.max().unwrap().join("chunks/00000000")
    };
    fs::remove_file(last_chunk()).unwrap();
    let remedy = operator.failing("backup-age", "chunks/00000000 is missing").await;
    operator.run(&remedy.command(0, &[])).await;
    operator.passing("backup-age").await;

    let whole = fs::read(last_chunk()).unwrap();
    fs::write(last_chunk(), vec![0; whole.len()]).unwrap();
    fails(operator.command("backup verify")).await;
    operator.failing("backup-age", "a verification failed").await;
    fs::write(last_chunk(), whole).unwrap();
    operator.run("backup verify").await;
    operator.passing("backup-age").await;

    fs::remove_dir_all(&snapshots).unwrap();
    assert_eq!(operator.run("backup status").await["trouble"], "");
    fails(operator.command("drill")).await;
    let drill = operator.failing("restore-drill", "did not pass").await;
    let remedy = operator.failing("backup-age", "no snapshot to restore").await;
    operator.run(&remedy.command(0, &[])).await;
    assert!(
        operator.run("backup list").await["backups"][0].is_object(),
        "the command waits for its snapshot"
    );
    operator.passing("backup-age").await;
    assert_eq!(operator.run(&drill.command(0, &[])).await["passed"], true);
    operator.passing("restore-drill").await;
}

async fn another_node(site: &Site, operator: &Operator<'_>) {
    operator.failing("redundancy", "nodes: 1").await;
    let other = ["audit.anchor.target=", "tls.crls=", "pki.ocsp_seconds=60"].map(String::from);
    let mut second = site.node_with("n2", &other).await.unwrap();
    operator.failing("log-anchors", "n2: no target is set").await;
    operator.showing("certificate-revocation", "not_assessed", "n2: OCSP").await;
    operator.failing("fips-module", "n2: the binary has no FIPS module").await;
    operator.passing("redundancy").await;
    operator.run("cluster drain n2").await;
    operator.failing("redundancy", "n2, which is drained").await;

    second.process().stop().await.unwrap();
    let _second = site.node("n2").await.unwrap();
    for id in ["redundancy", "certificate-revocation", "log-anchors"] {
        operator.passing(id).await;
    }
}

#[tokio::test]
async fn each_service_that_is_configured_and_fails_is_found_on_any_node() {
    let site = Site::cluster(Vec::new()).await.unwrap();
    let mut node = site.node("n1").await.unwrap();
    let checks = Operator::of(&node, "").checks().await;
    for id in ["witnesses", "log-anchors", "audit-sinks", "alert-receivers", "threat-feeds", "backup-age"] {
        assert!(checks.iter().any(|check| check["id"] == id && check["status"] == "fail"), "{id}");
    }
    let administrator = node.administrator().unwrap();
    let log = until("there is a platform log", async || {
        let log = platform_log(&administrator).await?;
        ensure!(!log.checkpoint.is_empty());
        Ok(log)
    });
    let log_key = log.await.unwrap().log_key;
    let mut witness = Witness::new(&site, "w1").await;
    witness.start(&site, &log_key).await;
    let sink = Hook::start().await;
    let receiver = Hook::start().await;
    let folder = site.folder().display();
    fs::write(site.folder().join("feed.txt"), "listed.example\n").unwrap();
    for section in [
        format!("\n[audit]\nwitness_quorum = 1\n{}", witness.section(&site.ca())),
        format!("[[audit.sinks]]\nbatch_ms = 20\n{}", sink.section(&site, "soc")),
        format!("[alerts]\ndefault = ['ops']\n[[alerts.receivers]]\n{}", receiver.section(&site, "ops")),
        format!("[audit.anchor]\ntarget = 'file://{folder}/anchors'\nevery_seconds = 1\n"),
        format!("[threat.feeds.own]\nfile = '{folder}/feed.txt'\ninterval_seconds = 1\n"),
        format!("[backup]\ntarget = 'file://{folder}/archive'\nsegment_seconds = 1\ndrill_hours = 0\n"),
    ] {
        append(&site, &section);
    }
    node.process().stop().await.unwrap();
    let node = site.node("n1").await.unwrap();
    let operator = Operator::of(&node, "");

    Box::pin(receivers(&operator, &receiver)).await;
    Box::pin(dead_letters(&operator, &sink)).await;
    Box::pin(anchors_and_feeds(&operator)).await;
    Box::pin(backups(&operator)).await;

    operator.passing("witnesses").await;
    witness.kill().await;
    operator.failing("witnesses", "0 of 1 cosign").await;
    let cosigned = operator.run("audit witnesses").await["cosigned_size"].as_u64();
    witness.start(&site, &log_key).await;
    operator.passing("witnesses").await;
    assert!(operator.run("audit witnesses").await["cosigned_size"].as_u64() > cosigned);

    Box::pin(another_node(&site, &operator)).await;
}

async fn age(operator: &Operator<'_>, id: &str) -> Duration {
    let check = operator.check(id).await;
    let (_, age) = check["evidence"][0].as_str().unwrap().rsplit_once(' ').unwrap();
    parse_duration(age).unwrap_or_else(|_| panic!("{check}"))
}

/// Sees the check fail by a limit, and its remedy make a new key or certificate. Ages are shown in whole seconds.
async fn renews(operator: &Operator<'_>, id: &str) {
    operator.run(&format!("compliance limit {id} 2s")).await;
    let remedy = operator.failing(id, "").await;
    let before = age(operator, id).await;
    let began = Instant::now();
    operator.run(&remedy.command(0, &[])).await;
    let renewed = until(id, async || {
        let if_unchanged = before + began.elapsed();
        ensure!(age(operator, id).await + Duration::from_secs(2) < if_unchanged);
        Ok(())
    });
    renewed.await.unwrap();
}

#[tokio::test]
async fn old_keys_are_renewed_and_a_list_that_cannot_be_loaded_fails() {
    let set = vec!["pki.issuer=authority".into()];
    let host = Host::with(HostOptions { set, ..HostOptions::default() }).await.unwrap();
    let has_aged = sleep(Duration::from_secs(6));
    let operator = Operator::of(&host, "");
    operator.failing("key-manager", "the key is a file").await;
    operator.passing("certificate-revocation").await;
    let list = host.folder().join("data/pki/ca.crl");
    let good = fs::read(&list).unwrap();
    fs::write(&list, &good[..good.len() / 2]).unwrap();
    operator.failing("certificate-revocation", "can't be loaded").await;
    operator.failing("certificate-age", "can't be loaded").await;
    fs::write(&list, good).unwrap();
    operator.passing("certificate-revocation").await;
    operator.passing("certificate-age").await;

    has_aged.await;
    for id in ["log-key-age", "certificate-age", "master-key-age"] {
        renews(&operator, id).await;
    }
}

#[tokio::test]
async fn a_key_manager_that_is_down_fails_until_it_answers() {
    if let Err(error) = bao::binary() {
        return peers::skip(&error.to_string());
    }
    let mut bao = Bao::start().await.unwrap();
    let init = bao.settings(&bao.token("token", &["-period=1h"]).await.unwrap());
    let host = Host::with(HostOptions { init, ..HostOptions::default() }).await.unwrap();
    let operator = Operator::of(&host, "");
    operator.passing("key-manager").await;
    bao.kill().await.unwrap();
    operator.failing("key-manager", "can't be used").await;
    bao.restart().await.unwrap();
    operator.passing("key-manager").await;
    operator.run("tenant create needs-the-master-key").await;
}
