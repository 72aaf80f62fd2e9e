//! What the binary supplies to the commands that run a node.

use std::net::SocketAddr;

use aesp_node_config::Config;
use async_trait::async_trait;
use futures::future::LocalBoxFuture;
use tokio_util::sync::CancellationToken;

/// Runs a node for `aesp node` and `aesp dev`. The binary supplies it, so that the command line doesn't depend on the services.
#[async_trait(?Send)]
pub trait Server: Send + Sync {
    /// Returns the version that this build reports.
    fn version(&self) -> &'static str;

    /// Serves until SIGTERM or SIGINT.
    async fn serve(&self, config: Config) -> anyhow::Result<()>;

    /// Binds the listeners of a node that serves until `stop`.
    async fn bind(&self, config: Config, stop: CancellationToken) -> anyhow::Result<Bound>;
}

/// A node whose listeners are bound.
pub struct Bound {
    /// Where it listens.
    pub addresses: Addresses,
    /// Serves, and shuts down in order.
    pub running: LocalBoxFuture<'static, anyhow::Result<()>>,
}

/// Where a node listens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Addresses {
    /// gRPC.
    pub grpc: SocketAddr,
    /// HTTPS.
    pub https: SocketAddr,
    /// Metrics and probes.
    pub metrics: SocketAddr,
    /// Other nodes; none for a node that is alone.
    pub peers: Option<SocketAddr>,
}
