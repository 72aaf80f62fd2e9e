use aesp_metrics::Register;
use prometheus::{IntCounter, IntCounterVec, IntGauge, Registry};

/// What the gossip counts.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) alive: IntGauge,
    pub(crate) sent: IntCounter,
    pub(crate) sent_bytes: IntCounter,
    /// By `reason`.
    pub(crate) unsent: IntCounterVec,
    pub(crate) received: IntCounter,
    /// By `reason`.
    pub(crate) rejected: IntCounterVec,
    pub(crate) respawns: IntCounter,
}

impl Metrics {
    /// Registers the metrics.
    ///
    /// # Errors
    /// If the registry has some of these names already.
    pub fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            alive: registry.gauge("aesp_gossip_alive_nodes", "Other nodes that are probably alive.")?,
            sent: registry.counter("aesp_gossip_sent_datagrams_total", "Gossip datagrams sent.")?,
            sent_bytes: registry
                .counter("aesp_gossip_sent_bytes_total", "Bytes of gossip datagrams sent.")?,
            unsent: registry.counter_vec(
                "aesp_gossip_unsent_datagrams_total",
                "Gossip datagrams that could not be sent.",
                &["reason"],
            )?,
            received: registry
                .counter("aesp_gossip_received_datagrams_total", "Gossip datagrams received.")?,
            rejected: registry.counter_vec(
                "aesp_gossip_rejected_datagrams_total",
                "Datagrams that were not used.",
                &["reason"],
            )?,
            respawns: registry
                .counter("aesp_gossip_respawns_total", "Restarts of the gossip loop after it ended.")?,
        })
    }
}
