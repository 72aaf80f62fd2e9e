//! The rate, errors and latency of calls.

use std::{
    collections::HashMap,
    sync::{Arc, PoisonError, RwLock},
};

use aesp_governance::Choice;
use aesp_metrics::Register;
use aesp_proto::{ErrorCode, TenantId};
use prometheus::{Histogram, HistogramVec, IntCounter, IntCounterVec, IntGauge, Registry};

/// The label of tenants and tools beyond the bounds, and of those that are unknown.
const OTHER: &str = "other";
const CALL_SECONDS: [f64; 14] =
    [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 10.0, 60.0, 600.0];
const HOST_SECONDS: [f64; 14] =
    [0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 5.0, 30.0];

/// The stages that are timed, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    Admit,
    Protect,
    Authorize,
    Reserve,
    Intent,
    Run,
    Mask,
    Record,
    Answer,
}

pub(crate) const STAGES: [&str; 9] =
    ["admit", "protect", "authorize", "reserve", "intent", "run", "mask", "record", "answer"];

/// How many names become labels. The first to be called get them, until the node restarts.
#[derive(Clone, Copy, Debug)]
pub struct LabelBounds {
    /// Tenants.
    pub tenants: usize,
    /// Tools, over all tenants.
    pub tools: usize,
}

/// What calls count.
#[derive(Debug)]
pub struct Metrics {
    calls: IntCounterVec,
    durations: HistogramVec,
    pub(crate) stages: [Histogram; STAGES.len()],
    pub(crate) added: Histogram,
    pub(crate) in_flight: IntGauge,
    pub(crate) limit: IntGauge,
    pub(crate) confirmations: IntCounterVec,
    pub(crate) searches: IntCounterVec,
    bounds: LabelBounds,
    labelled: RwLock<Labelled>,
    other: Arc<Series>,
}

#[derive(Debug, Default)]
struct Labelled {
    tenants: HashMap<TenantId, Tools>,
    tools: usize,
}

#[derive(Debug)]
struct Tools {
    by_name: HashMap<String, Arc<Series>>,
    other: Arc<Series>,
}

/// The series of one tenant's tool. Looking up labels for each call would cost more than counting it.
#[derive(Debug)]
pub(crate) struct Series {
    labels: [String; 2],
    successes: IntCounter,
    pub(crate) duration: Histogram,
}

impl Series {
    fn new(calls: &IntCounterVec, durations: &HistogramVec, tenant: &str, tool: &str) -> Arc<Self> {
        Arc::new(Self {
            labels: [tenant.to_owned(), tool.to_owned()],
            successes: calls.with_label_values(&[tenant, tool, "success", "OK"]),
            duration: durations.with_label_values(&[tenant, tool]),
        })
    }
}

impl Metrics {
    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn new(registry: &Registry, bounds: LabelBounds) -> prometheus::Result<Self> {
        let calls = registry.counter_vec(
            "aesp_calls_total",
            "Tool calls that have ended.",
            &["tenant", "tool", "outcome", "code"],
        )?;
        let durations = registry.histogram_vec(
            "aesp_call_duration_seconds",
            "Duration of calls.",
            &["tenant", "tool"],
            &CALL_SECONDS,
        )?;
        let stages = registry.histogram_vec(
            "aesp_call_stage_seconds",
            "Duration of each stage of a call.",
            &["stage"],
            &HOST_SECONDS,
        )?;
        // It is there before the first failure, so that `rate` sees that one.
        calls.with_label_values(&[OTHER, OTHER, "error", ErrorCode::ServiceUnavailable.as_str_name()]);
        let confirmations = registry.counter_vec(
            "aesp_call_confirmations_total",
            "Held calls that their own person decided on.",
            &["choice"],
        )?;
        for choice in Choice::ALL {
            confirmations.with_label_values(&[choice.as_str()]);
        }
        let searches = registry.counter_vec(
            "aesp_tool_search_results_total",
            "Searches of agents for tools, by what they found.",
            &["outcome"],
        )?;
        for outcome in ["found", "requestable", "nothing"] {
            searches.with_label_values(&[outcome]);
        }
        Ok(Self {
            confirmations,
            searches,
            other: Series::new(&calls, &durations, OTHER, OTHER),
            calls,
            durations,
            stages: STAGES.map(|stage| stages.with_label_values(&[stage])),
            added: registry.histogram(
                "aesp_call_added_seconds",
                "Duration of calls without the tool's time.",
                &HOST_SECONDS,
            )?,
            in_flight: registry.gauge("aesp_calls_in_flight", "Calls that this node is working on.")?,
            limit: registry
                .gauge("aesp_calls_in_flight_limit", "The most calls that this node takes at once.")?,
            bounds,
            labelled: RwLock::default(),
        })
    }

    /// Returns the series of a tool. `tool` must be one that exists, or clients could use up the labels.
    pub(crate) fn series(&self, id: TenantId, tenant: &str, tool: Option<&str>) -> Arc<Series> {
        let find = |labelled: &Labelled| {
            let Some(tools) = labelled.tenants.get(&id) else {
                return (labelled.tenants.len() >= self.bounds.tenants).then(|| Arc::clone(&self.other));
            };
            let is_other = tool.is_none() || labelled.tools >= self.bounds.tools;
            tool.and_then(|tool| tools.by_name.get(tool)).or(is_other.then_some(&tools.other)).cloned()
        };
        if let Some(series) = find(&self.labelled.read().unwrap_or_else(PoisonError::into_inner)) {
            return series;
        }
        let mut labelled = self.labelled.write().unwrap_or_else(PoisonError::into_inner);
        let new = |tool| Series::new(&self.calls, &self.durations, tenant, tool);
        loop {
            if let Some(series) = find(&labelled) {
                return series;
            }
            if let Some(tools) = labelled.tenants.get_mut(&id)
                && let Some(tool) = tool
            {
                tools.by_name.insert(tool.to_owned(), new(tool));
                labelled.tools += 1;
            } else {
                labelled.tenants.insert(id, Tools { by_name: HashMap::new(), other: new(OTHER) });
            }
        }
    }

    pub(crate) fn other(&self) -> &Series {
        &self.other
    }

    /// Counts a call that ended in this stage, with this error if any.
    pub(crate) fn count(&self, series: &Series, stage: Stage, error: Option<ErrorCode>) {
        let Some(code) = error else { return series.successes.inc() };
        let [tenant, tool] = &series.labels;
        self.calls
            .with_label_values(&[tenant.as_str(), tool, outcome(stage, code), code.as_str_name()])
            .inc();
    }

    /// Counts a call that was refused before it reached its stages.
    pub fn refused(&self, code: ErrorCode) {
        self.count(&self.other, Stage::Admit, Some(code));
    }
}

/// Says whose doing a failure is. Only `error` counts against the Host's availability.
fn outcome(stage: Stage, code: ErrorCode) -> &'static str {
    use ErrorCode as E;
    match code {
        E::ToolFailed => "tool_error",
        E::SchemaViolation | E::DeadlineExceeded if stage >= Stage::Run => "tool_error",
        E::SchemaViolation | E::InvalidRequest | E::ToolNotFound | E::NotFound | E::StateConflict => {
            "invalid"
        }
        E::RateLimitExceeded | E::QuotaExceeded => "limited",
        E::Cancelled => "cancelled",
        E::ResourceUnavailable
        | E::ServiceUnavailable
        | E::ConfigurationError
        | E::InternalError
        | E::TransportError
        | E::OutcomeUnknown
        | E::DeadlineExceeded
        | E::Unspecified => "error",
        _ => "denied",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_beyond_the_bounds_are_other() {
        let metrics = Metrics::new(&Registry::new(), LabelBounds { tenants: 2, tools: 2 }).unwrap();
        let labels = |tenant: u8, tool| {
            metrics.series(TenantId::from_bytes([tenant; 16]), &format!("t{tenant}"), tool).labels.join(" ")
        };
        let calls =
            [(1, None), (1, Some("a")), (2, Some("a")), (2, Some("b")), (3, Some("a")), (1, Some("a"))];
        let expected = ["t1 other", "t1 a", "t2 a", "t2 other", "other other", "t1 a"];
        assert_eq!(calls.map(|(tenant, tool)| labels(tenant, tool)), expected);
    }
}
