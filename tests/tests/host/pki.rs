//! Certificates from the PKI that an organisation has: OpenBao.

mod acme;
mod clients;
mod cluster;
mod people;
mod refusals;

use std::{
    collections::BTreeSet,
    fs::OpenOptions,
    io::Write,
    path::{Path, PathBuf},
    time::Duration,
};

use aesp_sdk::{Enrolment, Error, ErrorCode, Session, v1};
use aesp_tests::{Bao, HostOptions, Worker, World, bao, command::json_of, peers, scrape, soon, until};
use anyhow::ensure;
use serde_json::{Value, json};
use tokio::time::Instant;

/// The shortest life that can be configured.
const LIFE: u64 = 10;

/// A Host that gets its certificate, and those of Runtimes, from an OpenBao of its own, and follows its revocation list.
struct Governed {
    bao: Bao,
    world: World,
}

impl Governed {
    async fn new(settings: &[String]) -> Option<Self> {
        if let Err(error) = bao::binary() {
            peers::skip(&error.to_string());
            return None;
        }
        let bao = Bao::start().await.unwrap();
        let root = bao.pki().await.unwrap();
        let token = bao.token("token", &["-period=1h"]).await.unwrap();
        let mut world = World::with(HostOptions::default()).await.unwrap();
        add_authority(&world.host.ca(), &root);
        let lists = [format!("pki.crls={}/v1/pki/crl", bao.address()), "pki.crl_seconds=1".into()];
        let all = self::settings(&bao, &token).into_iter().chain(lists).chain(settings.iter().cloned());
        all.for_each(|setting| world.host.set(setting));
        world.host.process().stop().await.unwrap();
        world.host.restart().await.unwrap();
        Some(Self { bao, world })
    }

    async fn run(&self, key: Option<&str>, arguments: &[&str]) -> anyhow::Result<Value> {
        let mut command = self.world.host.command();
        if let Some(key) = key {
            command.env("AESP_API_KEY", key);
        }
        command.args(arguments);
        json_of(command).await
    }

    async fn administer(&self, arguments: &[&str]) -> Value {
        self.run(Some(self.world.host.administrator_key()), arguments).await.unwrap()
    }

    /// Registers a Runtime and makes a join token for it.
    async fn invite(&self, runtime_id: &str) -> Value {
        let identity = format!("spiffe://aesp.local/runtime/{runtime_id}");
        let register = ["runtime", "register", runtime_id, "--identity", &identity, "--serves", "acme"];
        self.administer(&register).await;
        self.administer(&["runtime", "join-token", runtime_id]).await
    }

    fn folder(&self, name: &str) -> PathBuf {
        self.world.host.folder().join(name)
    }

    async fn enrol(&self, invitation: &Value, folder: &Path) -> anyhow::Result<Value> {
        let token = &invitation["join_token"];
        let authority = &invitation["ca_fingerprint"];
        let token = token.as_str().unwrap();
        let authority = authority.as_str().unwrap();
        let folder = folder.display().to_string();
        let enrol = ["runtime", "enrol", "--dir", &folder, "--token", token, "--ca-fingerprint", authority];
        self.run(None, &enrol).await
    }

    async fn serve(&self, folder: &Path) -> Worker {
        let runtime = Enrolment::open(folder).unwrap().runtime().unwrap();
        let runtime = runtime.endpoint(self.world.host.endpoint()).tool("echo", async |_, args| Ok(args));
        Worker::start(runtime).await.unwrap()
    }

    /// Returns what the node says of its own certificate.
    async fn own(&self) -> Value {
        own(&self.administer(&["pki", "status"]).await, 0)
    }
}

/// Returns what a node gets its certificate from an OpenBao by.
fn settings(bao: &Bao, token: &Path) -> Vec<String> {
    vec![
        "pki.issuer=vault".into(),
        format!("pki.vault.access.address={}", bao.address()),
        format!("pki.vault.access.token=file:{}", token.display()),
    ]
}

/// Has nodes trust an authority beside the development authority, and the clients of these tests as well.
fn add_authority(file: &Path, root: &str) {
    let mut authorities = OpenOptions::new().append(true).open(file).unwrap();
    authorities.write_all(format!("{}\n", root.trim()).as_bytes()).unwrap();
}

/// Returns what a status says of the certificate of its node of this number.
fn own(status: &Value, node: usize) -> Value {
    let certificates = status["nodes"][node]["certificates"].as_array().cloned().unwrap_or_default();
    certificates.into_iter().find(|one| one["purpose"] == "node").unwrap_or_default()
}

async fn echo(session: &Session, text: &str) -> Result<Value, Error> {
    session.call("echo", json!({ "text": text })).await?.into_content()
}

#[tokio::test]
async fn certificates_of_seconds_are_renewed_while_calls_run_and_none_fails() {
    let lives = [format!("pki.node_life_seconds={LIFE}"), format!("pki.runtime_life_seconds={LIFE}")];
    let Some(governed) = Governed::new(&lives).await else { return };
    let folder = governed.folder("runtime");
    let invitation = governed.invite("git-1").await;
    governed.enrol(&invitation, &folder).await.unwrap();
    let _worker = governed.serve(&folder).await;
    let session = governed.world.session().await.unwrap();
    let began = Instant::now();
    let end = Duration::from_secs(LIFE + 4);
    let first = Enrolment::open(&folder).unwrap().not_after_ms();
    let mut made = 0;
    let mut connections = 0;
    let mut certificates = BTreeSet::new();
    while began.elapsed() < end {
        let answered = soon("a call", echo(&session, "on")).await.unwrap();
        answered.unwrap_or_else(|error| panic!("call {made} after {:?}: {error:?}", began.elapsed()));
        made += 1;
        // The connection that is there says nothing about new ones.
        if began.elapsed() > Duration::from_secs(connections) {
            certificates.insert(governed.own().await["serial"].to_string());
            connections += 1;
        }
    }
    assert!(made > 100, "only {made} calls");
    assert!(certificates.len() > 1, "{certificates:?}");
    let renewals = scrape(&governed.world.host, "aesp_pki_renewals_total").await.unwrap();
    assert!(renewals >= 1.0, "{renewals} renewals");
    assert!(Enrolment::open(&folder).unwrap().not_after_ms() > first, "the Runtime has another one, too");
}

#[tokio::test]
async fn a_runtime_enrols_once_by_its_token_and_is_refused_when_its_certificate_is_revoked() {
    let Some(governed) = Governed::new(&[]).await else { return };
    let folder = governed.folder("runtime");
    let invitation = governed.invite("git-1").await;
    let enrolled = governed.enrol(&invitation, &folder).await.unwrap();
    assert_eq!(enrolled["identity"], "spiffe://aesp.local/runtime/git-1");
    let worker = governed.serve(&folder).await;
    let session = governed.world.session().await.unwrap();
    echo(&session, "enrolled").await.unwrap();

    let again = governed.enrol(&invitation, &governed.folder("thief")).await.unwrap_err().to_string();
    assert!(again.contains("used before"), "{again}");
    let tokens = governed.administer(&["runtime", "join-tokens"]).await;
    assert_eq!(tokens["tokens"][0]["state"], "used", "{tokens}");
    // No certificate of a node can be got this way.
    let identity = "spiffe://aesp.local/node/n9";
    governed.administer(&["runtime", "register", "n9", "--identity", identity, "--serves", "acme"]).await;
    let key = Some(governed.world.host.administrator_key());
    let refused = governed.run(key, &["runtime", "join-token", "n9"]).await.unwrap_err().to_string();
    assert!(refused.contains("identity of a node"), "{refused}");

    until("the status shows everything", async || {
        let status = governed.administer(&["pki", "status"]).await;
        let node = &status["nodes"][0];
        let runtime = &status["runtimes"][0];
        ensure!(runtime["runtime_id"] == "git-1" && runtime["state"] == "good", "{status}");
        let lists = node["revocation"].as_array().cloned().unwrap_or_default();
        ensure!(node["issuer"] == "vault" && lists.len() == 2, "{status}");
        ensure!(lists.iter().all(|list| list["state"] == "good"), "{status}");
        Ok(())
    })
    .await
    .unwrap();
    // Somebody may have seen the node's key.
    let before = governed.own().await;
    assert_eq!((&before["renewed_by"], &before["state"]), (&json!("vault"), &json!("good")), "{before}");
    governed.administer(&["pki", "renew"]).await;
    until("the node has another key", async || {
        let own = governed.own().await;
        ensure!(own["key_pin"] != before["key_pin"] && own["serial"] != before["serial"], "{own}");
        Ok(())
    })
    .await
    .unwrap();
    echo(&session, "as before").await.unwrap();

    let status = governed.administer(&["pki", "status"]).await;
    let serial = status["runtimes"][0]["serial"].as_str().unwrap().to_owned();
    let serial = if serial.len() % 2 == 0 { serial } else { format!("0{serial}") };
    let bytes: Vec<_> = serial.as_bytes().chunks(2).map(|byte| String::from_utf8_lossy(byte)).collect();
    let named = format!("serial_number={}", bytes.join(":"));
    governed.bao.run(&["write", "pki/revoke", &named]).await.unwrap();
    let revoked = Instant::now();
    let connected = async || {
        let request = v1::ListRuntimesRequest { tenant_id: "acme".into() };
        let listed = governed.world.administrator.runtimes().list_runtimes(request).await?;
        Ok::<_, anyhow::Error>(listed.into_inner().runtimes)
    };
    until("the Runtime is cut off", async || {
        let runtimes = connected().await?;
        ensure!(runtimes.is_empty(), "{runtimes:?}");
        Ok(())
    })
    .await
    .unwrap();
    assert!(revoked.elapsed() < Duration::from_secs(6), "{:?}", revoked.elapsed());
    // Nor does the certificate bring the next one.
    let renewed =
        Enrolment::open(&folder).unwrap().renew(&[governed.world.host.endpoint()]).await.unwrap_err();
    assert!(
        [ErrorCode::CertificateInvalid, ErrorCode::TransportError].contains(&renewed.code()),
        "{renewed:?}"
    );
    drop(worker);

    let query = v1::QueryEventsRequest { action: "runtime.enrol".into(), ..Default::default() };
    let events = governed.world.administrator.audit().query_events(query).await.unwrap().into_inner().events;
    assert!(events.iter().any(|event| event.resource == "runtime:git-1"), "{events:?}");
}
