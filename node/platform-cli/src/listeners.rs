use std::net::SocketAddr;

use clap::Args;

/// Where a node that is made will listen.
#[derive(Args, Debug)]
pub struct Listeners {
    /// The address on which the node listens for gRPC.
    #[arg(long = "listen-grpc", value_name = "ADDRESS")]
    pub grpc: Option<SocketAddr>,
    /// The address on which the node listens for HTTPS.
    #[arg(long = "listen-https", value_name = "ADDRESS")]
    pub https: Option<SocketAddr>,
    /// The address on which the node serves metrics and health probes.
    #[arg(long = "listen-metrics", value_name = "ADDRESS")]
    pub metrics: Option<SocketAddr>,
    /// The address on which the node listens for other nodes. Setting it on a first node enables clustering.
    #[arg(long = "listen-peers", value_name = "ADDRESS")]
    pub peers: Option<SocketAddr>,
}
