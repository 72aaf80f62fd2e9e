use aesp_proto::v1::{AuditEvent, AuditLeaf};
use serde::Deserialize;

use crate::view;

/// The fields of an exported event's `view` that its leaf has in the open; the others can't be checked without the tenant's keys.
#[derive(Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(crate) struct OpenView {
    event_id: String,
    timestamp_ms: i64,
    event_type: String,
    action: String,
    outcome: String,
    principal_id: String,
    session_id: String,
    decision_id: String,
    on_behalf_of: String,
    revision: u64,
    count: u64,
    external: bool,
}

impl From<&AuditLeaf> for OpenView {
    fn from(leaf: &AuditLeaf) -> Self {
        let event = view::whole(leaf, AuditEvent::default());
        Self {
            event_type: event.event_type().as_str_name().to_owned(),
            outcome: event.outcome().as_str_name().to_owned(),
            event_id: event.event_id,
            timestamp_ms: event.timestamp_ms,
            action: event.action,
            principal_id: event.principal_id,
            session_id: event.session_id,
            decision_id: event.decision_id,
            on_behalf_of: event.on_behalf_of,
            revision: event.revision,
            count: event.count,
            external: event.external,
        }
    }
}
