//! Compliance checks, which read all other components.

use std::{sync::Arc, time::Duration};

use aesp_compliance::{Compliance, Wiring};
use aesp_node_api::services::{AuditHandles, Backup, Base, CallHandles, NodeHandles};
use aesp_node_config::Config;

use super::Foundation;
use crate::compliance::{Handles, OwnNode, Platform};

pub(super) fn start(
    node: &Foundation,
    config: &Config,
    base: &Base,
    calls: &CallHandles,
    audit: &AuditHandles,
    operations: &NodeHandles,
) -> anyhow::Result<Compliance> {
    let handles = Handles {
        store: node.store.clone(),
        cluster: node.cluster.clone(),
        alerts: audit.alerts.clone(),
        intel: calls.calls.intel().clone(),
        backups: operations.backups.clone(),
        clock: Arc::clone(&node.clock),
    };
    let anchor = config.audit.anchor.as_ref().filter(|anchor| !anchor.target.is_empty());
    let platform = Platform {
        own: OwnNode::start(config, handles, &node.jobs),
        store: node.store.clone(),
        index: audit.index.clone(),
        cluster: node.cluster.clone(),
        backup: Backup::new(base, operations),
        backups: operations.backups.clone(),
        sinks: audit.sinks.clone(),
        witnessing: audit.witnessing.clone(),
        anchor_every: anchor.map(|anchor| Duration::from_secs(anchor.every_seconds.into())),
        default_receivers: config.alerts.default.clone(),
        feeds: config.threat.feeds.keys().cloned().collect(),
    };
    let wiring = Wiring {
        store: node.store.clone(),
        recorder: node.recorder.clone(),
        views: base.views.clone(),
        accounts: base.accounts.clone(),
        index: audit.index.clone(),
        retention: audit.retention.limits(),
        token_lifetime: Duration::from_secs(config.tokens.access_ttl_seconds.into()),
        receivers: config.alerts.receivers.clone(),
        platform: Box::new(platform),
        clock: Arc::clone(&node.clock),
        entropy: node.entropy.clone(),
    };
    Ok(Compliance::start(wiring, &node.registry, &node.jobs, &node.cluster.ownership())?)
}
