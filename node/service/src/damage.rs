//! Reports corruption found while reading a sealed audit log. The sealer checks only the end of a log, so it would not detect this.

use std::{
    collections::HashMap,
    error::Error as _,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use aesp_audit::Event;
use aesp_proto::{
    Error, TenantId, actions,
    v1::{EventType, Outcome},
};
use aesp_transparency::Error as LogError;
use tokio::time::Instant;
use tracing::{error, warn};

use super::Base;

/// How long it is not said again of a log, however often that is read.
const QUIET: Duration = Duration::from_secs(3_600);

/// When this node last reported damage, by log.
#[derive(Clone, Default)]
pub struct Damage(Arc<Mutex<HashMap<Option<TenantId>, Instant>>>);

impl Damage {
    fn last_reported(&self) -> MutexGuard<'_, HashMap<Option<TenantId>, Instant>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_news(&self, log: Option<TenantId>) -> bool {
        let mut reported = self.last_reported();
        let news = reported.get(&log).is_none_or(|at| at.elapsed() >= QUIET);
        if news {
            reported.insert(log, Instant::now());
        }
        news
    }
}

impl Base {
    /// Records `log.damaged` if that is why the log of a tenant, or without one the platform log, could not be read.
    pub async fn note_damage(&self, log: Option<TenantId>, failure: &Error) {
        let Some(what) = damage(failure) else { return };
        if !self.damage.is_news(log) {
            return;
        }
        let resource = log.map_or_else(|| "platform-log".to_owned(), |tenant| format!("tenant:{tenant}"));
        error!(resource, what, "audit log data does not match what was signed");
        let kind = EventType::SecurityAlert;
        let outcome = Outcome::Failure;
        let mut event = Event::new(&self.entropy, TenantId::PLATFORM, kind, actions::LOG_DAMAGED, outcome);
        event.details.resource = resource;
        event.details.reason = what;
        if let Err(error) = self.recorder.append(vec![event]).await {
            warn!(%error, "failed to record that a log is damaged");
            self.damage.last_reported().remove(&log);
        }
    }
}

fn damage(failure: &Error) -> Option<String> {
    let source = failure.source()?;
    if let Some(LogError::Damaged(what)) = source.downcast_ref() {
        return Some(what.clone());
    }
    let error: &aesp_audit::Error = source.downcast_ref()?;
    matches!(error, aesp_audit::Error::Damaged(_) | aesp_audit::Error::ColdArchiveDamaged { .. })
        .then(|| error.to_string())
}
