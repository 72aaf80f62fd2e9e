use prometheus::{IntCounterVec, IntGauge, Opts, Registry};

/// What the endpoint counts. No label names a tenant, a session or a tool.
#[derive(Clone, Debug)]
pub(super) struct Metrics {
    /// Messages, by `method` and `revision`; `other` for a method that there is not.
    pub(super) messages: IntCounterVec,
    /// Requests that the endpoint rejected, by `reason`.
    pub(super) refused: IntCounterVec,
    /// Clients that listen for changes.
    pub(super) listening: IntGauge,
}

impl Metrics {
    pub(super) fn register(registry: &Registry) -> Result<Self, prometheus::Error> {
        let by = |name: &str, help: &str, labels: &[&str]| IntCounterVec::new(Opts::new(name, help), labels);
        let metrics = Self {
            messages: by(
                "aesp_mcp_requests_total",
                "Requests of MCP clients, by method and revision.",
                &["method", "revision"],
            )?,
            refused: by("aesp_mcp_refused_total", "Requests rejected at the MCP endpoint.", &["reason"])?,
            listening: IntGauge::new("aesp_mcp_listening", "MCP clients listening for changes.")?,
        };
        registry.register(Box::new(metrics.messages.clone()))?;
        registry.register(Box::new(metrics.refused.clone()))?;
        registry.register(Box::new(metrics.listening.clone()))?;
        Ok(metrics)
    }
}
