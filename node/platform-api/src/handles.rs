use std::sync::Arc;

/// The node itself.
pub struct NodeHandles {
    /// Membership and shards.
    pub cluster: aesp_cluster::Cluster,
    /// Links to the other nodes.
    pub others: aesp_node_guard::Others,
    /// Admits new nodes.
    pub joins: Arc<aesp_node_ops::joining::JoinGate>,
    /// Certificates.
    pub pki: aesp_node_ops::pki::Pki,
    /// Backups.
    pub backups: aesp_backup::ops::Backups,
    /// Key rotation.
    pub rotation: aesp_node_ops::keys::Rotation,
    /// Background jobs.
    pub jobs: aesp_supervision::Jobs,
    /// The health of the jobs and components.
    pub status: aesp_node_guard::OwnStatus,
}
