//! Tracks where a log's timestamps go backwards because a clock was wrong or was corrected.
//!
//! Lookup by time is a binary search, which needs timestamps in order to within [`DISORDER`]. The sealer sees every event and records the
//! ordered runs; a log with several runs is searched one run at a time.

use aesp_proto::{TenantId, Timestamp};
use aesp_storage::{Kind, Range, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{
    DISORDER, Error, Span, cold,
    rows::{self, Position},
    seek::seek,
};

/// Runs that are distinguished: two nodes that disagree about the time begin one with every other commit.
const RUNS: usize = 32;

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Timeline {
    runs: Vec<Run>,
}

impl Row for Timeline {
    const KIND: Kind = Kind::AUDIT_TIMELINE;
    const SEALED: bool = false;
    type Key = ();
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Run {
    last: Position,
    events: u64,
    newest: Timestamp,
    /// Made of several, and so to be read whole.
    mixed: bool,
}

impl Timeline {
    fn push(&mut self, position: Position, at: Timestamp) {
        match self.runs.last_mut() {
            // The log of a tenant that has moved is sealed a second time.
            Some(run) if position <= run.last => {}
            Some(run) if run.newest.since(at) <= DISORDER => {
                *run = Run { last: position, events: run.events + 1, newest: run.newest.max(at), ..*run };
            }
            _ => {
                self.make_room();
                self.runs.push(Run { last: position, events: 1, newest: at, mixed: false });
            }
        }
    }

    /// Joins the neighbours that are the least to read.
    fn make_room(&mut self) {
        let runs = &mut self.runs;
        if runs.len() < RUNS {
            return;
        }
        let least = (1..runs.len()).min_by_key(|at| runs[at - 1].events + runs[*at].events);
        let Some(at) = least else { return };
        let one = runs[at - 1];
        let next = runs.remove(at);
        let events = one.events + next.events;
        let newest = one.newest.max(next.newest);
        runs[at - 1] = Run { last: next.last, events, newest, mixed: true };
    }
}

/// Takes in the times of the next events of the log.
///
/// # Errors
/// The store's.
pub async fn extend(
    tx: &Transaction,
    tenant: TenantId,
    times: &[(Position, Timestamp)],
) -> Result<(), Error> {
    let mut timeline = tx.get::<Timeline>(tenant, &()).await?.unwrap_or_default();
    for (position, at) in times {
        timeline.push(*position, *at);
    }
    Ok(tx.put(tenant, &(), &timeline).await?)
}

/// Returns the parts of a log that may have events from `start` on and before `end`, in its order and each with its last event;
/// nothing if its times never go back, or no time is asked about.
///
/// # Errors
/// Those of reading the log.
pub async fn spans(
    tx: &Transaction,
    tenant: TenantId,
    start: Option<Timestamp>,
    end: Option<Timestamp>,
) -> Result<Option<Vec<Span>>, Error> {
    if start.is_none() && end.is_none() {
        return Ok(None);
    }
    let runs = tx.get::<Timeline>(tenant, &()).await?.unwrap_or_default().runs;
    if runs.len() <= 1 {
        return Ok(None);
    }
    let Some(&Run { last, .. }) = runs.last() else { return Ok(None) };
    let mut spans = Vec::new();
    let mut after = None;
    for run in runs {
        // The last one goes on into what is not sealed yet.
        let span = Span { after, upto: (run.last != last).then_some(run.last) };
        after = span.upto;
        if span.upto.is_some() && start.is_some_and(|start| run.newest < start) {
            continue;
        }
        spans.extend(if run.mixed {
            Some(span)
        } else {
            Box::pin(narrow(tx, tenant, span, start, end)).await?
        });
    }
    Ok(Some(spans))
}

/// Returns what of a run may be of the time.
async fn narrow(
    tx: &Transaction,
    tenant: TenantId,
    mut span: Span,
    start: Option<Timestamp>,
    end: Option<Timestamp>,
) -> Result<Option<Span>, Error> {
    let mut run = Range::prefix(&rows::events(tenant)).snapshot(true);
    span.bound(tenant, &mut run);
    let mut range = run.clone();
    if let Some(start) = start {
        let disorder = i64::try_from(DISORDER.as_millis()).unwrap_or(i64::MAX);
        range.start = seek(tx, Some(tenant), &run, Timestamp(start.0.saturating_sub(disorder))).await?;
        let before = rows::position(&range.start).and_then(|first| u128::from_be_bytes(first).checked_sub(1));
        span.after = span.after.max(before.map(u128::to_be_bytes));
    }
    if let Some(end) = end {
        range.end = seek(tx, Some(tenant), &run, end.plus(DISORDER)).await?;
    }
    if range.start >= range.end {
        return Ok(None);
    }
    let last = cold::range(tx, tenant, range.limit(1).reverse(true)).await?;
    let Some((key, _)) = last.first() else { return Ok(None) };
    span.upto = Some(rows::position(key).ok_or(Error::Damaged("an event's key"))?);
    Ok(Some(span))
}
