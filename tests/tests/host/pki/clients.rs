//! Clients and Runtimes whose certificates `aesp pki keep` gets and renews.

use std::{fs, time::Duration};

use aesp_sdk::{Client, RuntimeState, Session};
use aesp_tests::{
    Certificate, HOUR, Pebble, Process, Worker, command::json_of, pebble, peers, scrape, soon, until,
};
use tokio::{
    process::Command,
    time::{Instant, sleep},
};

use super::{Governed, add_authority, echo};
use crate::certificates::connects;

/// A third of it is left for a renewal, on a busy machine.
const LIFE: Duration = Duration::from_secs(36);
const BOT: &str = "spiffe://aesp.local/client/bot";

/// A client and a Runtime. They share a certificate, for an ACME server reaches loopback by one name only.
struct Holder {
    keeper: Process,
    session: Session,
    worker: Worker,
}

impl Governed {
    /// Has OpenBao make certificates for `BOT` alone; returns the configuration by which to ask for them.
    async fn admit_bot(&self) -> String {
        let role = format!(
            "write pki/roles/bot key_type=ec require_cn=false use_csr_common_name=false use_csr_sans=false \
             allow_localhost=false allow_ip_sans=false server_flag=false allowed_uri_sans={BOT}"
        );
        self.bao.run(&role.split(' ').collect::<Vec<_>>()).await.unwrap();
        let policy = self.folder("bot.hcl");
        fs::write(&policy, r#"path "pki/sign/bot" { capabilities = ["update"] }"#).unwrap();
        self.bao.run(&["policy", "write", "bot", &policy.display().to_string()]).await.unwrap();
        let token = self.bao.token("bot", &["-policy=bot"]).await.unwrap();
        format!(
            "[pki]\nissuer = 'vault'\n[pki.vault]\nclient_role = 'bot'\naccess = {{ address = '{}', token = 'file:{}' }}",
            self.bao.address(),
            token.display()
        )
    }

    fn keep(&self, name: &str, identity: &str, config: &str) -> Command {
        let file = self.folder(&format!("{name}.toml"));
        fs::write(&file, config).unwrap();
        let mut command = self.world.host.command();
        command.env("AESP_CONFIG", file).args(["pki", "keep", "--identity", identity]);
        command.arg("--life-seconds").arg(LIFE.as_secs().to_string()).arg("--dir").arg(self.folder(name));
        command
    }

    async fn holder(&self, name: &str, identity: &str, config: &str) -> Holder {
        let host = &self.world.host;
        let agent = &self.world.agent.principal.principal_id;
        self.administer(&["runtime", "register", name, "--identity", identity, "--serves", "acme"]).await;
        self.administer(&["--tenant", "acme", "account", "bind-certificate", agent, "--identity", identity])
            .await;
        let log = self.folder(&format!("{name}.log"));
        let mut keeper = Process::start(self.keep(name, identity, config), &log).unwrap();
        keeper.line("the first one", |line| line.contains("a new certificate").then_some(())).await.unwrap();
        let file = self.folder(name).join("client.pem");
        let kept = Certificate {
            certificate: file.clone(),
            key: file,
            identity: identity.into(),
            serial: String::new(),
        };
        until("the Host knows the authority", async || Ok(connects(host, &kept).await?)).await.unwrap();
        let runtime = Worker::builder(host, name, &kept).unwrap().tool("echo", async |_, args| Ok(args));
        let worker = Worker::start(runtime).await.unwrap();
        let client =
            Client::builder(host.tls(Some(&kept)).unwrap()).endpoint(host.endpoint()).build().unwrap();
        let session = client.session(HOUR).await.unwrap();
        Holder { keeper, session, worker }
    }
}

#[tokio::test]
async fn clients_and_runtimes_outlive_their_certificates_from_openbao_and_acme_and_lose_no_connection() {
    if let Err(error) = pebble::binary() {
        return peers::skip(&error.to_string());
    }
    // Pebble has no revocation list, and with any list every issuer needs one.
    let Some(governed) = Governed::new(&["tls.crls=".into(), "pki.crls=".into()]).await else { return };
    let pebble = Pebble::with_life(LIFE).await.unwrap();
    add_authority(&governed.world.host.ca(), &pebble.root().await.unwrap());
    let vault = governed.admit_bot().await;
    let acme = format!(
        "[pki]\nissuer = 'acme'\nacme = {{ directory = '{}', ca = '{}', listen = '{}' }}",
        pebble.directory(),
        pebble.ca().display(),
        pebble.asks_at()
    );
    for (config, why) in [(vault.as_str(), "no certificate from vault"), ("", "neither vault nor acme")] {
        let other = governed.keep("other", "spiffe://aesp.local/client/other", config);
        let refused = json_of(other).await.unwrap_err().to_string();
        assert!(refused.contains(why), "{refused}");
    }

    let by_acme = Box::pin(governed.holder("by-acme", "localhost", &acme)).await;
    let by_vault = Box::pin(governed.holder("by-vault", BOT, &vault)).await;
    let mut holders = [by_acme, by_vault];
    // The Host closes a connection in the second after the end of its certificate.
    let end = Instant::now() + LIFE + Duration::from_secs(2);
    while Instant::now() < end {
        for holder in &holders {
            let answered = soon("a call", echo(&holder.session, "on")).await.unwrap();
            answered.unwrap_or_else(|error| panic!("{error:?}: {:#?}", holder.keeper.log()));
        }
        sleep(Duration::from_millis(100)).await;
    }
    let closed = scrape(&governed.world.host, "aesp_tls_connections_closed_total").await.unwrap();
    assert!(closed < 1.0, "{closed} connections were closed for their certificates");
    for Holder { keeper, worker, .. } in &mut holders {
        worker.status("it serves on", |status| status.state == RuntimeState::Serving).await.unwrap();
        let log = keeper.log();
        assert!(log.iter().filter(|line| line.contains("a new certificate")).count() > 1, "{log:#?}");
        assert!(keeper.stop().await.unwrap().success());
    }
}
