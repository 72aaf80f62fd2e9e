//! Threat detection: feeds, baselines and the responder.

use std::sync::Arc;

use aesp_follow::Follower;
use aesp_intel::Feeds;
use aesp_node_api::services::{AuditHandles, Base};
use aesp_node_config::Config;
use aesp_threat::{
    Responder,
    behaviour::{self, Behaviour, Places},
};
use anyhow::Context as _;

use super::Foundation;
use crate::threat::Node;

pub(super) async fn feeds(node: &Foundation, config: &Config) -> anyhow::Result<Feeds> {
    let wiring = aesp_intel::Wiring {
        store: node.store.clone(),
        recorder: node.recorder.clone(),
        clock: Arc::clone(&node.clock),
        entropy: node.entropy.clone(),
        secrets: node.secrets.clone(),
        // Nodes on one machine may share the data directory.
        folder: config.node.data_dir.join("feeds").join(&config.node.name),
    };
    Feeds::open(&config.threat.feeds, wiring, &node.registry).await.map_err(anyhow::Error::msg)
}

/// Starts the jobs, and adds the followers of the log to `consumers`.
pub(super) fn start(
    node: &Foundation,
    config: &Config,
    base: &Base,
    audit: &AuditHandles,
    feeds: &Feeds,
    consumers: &mut Vec<Arc<dyn Follower>>,
) -> anyhow::Result<Responder> {
    let host = Arc::new(Node {
        propagation: base.propagation.clone(),
        alerts: audit.alerts.clone(),
        receivers: config.alerts.receivers.clone(),
        clock: Arc::clone(&node.clock),
    });
    let store = node.store.clone();
    let recorder = node.recorder.clone();
    let entropy = node.entropy.clone();
    let ownership = node.cluster.ownership();
    let clock = Arc::clone(&node.clock);
    let responder = Responder::start(
        store.clone(),
        recorder.clone(),
        clock,
        entropy.clone(),
        host.clone(),
        &node.jobs,
        &ownership,
    );
    let places = config.threat.places.as_deref().map(Places::open).transpose().context("threat.places")?;
    let wiring = behaviour::Wiring { store, recorder, entropy, tenants: host, places: places.map(Arc::new) };
    feeds.start(&node.jobs, &ownership);
    consumers
        .extend([Arc::new(responder.clone()), Behaviour::new(wiring, &node.registry)?.start(&node.jobs)]);
    consumers.extend(feeds.follower());
    Ok(responder)
}
