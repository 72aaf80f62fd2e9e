use std::{fmt, sync::Arc};

use aesp_metrics::Register;
use prometheus::{IntCounterVec, Registry};

/// Hears which kind of actor is about to handle a message, in that actor's task.
pub type BeforeMessage = Arc<dyn Fn(&'static str) + Send + Sync>;

/// What supervisors count, by the actors' kind.
#[derive(Clone)]
pub struct Metrics {
    pub(crate) restarts: IntCounterVec,
    pub(crate) panics: IntCounterVec,
    pub(crate) parks: IntCounterVec,
    pub(crate) escalations: IntCounterVec,
    pub(crate) before_message: Option<BeforeMessage>,
}

impl Metrics {
    /// Creates the counters and registers them.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn new(registry: &Registry) -> Result<Self, prometheus::Error> {
        Ok(Self {
            restarts: registry.counter_vec(
                "aesp_actor_restarts_total",
                "Actors restarted after a crash.",
                &["actor"],
            )?,
            panics: registry.counter_vec(
                "aesp_actor_panics_total",
                "Panics caught in actors.",
                &["actor"],
            )?,
            parks: registry.counter_vec(
                "aesp_actor_parks_total",
                "Actors parked because their store was unavailable.",
                &["actor"],
            )?,
            escalations: registry.counter_vec(
                "aesp_actor_escalations_total",
                "Actors that crashed beyond their intensity.",
                &["actor"],
            )?,
            before_message: None,
        })
    }

    /// Has `before` hear of each message before its actor does. A panic of `before` is the actor's: for tests of what a crash does.
    #[must_use]
    pub fn before_each_message(self, before: BeforeMessage) -> Self {
        Self { before_message: Some(before), ..self }
    }
}

impl fmt::Debug for Metrics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Metrics")
    }
}
