//! What is billed, as CloudEvents. An event's id is the audit event's, so it is the same whenever it is sent.
//!
//! Source: CloudEvents 1.0.2, JSON event format.

use aesp_proto::{Timestamp, v1::AuditEvent};
use serde_json::{Value, json};

/// Returns the CloudEvent of a charge, which is given as the event's field has it.
#[must_use]
pub fn charge(event: &AuditEvent, charge: &str) -> Value {
    billed(event, "aesp.charge.v1", charge)
}

/// Returns that of a credit, an adjustment or a volume discount. Without a principal, its subject is the tenant.
#[must_use]
pub fn correction(event: &AuditEvent, correction: &str) -> Value {
    billed(event, "aesp.correction.v1", correction)
}

/// Returns the event that begins a month's closing. Charges that follow it are late.
#[must_use]
pub fn cutoff(event: &AuditEvent, closing: &str) -> Value {
    billed(event, "aesp.cutoff.v1", closing)
}

/// Returns that which ends a month's closing, after its discounts. It has the statement's total.
#[must_use]
pub fn closing(event: &AuditEvent, issued: &str) -> Value {
    billed(event, "aesp.closing.v1", issued)
}

/// Returns what an operator's test of a sink sends. It has its own type, so that no meter counts it.
#[must_use]
pub fn test(event: &AuditEvent) -> Value {
    envelope(event, "aesp.test.v1", &event.principal_id, &json!({}))
}

fn billed(event: &AuditEvent, kind: &str, data: &str) -> Value {
    let data: Value = serde_json::from_str(data).unwrap_or_default();
    envelope(event, kind, data["principal"].as_str().unwrap_or(&event.tenant_id), &data)
}

fn envelope(event: &AuditEvent, kind: &str, subject: &str, data: &Value) -> Value {
    json!({
        "specversion": "1.0",
        "id": event.event_id,
        "source": format!("urn:aesp:{}", event.tenant_id),
        "type": kind,
        "subject": subject,
        "time": Timestamp(data["at_ms"].as_i64().unwrap_or(event.timestamp_ms)).rfc3339_millis(),
        "datacontenttype": "application/json",
        "data": data,
    })
}
