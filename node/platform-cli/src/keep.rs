use std::{path::PathBuf, sync::Arc, time::Duration};

use aesp_node_ops::{logs, pki};
use aesp_pki::{Name, OwnCertificate, Purpose, Wanted};
use aesp_proto::{Clock, Entropy, SystemClock, Timestamp};
use clap::Args;
use serde_json::json;
use tokio::{
    signal::unix::{SignalKind, signal},
    time::sleep,
};

use super::{config, context::Context, failure::Failure};

/// The chain and the key, in one file, so that they are replaced as one.
const CERTIFICATE: &str = "client.pem";
/// How often the clock is read: one long timer would stand still while the machine sleeps.
const LOOK: Duration = Duration::from_millis(500);

/// Get the certificate of a client or Runtime from the issuer that --config names, and renew it until the process is stopped.
#[derive(Args, Debug)]
pub struct Keep {
    /// The certificate's identity: a SPIFFE id or DNS name. With ACME, a DNS name of this machine.
    #[arg(long)]
    identity: String,
    /// A dedicated directory for the certificate and key, which are written to client.pem.
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
    /// The lifetime of each certificate from Vault [default: the issuer's].
    #[arg(long, value_parser = clap::value_parser!(u64).range(10..))]
    life_seconds: Option<u64>,
}

impl Keep {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let config = config::load(ctx, Vec::new())?;
        logs::start(&config.log);
        let issuer = pki::configured_issuer(&config, &self.dir)?.ok_or_else(|| {
            Failure::usage(
                "pki.issuer is neither vault nor acme",
                "name one in --config: docs/operations/pki.md",
            )
        })?;
        pki::make_folder(&self.dir)?;
        let wanted = Wanted {
            purpose: Purpose::Client,
            names: vec![Name::identity(&self.identity)],
            life: self.life_seconds.map(Duration::from_secs),
        };
        let file = self.dir.join(CERTIFICATE);
        let open = async || {
            let entropy = Entropy::from_system();
            let now = SystemClock.now();
            OwnCertificate::open(Arc::clone(&issuer), wanted.clone(), &file, entropy, now).await
        };
        let mut own = aesp_node_ops::startup::retry_at_startup(open).await.map_err(|failure| {
            let message = format!("there is no certificate from {}: {failure}", issuer.name());
            Failure::local(message, "docs/operations/pki.md has what the issuer needs")
        })?;
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        ctx.console.value(&json!({
            "certificate": file,
            "identity": self.identity,
            "not_after_ms": own.certificate().not_after.0,
        }))?;
        loop {
            // It logs what comes of an attempt, and pauses after a failure.
            own.step(SystemClock.now(), Timestamp(0)).await;
            tokio::select! {
                () = sleep(LOOK) => {}
                _ = terminate.recv() => return Ok(()),
                _ = interrupt.recv() => return Ok(()),
            }
        }
    }
}
