use aesp_metrics::Register;
use prometheus::{IntCounterVec, IntGauge, Registry};

/// What the endpoint counts. No label names a tenant, a session or a tool.
#[derive(Clone, Debug)]
pub(super) struct Metrics {
    /// Messages, by `method` and `revision`; `other` for a method that there is not.
    pub(super) messages: IntCounterVec,
    /// Requests that the endpoint rejected, by `reason`.
    pub(super) refused: IntCounterVec,
    /// Clients that listen for changes.
    pub(super) listening: IntGauge,
    /// Tasks that this node runs.
    pub(super) tasks: IntGauge,
}

impl Metrics {
    pub(super) fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            messages: registry.counter_vec(
                "aesp_mcp_requests_total",
                "Requests of MCP clients, by method and revision.",
                &["method", "revision"],
            )?,
            refused: registry.counter_vec(
                "aesp_mcp_refused_total",
                "Requests rejected at the MCP endpoint.",
                &["reason"],
            )?,
            listening: registry.gauge("aesp_mcp_listening", "MCP clients listening for changes.")?,
            tasks: registry
                .gauge("aesp_mcp_tasks", "Unfinished tasks of MCP clients that this node runs.")?,
        })
    }
}
