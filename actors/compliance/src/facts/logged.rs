//! Reads from the audit log what was done, as the checks of access need it.

use aesp_audit::{Filter, Query};
use aesp_proto::{
    Error, Timestamp,
    v1::{AuditEvent, Outcome},
};

use super::Reader;
use crate::Fact;

/// How many pages of a thousand events one search reads.
pub(super) const MAX_PAGES: usize = 20;

/// The events that a search has found, the newest first.
#[derive(Default)]
pub(super) struct Logged {
    pub(super) events: Vec<AuditEvent>,
    /// Says so if older ones were left out.
    pub(super) gap: Option<Fact>,
}

/// Returns the filter for what the Host did successfully under these actions.
pub(super) fn done(actions: &[&str]) -> Filter {
    Filter {
        actions: actions.iter().map(|action| (*action).to_owned()).collect(),
        outcomes: vec![Outcome::Success],
        external: Some(false),
        ..Filter::default()
    }
}

pub(super) fn lapse(event: &AuditEvent, what: String) -> Fact {
    Fact::Lapse(Timestamp(event.timestamp_ms), what)
}

impl Logged {
    /// Returns the lapses that `judge` finds.
    pub(super) fn lapses(&self, judge: impl FnMut(&AuditEvent) -> Option<Fact>) -> Vec<Fact> {
        let mut facts = Vec::from_iter(self.events.iter().filter_map(judge));
        facts.extend(self.gap.clone());
        facts
    }
}

impl Reader<'_> {
    /// Searches the log from `start` on. An event whose details are erased says nothing, and is left out.
    pub(super) async fn logged(&self, filter: Filter, start: Timestamp) -> Result<Logged, Error> {
        let whole = Query::new(self.view.tenant.id());
        let mut query = Query { start: Some(start), filter, newest_first: true, limit: 1_000, ..whole };
        let mut events = Vec::new();
        for _ in 0..MAX_PAGES {
            let page = self.wiring.index.search(&query).await?.page;
            events.extend(page.events.into_iter().filter(|event| !event.resource.is_empty()));
            if page.next_cursor.is_empty() {
                return Ok(Logged { events, gap: None });
            }
            query.cursor = page.next_cursor;
        }
        let gap = format!("too many events to examine: {}", query.filter.actions.join(", "));
        Ok(Logged { events, gap: Some(Fact::Unknown(gap)) })
    }

    /// Returns whether such an event is found from `start` on.
    pub(super) async fn has_logged(&self, filter: Filter, start: Timestamp) -> Result<bool, Error> {
        let whole = Query::new(self.view.tenant.id());
        let mut query = Query { start: Some(start), filter, newest_first: true, limit: 1, ..whole };
        for _ in 0..MAX_PAGES {
            let page = self.wiring.index.search(&query).await?.page;
            if !page.events.is_empty() || page.next_cursor.is_empty() {
                return Ok(!page.events.is_empty());
            }
            query.cursor = page.next_cursor;
        }
        Ok(false)
    }
}
