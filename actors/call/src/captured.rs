//! Captures a call's payloads for its audit event, beyond their digests. Captures are sealed and erased with the event's other details.

use aesp_audit::{
    Event,
    fields::{ARGUMENTS_CONTENT, RESULT_CONTENT, STREAM_CONTENT, VALUE_BYTES},
};
use aesp_catalog::{Contract, Risk};
use aesp_tenant::Capture;

use crate::{View, admitted::Admitted, summary::summary};

/// Bytes of a payload that go to the log: more than it keeps, so that it marks the cut.
pub(crate) const CONTENT_BYTES: usize = VALUE_BYTES + 1;

/// Says how delicate the tool is, and so how long the record is kept.
pub(crate) fn classify(event: &mut Event, contract: &Contract) {
    let classification = contract.classification().as_str();
    event.classification = Some(classification);
    event.details.fields.push(("classification".into(), classification.into()));
    // Below what makes an event severe: to use a risky tool is no incident.
    event.details.risk_score = match contract.risk() {
        Risk::Low => 0.2,
        Risk::Medium => 0.4,
        Risk::High => 0.6,
    };
}

impl Admitted {
    /// Returns what the tenant had chosen for the tool when the call came.
    pub(crate) fn capture(&self) -> Capture {
        self.view.tenant.config().capture(&self.request.tool)
    }
}

pub(crate) fn arguments(event: &mut Event, admitted: &Admitted) {
    let arguments = &admitted.request.arguments;
    event.details.arguments = Some(arguments.clone());
    keep(event, admitted.capture(), ("arguments_summary", ARGUMENTS_CONTENT), arguments);
}

pub(crate) fn result(event: &mut Event, capture: Capture, result: &[u8]) {
    keep(event, capture, ("result_summary", RESULT_CONTENT), result);
}

/// As [`result`], for the one that the event has already, which came apart from its call.
pub(crate) fn reported(event: &mut Event, view: &View, tool: &str, version: &str) {
    // Without its contract nobody knows how long it may be kept.
    let Some(found) = view.catalog.find(tool, Some(version)) else { return };
    classify(event, found.contract());
    let content = event.details.result.clone().unwrap_or_default();
    result(event, view.tenant.config().capture(tool), &content);
}

pub(crate) fn stream(event: &mut Event, capture: Capture, beginning: &[u8]) {
    content(event, capture, STREAM_CONTENT, beginning);
}

fn keep(event: &mut Event, capture: Capture, (as_summary, as_content): (&str, &str), payload: &[u8]) {
    if capture != Capture::Digest && !payload.is_empty() {
        event.details.fields.push((as_summary.into(), summary(payload)));
        content(event, capture, as_content, payload);
    }
}

fn content(event: &mut Event, capture: Capture, name: &str, payload: &[u8]) {
    if capture == Capture::Content {
        let kept = String::from_utf8_lossy(&payload[..payload.len().min(CONTENT_BYTES)]);
        event.details.fields.push((name.into(), kept.into_owned()));
    }
}
