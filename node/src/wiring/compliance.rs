//! Compliance checks, which read all other components.

use std::{sync::Arc, time::Duration};

use aesp_compliance::{Compliance, Wiring};
use aesp_node_api::services::{AuditHandles, Backup, Base, CallHandles, NodeHandles};
use aesp_node_config::Config;

use super::Foundation;
use crate::compliance::{Platform, configured};

pub(super) fn start(
    node: &Foundation,
    config: &Config,
    base: &Base,
    calls: &CallHandles,
    audit: &AuditHandles,
    operations: &NodeHandles,
) -> anyhow::Result<Compliance> {
    let platform = Platform {
        configured: configured(config),
        store: node.store.clone(),
        index: audit.index.clone(),
        cluster: node.cluster.clone(),
        backup: operations.backups.watched().is_ok().then(|| Backup::new(base, operations)),
        sinks: audit.sinks.clone(),
        witnessing: audit.witnessing.clone(),
        intel: calls.calls.intel().clone(),
    };
    let wiring = Wiring {
        store: node.store.clone(),
        recorder: node.recorder.clone(),
        views: base.views.clone(),
        accounts: base.accounts.clone(),
        index: audit.index.clone(),
        retention: audit.retention.limits(),
        token_lifetime: Duration::from_secs(config.tokens.access_ttl_seconds.into()),
        platform: Box::new(platform),
        clock: Arc::clone(&node.clock),
        entropy: node.entropy.clone(),
    };
    Ok(Compliance::start(wiring, &node.registry, &node.jobs, &node.cluster.ownership())?)
}
