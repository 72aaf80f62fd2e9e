//! Shows captured content with its call's event. The log keeps it in a `privacy.access` event, so that a data subject's erasure reaches it.

use std::collections::{BTreeSet, HashMap};

use aesp_audit::{Filter, Query};
use aesp_proto::{Error, SessionId, TenantId, Timestamp, actions, v1::AuditEvent};
use aesp_search::Index;

use super::{CALL_EVENT, CONTENT, CONTENT_IN};

/// How long before its call's event the other one is written at most. Most share a commit.
const APART_MS: i64 = 10_000;
const PAGE: usize = 1_000;

/// Adds their captured content to the events that lack it, unless it was erased.
///
/// # Errors
/// The search's.
pub async fn add_captured_content(
    index: &Index,
    tenant: TenantId,
    events: &mut [AuditEvent],
) -> Result<(), Error> {
    for run in runs(events) {
        let mut query = query_for(tenant, events, &run);
        let mut missing = HashMap::new();
        for place in run {
            missing.insert(events[place].event_id.clone(), place);
        }
        loop {
            let page = index.search(&query).await?.page;
            for holder in page.events {
                hand_over(holder, events, &mut missing);
            }
            if missing.is_empty() || page.next_cursor.is_empty() {
                break;
            }
            query.cursor = page.next_cursor;
        }
    }
    Ok(())
}

/// Returns the places of the events that lack their content, in runs that are close in time. One search serves a run.
fn runs(events: &[AuditEvent]) -> Vec<Vec<usize>> {
    let lacks_content = |event: &AuditEvent| {
        let place = event.metadata.get(CONTENT_IN).map(String::as_str);
        !event.external && place == Some(actions::PRIVACY_ACCESS.as_str())
    };
    let mut places = Vec::from_iter((0..events.len()).filter(|place| lacks_content(&events[*place])));
    places.sort_by_key(|place| events[*place].timestamp_ms);
    let runs =
        places.chunk_by(|one, next| events[*next].timestamp_ms - events[*one].timestamp_ms <= APART_MS);
    runs.map(<[usize]>::to_vec).collect()
}

fn query_for(tenant: TenantId, events: &[AuditEvent], run: &[usize]) -> Query {
    let sessions: BTreeSet<SessionId> =
        run.iter().filter_map(|place| events[*place].session_id.parse().ok()).collect();
    let filter = Filter {
        actions: vec![actions::PRIVACY_ACCESS.into()],
        sessions: Vec::from_iter(sessions),
        external: Some(false),
        ..Filter::default()
    };
    let start = run.first().map(|place| Timestamp(events[*place].timestamp_ms - APART_MS));
    let end = run.last().map(|place| Timestamp(events[*place].timestamp_ms + 1));
    Query { start, end, filter, newest_first: true, limit: PAGE, ..Query::new(tenant) }
}

/// Moves the content of a `privacy.access` event to its call's, if that is among the missing.
fn hand_over(holder: AuditEvent, events: &mut [AuditEvent], missing: &mut HashMap<String, usize>) {
    let mut fields = holder.metadata;
    let Some(call) = fields.remove(CALL_EVENT) else { return };
    fields.retain(|name, _| CONTENT.contains(&name.as_str()));
    if !fields.is_empty()
        && let Some(place) = missing.remove(&call)
    {
        events[place].metadata.extend(fields);
    }
}
