//! Finds in a tenant's audit log when a control did not work.

use std::time::Duration;

use aesp_audit::{DISORDER, Filter, Page, Query};
use aesp_proto::{
    Error, TenantId, Timestamp,
    v1::{AuditEvent, Outcome},
};
use aesp_search::Index;

use crate::Fact;

const PAGE: usize = 1_000;

/// A tenant's audit log, as one evaluation reads it.
#[derive(Clone, Copy)]
pub(crate) struct Log<'a> {
    pub(crate) index: &'a Index,
    pub(crate) tenant: TenantId,
    /// When the evaluation began.
    pub(crate) now: Timestamp,
    /// Lapses from this time on are to be reported.
    pub(crate) since: Timestamp,
}

/// The events by which a component reports that it fails, and that it works again.
pub(crate) struct Outage {
    /// Begins one.
    pub(crate) failure: Filter,
    /// Ends it.
    pub(crate) recovery: Filter,
    /// A shorter one is no lapse.
    pub(crate) tolerated: Duration,
}

/// Returns the filter for the Host's own events of an action with an outcome.
pub(crate) fn events(action: &str, outcome: Outcome) -> Filter {
    Filter {
        actions: vec![action.to_owned()],
        outcomes: vec![outcome],
        external: Some(false),
        ..Filter::default()
    }
}

pub(crate) fn time_of(event: &AuditEvent) -> Timestamp {
    Timestamp(event.timestamp_ms)
}

fn describe(event: &AuditEvent) -> String {
    format!("{} of {}: {}", event.action, event.resource, event.reason)
}

impl Log<'_> {
    /// Returns the first such event from `start` on.
    pub(crate) async fn first(&self, filter: &Filter, start: Timestamp) -> Result<Option<AuditEvent>, Error> {
        self.one(Query { start: Some(start), filter: filter.clone(), ..Query::new(self.tenant) }).await
    }

    /// Returns the last such event, unless it is before `start`.
    pub(crate) async fn last(
        &self,
        filter: &Filter,
        start: Option<Timestamp>,
    ) -> Result<Option<AuditEvent>, Error> {
        let filter = filter.clone();
        self.one(Query { start, filter, newest_first: true, ..Query::new(self.tenant) }).await
    }

    /// Returns a page of such events from `start` on, the newest first. The first page's cursor is empty.
    pub(crate) async fn page(
        &self,
        filter: &Filter,
        start: Timestamp,
        cursor: String,
    ) -> Result<Page, Error> {
        let query = Query {
            start: Some(start),
            filter: filter.clone(),
            newest_first: true,
            limit: PAGE,
            cursor,
            ..Query::new(self.tenant)
        };
        Ok(Box::pin(self.index.search(&query)).await?.page)
    }

    async fn one(&self, mut query: Query) -> Result<Option<AuditEvent>, Error> {
        query.limit = 1;
        loop {
            let mut page = Box::pin(self.index.search(&query)).await?.page;
            if !page.events.is_empty() || page.next_cursor.is_empty() {
                return Ok(page.events.pop());
            }
            query.cursor = page.next_cursor;
        }
    }

    /// Returns the events that bound those since the last evaluation.
    pub(crate) async fn ends(&self, filter: &Filter) -> Result<Vec<AuditEvent>, Error> {
        let Some(last) = self.last(filter, Some(self.since)).await? else { return Ok(Vec::new()) };
        // The first may be on record already, so the first that the last evaluation can't have seen counts too.
        let mut ends = Vec::new();
        for start in [self.since, self.since.plus(DISORDER)] {
            ends.extend(self.first(filter, start).await?);
        }
        ends.push(last);
        Ok(ends)
    }

    /// Returns those events as lapses.
    pub(crate) async fn lapses(&self, filter: &Filter) -> Result<Vec<Fact>, Error> {
        let ends = self.ends(filter).await?;
        Ok(ends.iter().map(|event| Fact::Lapse(time_of(event), describe(event))).collect())
    }

    /// Returns the beginning and the end of each outage that the last evaluation did not see, as lapses. One that goes on ends now.
    pub(crate) async fn outages(&self, outage: &Outage) -> Result<Vec<Fact>, Error> {
        let mut lapses = Vec::new();
        let mut start = self.since.plus(DISORDER);
        while let Some(failure) = self.first(&outage.failure, start).await? {
            let began = time_of(&failure);
            let ended = self.first(&outage.recovery, began).await?.as_ref().map(time_of);
            let until = ended.unwrap_or(self.now).max(began);
            if until.since(began) >= outage.tolerated {
                lapses.extend([began, until].map(|at| Fact::Lapse(at, describe(&failure))));
            }
            let Some(ended) = ended else { break };
            start = Timestamp(ended.0 + 1);
        }
        Ok(lapses)
    }
}
