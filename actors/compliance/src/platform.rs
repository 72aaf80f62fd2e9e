//! The facts of the platform's checks. They come from the store, the log and each node's report, so any node finds the same.

mod backups;
mod deliveries;
mod keys;
mod reports;
mod witnesses;

use std::time::Duration;

use aesp_cluster::{Cluster, MemberState, NodeStatus};
use aesp_proto::{Error, Timestamp, v1::BackupStatus};
use aesp_storage::Store;
use async_trait::async_trait;

pub(crate) use self::reports::{facts_of_departed, facts_of_others, needs_a_node, start_reporting};
use crate::{Fact, Facts, Log, check::AHEAD, uptime::Uptime};

/// How far the clock that dated something may be ahead of this node's.
const MAX_SKEW: Duration = Duration::from_secs(300);

/// What only the node's own crate can read.
#[async_trait]
pub trait Node: Send + Sync {
    /// Returns whether the TLS files can be loaded as they are now.
    fn can_load_tls(&self) -> bool;

    /// Returns what `aesp backup status` shows.
    async fn backup_status(&self) -> Result<BackupStatus, Error>;
}

/// What holds until the node restarts.
pub struct Setup {
    /// The provider of the master key, unless that is a file.
    pub key_manager: Option<&'static str>,
    /// Whether the FIPS module is active.
    pub is_fips: bool,
    /// Whether client certificates are checked against revocation lists.
    pub has_crls: bool,
    /// Whether they are checked by OCSP.
    pub has_ocsp: bool,
    /// How often checkpoints are anchored, if there is a target.
    pub anchor_every: Option<Duration>,
    /// The receivers of the alerts whose rules name none.
    pub default_receivers: Vec<aesp_alerts::Receiver>,
}

/// What the platform's checks read.
#[expect(missing_docs, reason = "each is the handle of its name")]
pub struct Platform {
    pub node: Box<dyn Node>,
    pub setup: Setup,
    /// When this node started.
    pub started: Timestamp,
    pub store: Store,
    pub cluster: Cluster,
    pub alerts: aesp_alerts::Alerts,
    pub intel: aesp_intel::Intel,
    pub backups: aesp_backup::ops::Backups,
    pub sinks: aesp_sinks::Sinks,
    pub witnessing: aesp_witness::Witnessing,
}

/// Measures an age that proves something recent. What a wrong clock has dated would count as new until that date.
fn age(name: &str, at: Option<Timestamp>, now: Timestamp) -> Fact {
    if at.is_some_and(|at| at.since(now) > MAX_SKEW) {
        return Fact::Unknown(format!("{name}: {AHEAD}"));
    }
    Fact::age(name, at, now)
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

impl Platform {
    pub(crate) fn uptime(&self, now: Timestamp) -> Uptime {
        Uptime(now.since(self.started))
    }

    pub(crate) async fn facts(&self, log: Log<'_>) -> Result<Facts, Error> {
        let mut nodes = self.cluster.status().await?;
        nodes.retain(|node| node.state != MemberState::Joining || node.incarnation == self.cluster.own());
        let mut facts = Facts::from([("redundancy", vec![redundancy(&nodes)])]);
        let parts = [
            Box::pin(self.reported(&nodes)).await?,
            Box::pin(self.keys(&nodes, log.now)).await?,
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_dated_in_the_future_is_not_recent() {
        let now = Timestamp(1_000_000);
        assert_eq!(age("drill", Some(now.plus(MAX_SKEW)), now), Fact::Measures("drill".into(), 0));
        assert!(matches!(age("drill", Some(now.plus(MAX_SKEW * 2)), now), Fact::Unknown(_)));
    }
}
