//! Compliance checks, which read all other components.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use aesp_compliance::{Compliance, Platform, Wiring};
use aesp_node_api::services::{AuditHandles, Backup, Base, CallHandles, NodeHandles};
use aesp_node_config::Config;

use super::Foundation;
use crate::compliance::{OwnNode, setup};

pub(super) fn start(
    node: &Foundation,
    config: &Config,
    base: &Base,
    calls: &CallHandles,
    audit: &AuditHandles,
    operations: &NodeHandles,
) -> anyhow::Result<Compliance> {
    let own = OwnNode {
        backup: Backup::new(base, operations),
        tls: config.tls.clone(),
        clock: Arc::clone(&node.clock),
        loaded: Mutex::default(),
    };
    let platform = Platform {
        node: Box::new(own),
        setup: setup(config),
        started: node.clock.now(),
        store: node.store.clone(),
        cluster: node.cluster.clone(),
        alerts: audit.alerts.clone(),
        intel: calls.calls.intel().clone(),
        backups: operations.backups.clone(),
        sinks: audit.sinks.clone(),
        witnessing: audit.witnessing.clone(),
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
        platform,
        clock: Arc::clone(&node.clock),
        entropy: node.entropy.clone(),
    };
    Ok(Compliance::start(wiring, &node.registry, &node.jobs, &node.cluster.ownership())?)
}
