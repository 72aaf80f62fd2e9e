//! Governance and the analysis of policies.

use std::sync::Arc;

use aesp_analysis::Analyser;
use aesp_governance::TenantViews;
use aesp_node_api::services::{AuditHandles, Base, PolicyHandles};
use aesp_node_config::Config;

use super::Foundation;

pub(super) fn start(node: &Foundation, config: &Config, base: &Base, audit: &AuditHandles) -> PolicyHandles {
    let views: Arc<dyn TenantViews> = Arc::new(base.propagation.clone());
    let ownership = node.cluster.ownership();
    let governance = aesp_governance::jobs::Wiring {
        store: node.store.clone(),
        recorder: node.recorder.clone(),
        views: Arc::clone(&views),
        alerts: audit.alerts.clone(),
        receiver: config.approvals.receiver.clone(),
        link_life: config.approvals.link_life(),
        base_url: base.propagation.tokens.issuer().trim_end_matches('/').to_owned(),
        clock: Arc::clone(&node.clock),
        entropy: node.entropy.clone(),
    };
    aesp_governance::jobs::start(&node.jobs, &ownership, &governance);
    let analyser = Analyser {
        store: node.store.clone(),
        index: audit.index.clone(),
        views,
        entropy: node.entropy.clone(),
    };
    analyser.start(&node.jobs, &ownership, node.recorder.clone());
    PolicyHandles { security_tests: Arc::new(config.security_tests.clone()), analyser }
}
