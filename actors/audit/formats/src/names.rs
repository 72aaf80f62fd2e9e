//! Names and texts that all formats share.

use std::collections::BTreeMap;

use aesp_proto::{Timestamp, v1::AuditEvent};

pub(crate) const VENDOR: &str = "AESP";
pub(crate) const PRODUCT: &str = "AESP Host";
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Returns the type's name, for example `TOOL_INVOCATION`.
pub(crate) fn kind(event: &AuditEvent) -> &'static str {
    let name = event.event_type().as_str_name();
    name.strip_prefix("EVENT_").unwrap_or(name)
}

/// Returns `SUCCESS`, `FAILURE`, `DENIED` or `UNSPECIFIED`.
pub(crate) fn outcome(event: &AuditEvent) -> &'static str {
    let name = event.outcome().as_str_name();
    name.strip_prefix("OUTCOME_").unwrap_or(name)
}

/// Returns when it was.
pub(crate) fn time(event: &AuditEvent) -> String {
    rfc3339(event.timestamp_ms)
}

/// Writes a time in milliseconds since 1970 as RFC 3339 has it, in UTC with milliseconds; the beginning of 1970 for what no calendar has.
#[must_use]
pub fn rfc3339(timestamp_ms: i64) -> String {
    Timestamp(timestamp_ms).rfc3339_millis().unwrap_or_else(|| "1970-01-01T00:00:00.000Z".to_owned())
}

/// Returns the metadata as a JSON object, sorted by name; empty without any.
pub(crate) fn metadata(event: &AuditEvent) -> String {
    if event.metadata.is_empty() {
        return String::new();
    }
    let sorted: BTreeMap<_, _> = event.metadata.iter().collect();
    serde_json::to_string(&sorted).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_have_one_form_whatever_they_are() {
        let at = |timestamp_ms| time(&AuditEvent { timestamp_ms, ..AuditEvent::default() });
        assert_eq!(at(1_700_000_000_007), "2023-11-14T22:13:20.007Z");
        assert_eq!(at(-1), "1969-12-31T23:59:59.999Z");
        assert_eq!(at(i64::MAX), "1970-01-01T00:00:00.000Z");
    }
}
