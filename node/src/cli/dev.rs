use std::{
    fs,
    net::TcpListener,
    path::{Path, PathBuf},
};

use aesp_proto::{Entropy, SystemClock};
use aesp_sdk::{Client, Credentials, Tls};
use clap::Args;
use serde_json::json;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio_util::sync::CancellationToken;

use super::{console::Format, context::Context, failure::Failure, listeners::Listeners};
use crate::{
    Addresses, Node, config,
    dev::{self, Ground},
    init, logs, wiring,
};

/// Serve a Host for development until Ctrl-C: everything is temporary, a tenant in DEVELOPMENT mode is ready.
///
/// Prints the environment for the command line, the SDKs and curl. A Runtime that registers tools of its own has them called at once.
#[derive(Args, Debug)]
pub(crate) struct Dev {
    #[command(flatten)]
    listen: Listeners,
    /// Write the environment into this file too, when all is ready: `source FILE`. It goes with the Host.
    #[arg(long, value_name = "FILE")]
    env: Option<PathBuf>,
    /// What the node tells of itself, on standard error: warn, info, or info,aesp_runtime=debug.
    #[arg(long, default_value = "warn", value_name = "FILTER")]
    log: String,
}

impl Dev {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut told = Told::new()?;
        let stop = CancellationToken::new();
        let folder = tempfile::Builder::new().prefix("aesp-dev-").tempdir()?;
        let mut serving = Box::pin(self.serve(ctx, folder.path(), &stop));
        let outcome = tokio::select! {
            outcome = &mut serving => outcome,
            () = told.asked() => {
                stop.cancel();
                tokio::select! {
                    outcome = &mut serving => outcome,
                    // Whoever asks twice does not want to wait.
                    () = told.asked() => Ok(()),
                }
            }
        };
        drop(serving);
        if let Some(env) = &self.env {
            // It may not have been written yet.
            drop(fs::remove_file(env));
        }
        folder.close()?;
        outcome
    }

    async fn serve(&self, ctx: &Context, folder: &Path, stop: &CancellationToken) -> Result<(), Failure> {
        let set = [
            ("limits.drain_seconds", "2"),
            ("store.map_size_gib", "4"),
            ("log.level", &self.log),
            ("log.format", "text"),
        ];
        let wanted = init::Wanted {
            data_dir: folder.join("host"),
            node_name: Some("development".into()),
            names: Vec::new(),
            grpc: self.listen.grpc,
            https: self.listen.https,
            metrics: self.listen.metrics,
            peers: self.listen.peers,
            store: None,
            set: set.map(|(key, value)| (key.to_owned(), value.to_owned())).to_vec(),
        };
        let made = Box::pin(init::make(&wanted, &SystemClock, &Entropy::from_system())).await?;
        let mut config = config::load(&config::Sources { file: Some(made.config), ..Default::default() })?;
        logs::start(&config.log);
        let listen = &mut config.listen;
        for (asked, address) in [
            (self.listen.grpc, &mut listen.grpc),
            (self.listen.https, &mut listen.https),
            (self.listen.metrics, &mut listen.metrics),
        ] {
            // Another one may develop on this machine, too.
            if asked.is_none() && TcpListener::bind(*address).is_err() {
                address.set_port(0);
            }
        }
        let _port = config.settle_issuer()?;
        let host = Box::pin(wiring::build(&config, &ctx.build)).await?;
        let node = Node::bind(config, host).await?;
        let addresses = node.addresses()?;
        let mut running = Box::pin(node.run(stop.clone()));

        let administrator = Client::builder(Tls::from_files(&made.ca, None)?)
            .endpoint(url(addresses.grpc.port()).parse()?)
            .credentials(Credentials::ApiKey(made.api_key.as_str().into()))
            .build()?;
        let pki = wanted.data_dir.join("pki");
        let ready = tokio::select! {
            ended = &mut running => return Ok(ended?),
            ground = dev::prepare(&administrator, &pki) => ground.map_err(Failure::from),
        };
        let told = ready.and_then(|ground| self.tell(ctx, &addresses, &made.ca, &made.api_key, &ground));
        if told.is_err() {
            stop.cancel();
        }
        let ended = running.await;
        told?;
        Ok(ended?)
    }

    /// Says how the Host is reached, and as whom.
    fn tell(
        &self,
        ctx: &Context,
        addresses: &Addresses,
        ca: &Path,
        administrator: &str,
        ground: &Ground,
    ) -> Result<(), Failure> {
        let (endpoint, rest) = (url(addresses.grpc.port()), url(addresses.https.port()));
        let (certificate, key) = (&ground.runtime.certificate, &ground.runtime.key);
        let environment = [
            ("AESP_ENDPOINT", endpoint),
            ("AESP_REST", rest),
            ("AESP_CA", ca.display().to_string()),
            ("AESP_API_KEY", ground.api_key.clone()),
            ("AESP_CLIENT_CERT", certificate.display().to_string()),
            ("AESP_CLIENT_KEY", key.display().to_string()),
            ("AESP_RUNTIME_ID", dev::RUNTIME.to_owned()),
            ("AESP_ADMINISTRATOR_API_KEY", administrator.to_owned()),
        ];
        let exports = environment.iter().map(|(name, value)| format!("export {name}='{value}'\n"));
        let exports: String = exports.collect();
        if let Some(file) = &self.env {
            dev::write_whole(file, &exports)?;
        }
        if ctx.console.format == Format::Json {
            let mut shown = json!({ "mode": "DEVELOPMENT", "tenant": dev::TENANT });
            shown["environment"] = environment.iter().map(|(name, value)| (*name, value.as_str())).collect();
            return ctx.console.line(&shown.to_string());
        }
        ctx.console.note(&format!(
            "DEVELOPMENT: everything here is temporary, and gone with Ctrl-C. For other terminals, as the tenant `{}`:\n",
            dev::TENANT
        ))?;
        ctx.console.line(&exports)?;
        ctx.console.note(
            "Next:  start a Runtime that registers its tools: docs/tutorial.md\n       \
             aesp tool try TOOL --args '{}'\n       \
             aesp runtime logs --follow",
        )
    }
}

fn url(port: u16) -> String {
    format!("https://localhost:{port}")
}

/// What tells a process to end.
struct Told([Signal; 3]);

impl Told {
    fn new() -> Result<Self, Failure> {
        // With its terminal gone, too.
        let kinds = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()];
        let [interrupt, terminate, hangup] = kinds.map(signal);
        Ok(Self([interrupt?, terminate?, hangup?]))
    }

    /// Waits until somebody wants it.
    async fn asked(&mut self) {
        let [interrupt, terminate, hangup] = &mut self.0;
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
        }
    }
}
