//! Joins the cluster at startup and acquires the node's lease.

use std::{sync::Arc, time::Duration};

use aesp_cluster::Cluster;
use aesp_node_api::services::{CallHandles, Components};
use aesp_node_config::Config;
use aesp_node_guard::forward::Owner;
use aesp_proto::{Clock, Entropy};
use aesp_storage::Store;
use anyhow::Context as _;
use tokio::time::Instant;

use super::Foundation;
use crate::cluster::{ClusterEvents, Hooks, Member, Membership, Outside, QuotaLinks, Router, RuntimeLinks};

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
    events: &Arc<ClusterEvents>,
) -> anyhow::Result<Cluster> {
    let mut options = aesp_cluster::Options::new(config.node.name.as_str());
    options.version = env!("CARGO_PKG_VERSION").to_owned();
    options.endpoint = member.map(Member::endpoint).unwrap_or_default();
    options.fingerprints = member.map(Member::fingerprints).unwrap_or_default();
    options.locality = config.node.locality();
    if let Some(section) = &config.cluster {
        options.lease = section.lease();
        // Clocks are read at renewals, so with a long lease a reading can be older than the usual limit.
        options.skew = options.skew.max(options.lease / 2);
        // A pinned protocol means that an older release may come back.
        options.adopts_calls = section.protocol_max == 0;
    }
    let brings = aesp_cluster::Context {
        store: store.clone(),
        clock: Arc::clone(clock),
        entropy: entropy.clone(),
        metrics: aesp_cluster::Metrics::register(registry)?,
        notices: Arc::<ClusterEvents>::clone(events),
    };
    Cluster::join(brings, options).await.context("the cluster refused this node")
}

/// Links the node to its peers, if it has any, and begins to take shards.
pub(super) async fn serve(
    node: &Foundation,
    config: &Config,
    components: &Components,
    member: Option<Member>,
    owner: Owner,
) -> anyhow::Result<Option<Membership>> {
    let Foundation { cluster, others, .. } = node;
    let CallHandles { tenants, sessions, runtimes, calls, .. } = &components.calls;
    let mut membership = None;
    if let Some(member) = member {
        let router = Router {
            cluster: cluster.clone(),
            owner,
            runtimes: runtimes.clone(),
            tenants: tenants.clone(),
            sessions: sessions.clone(),
            calls: calls.clone(),
            others: others.clone(),
        };
        let outside = Outside {
            name: &config.node.name,
            registry: &node.registry,
            clock: Arc::clone(&node.clock),
            entropy: node.entropy.clone(),
            events: Arc::clone(&node.events),
            service: Arc::new(router),
            others: others.clone(),
            jobs: &node.jobs,
        };
        tenants.join(Arc::new(QuotaLinks(others.clone())));
        let links = RuntimeLinks { others: others.clone(), cluster: cluster.clone() };
        runtimes.join(cluster.own(), Arc::new(links), &node.jobs);
        let linked = member.link(cluster, outside).await?;
        sessions.join(Arc::new(linked.links.clone()));
        membership = Some(linked);
    }
    let lease = config.cluster.clone().unwrap_or_default().lease();
    let hooks = Hooks { propagation: components.base.propagation.clone(), calls: calls.clone(), lease };
    cluster.serve(Arc::new(hooks), membership.as_ref().map(|member| member.links.clone()));
    takes_up(cluster).await;
    Ok(membership)
}

/// Lets Runtimes expect word within the same lease that the node has, and answer within its message limit.
pub(super) fn runtime_options(config: &Config) -> aesp_runtime::Options {
    let max_answer_bytes = config.limits.message_bytes as usize;
    let mut options = aesp_runtime::Options { max_answer_bytes, ..aesp_runtime::Options::default() };
    match &config.cluster {
        Some(section) => options.lease = section.lease(),
        None => options.is_alone = true,
    }
    options
}

/// Waits until the node has what is its to take, so that the first request finds it ready. In a cluster it may take longer: then
/// the others answer.
async fn takes_up(cluster: &Cluster) {
    let until = Instant::now() + TAKES_UP;
    while let Err(why) = cluster.ready() {
        if Instant::now() >= until {
            tracing::warn!(why, "the node starts before it is ready");
            return;
        }
        tokio::time::sleep(TAKES_UP_LOOK).await;
    }
}
