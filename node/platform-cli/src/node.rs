use aesp_node_ops::{Instance, logs};
use clap::{Args, Subcommand};

use super::{config, context::Context, failure::Failure, join::Join};

/// Run a node, or join a cluster first.
#[derive(Args, Debug)]
#[command(args_conflicts_with_subcommands = true)]
pub struct Node {
    #[command(subcommand)]
    first: Option<First>,
    #[command(flatten)]
    serve: Serve,
}

#[derive(Subcommand, Debug)]
enum First {
    /// Join this machine to a cluster: exchange a join token for a certificate, and write the node's key and configuration.
    Join(Join),
}

impl Node {
    /// Runs the command.
    pub async fn run(self, ctx: &Context) -> Result<(), Failure> {
        match self.first {
            Some(First::Join(join)) => join.run(ctx).await,
            None => Box::pin(self.serve.run(ctx)).await,
        }
    }
}

#[derive(Args, Debug)]
struct Serve {
    /// The address to listen on for gRPC, for example 0.0.0.0:9443.
    #[arg(long, value_name = "ADDRESS")]
    listen_grpc: Option<String>,
    /// The address to listen on for HTTPS.
    #[arg(long, value_name = "ADDRESS")]
    listen_https: Option<String>,
    /// The address on which to serve metrics and health probes.
    #[arg(long, value_name = "ADDRESS")]
    listen_metrics: Option<String>,
    /// The address to listen on for other nodes of the cluster.
    #[arg(long, value_name = "ADDRESS")]
    listen_peers: Option<String>,
    /// The store: `lmdb:PATH`, `postgres://USER@HOST/DATABASE`, `fdb:CLUSTER_FILE` or `memory`.
    #[arg(long)]
    store: Option<String>,
    /// Set any other configuration key, as SECTION.KEY=VALUE; may be repeated.
    #[arg(long = "set", value_name = "SECTION.KEY=VALUE", value_parser = assignment)]
    set: Vec<(String, String)>,
}

pub(super) fn assignment(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or("write SECTION.KEY=VALUE, for example log.level=debug")?;
    Ok((key.trim().to_owned(), value.to_owned()))
}

impl Serve {
    async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut config = config::load(ctx, self.flags())?;
        let _instance = Instance::claim(&config)?;
        logs::start(&config.log);
        let _port = config.settle_issuer()?;
        Ok(ctx.server.serve(config).await?)
    }

    fn flags(self) -> Vec<(String, String, String)> {
        let set = self.set.into_iter().map(|(key, value)| {
            let flag = format!("--set {key}");
            (key, flag, value)
        });
        let own = [
            ("listen.grpc", "--listen-grpc", self.listen_grpc),
            ("listen.https", "--listen-https", self.listen_https),
            ("listen.metrics", "--listen-metrics", self.listen_metrics),
            ("listen.peers", "--listen-peers", self.listen_peers),
            ("store.path", "--store", self.store),
        ];
        let own = own.into_iter().filter_map(|(key, flag, value)| Some((key.into(), flag.into(), value?)));
        set.chain(own).collect()
    }
}
