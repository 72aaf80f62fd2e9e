//! How a starting node takes its place in the cluster, and under which lease.

use std::{sync::Arc, time::Duration};

use aesp_cluster::Cluster;
use aesp_proto::{Clock, Entropy};
use aesp_storage::Store;
use anyhow::Context as _;
use tokio::time::Instant;

use crate::{
    Config,
    cluster::{Member, Witness},
};

/// How long a starting node waits until it owns something, or the cluster has nothing for it.
const TAKES_UP: Duration = Duration::from_secs(10);
const TAKES_UP_LOOK: Duration = Duration::from_millis(10);

pub(super) async fn join(
    store: &Store,
    config: &Config,
    member: Option<&Member>,
    registry: &prometheus::Registry,
    clock: &Arc<dyn Clock>,
    entropy: &Entropy,
    witness: &Arc<Witness>,
) -> anyhow::Result<Cluster> {
    let mut options = aesp_cluster::Options::new(config.node.name.as_str());
    options.version = env!("CARGO_PKG_VERSION").to_owned();
    options.endpoint = member.map(Member::endpoint).unwrap_or_default();
    options.fingerprints = member.map(Member::fingerprints).unwrap_or_default();
    options.locality = config.node.locality();
    if let Some(section) = &config.cluster {
        options.lease = section.lease();
    }
    // Hand-overs end before the shutdown that waits for them.
    options.grace = options.grace.min(Duration::from_secs(config.limits.drain_seconds.into()));
    let brings = aesp_cluster::Context {
        store: store.clone(),
        clock: Arc::clone(clock),
        entropy: entropy.clone(),
        metrics: aesp_cluster::Metrics::register(registry)?,
        notices: Arc::<Witness>::clone(witness),
    };
    Cluster::join(brings, options).await.context("the cluster does not take this node")
}

/// Lets Runtimes expect word within the same lease that the node has, and answer within its message limit.
pub(super) fn runtime_options(config: &Config) -> aesp_runtime::Options {
    let max_answer_bytes = config.limits.message_bytes as usize;
    let mut options = aesp_runtime::Options { max_answer_bytes, ..aesp_runtime::Options::default() };
    if let Some(section) = &config.cluster {
        options.lease = section.lease();
    }
    options
}

/// Waits until the node has what is its to take, so that the first request finds it ready. In a cluster it may take longer: then
/// the others answer.
pub(super) async fn takes_up(cluster: &Cluster) {
    let until = Instant::now() + TAKES_UP;
    while let Err(why) = cluster.ready() {
        if Instant::now() >= until {
            tracing::warn!(why, "the node begins before it is ready");
            return;
        }
        tokio::time::sleep(TAKES_UP_LOOK).await;
    }
}
