//! The facts of the platform's checks. They come from the store, the log and each node's report, so any node finds the same.

mod backups;
mod deliveries;
mod keys;
mod own;
mod witnesses;

use std::{sync::Arc, time::Duration};

use aesp_backup::ops::Backups;
use aesp_cluster::{Cluster, MemberState, NodeStatus};
use aesp_compliance::{Fact, Facts, Log};
use aesp_node_api::services::Backup;
use aesp_proto::{Error, TenantId, Timestamp};
use aesp_storage::Store;
use async_trait::async_trait;

pub(crate) use self::own::{Handles, OwnNode};

pub(crate) struct Platform {
    pub(crate) own: Arc<OwnNode>,
    pub(crate) store: Store,
    pub(crate) index: aesp_search::Index,
    pub(crate) cluster: Cluster,
    pub(crate) backup: Backup,
    pub(crate) backups: Backups,
    pub(crate) sinks: aesp_sinks::Sinks,
    pub(crate) witnessing: aesp_witness::Witnessing,
    /// How often checkpoints are anchored, if there is a target.
    pub(crate) anchor_every: Option<Duration>,
    pub(crate) default_receivers: Vec<String>,
    pub(crate) feeds: Vec<String>,
}

/// Counts the nodes that would take over another's shards.
fn redundancy(nodes: &[NodeStatus]) -> Fact {
    let is_alive = |node: &&NodeStatus| node.alive != Some(false) && node.lease_age_ms <= node.lease_ms;
    let is_draining = |node: &&NodeStatus| node.state == MemberState::Draining;
    let (draining, serving): (Vec<_>, Vec<_>) = nodes.iter().filter(is_alive).partition(is_draining);
    let name = match draining.first() {
        Some(node) => format!("nodes besides {}, which is drained", node.name),
        None => "nodes".to_owned(),
    };
    Fact::Measures(name, serving.len() as u64)
}

#[async_trait]
impl aesp_compliance::Platform for Platform {
    async fn facts(&self, now: Timestamp, since: Timestamp) -> Result<Facts, Error> {
        let log = Log { index: &self.index, tenant: TenantId::PLATFORM, now, since };
        let mut nodes = self.cluster.status().await?;
        nodes.retain(|node| node.state != MemberState::Joining || node.incarnation == self.cluster.own());
        let mut facts = Facts::from([("redundancy", vec![redundancy(&nodes)])]);
        let parts = [
            Box::pin(self.own.of_all(&nodes)).await?,
            Box::pin(self.keys(&nodes, now)).await?,
            Box::pin(self.witnesses_and_anchors(log)).await?,
            Box::pin(self.deliveries(log)).await?,
            Box::pin(self.backups_and_drills(log)).await?,
        ];
        for (check, more) in parts.into_iter().flatten() {
            facts.entry(check).or_default().extend(more);
        }
        Ok(facts)
    }
}
