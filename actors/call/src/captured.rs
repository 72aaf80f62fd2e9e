//! Captures a call's payloads for its audit event, beyond their digests. Captures are sealed and erased with the event's other details.

use aesp_audit::{
    Event,
    fields::{ARGUMENTS_CONTENT, RESULT_CONTENT, STREAM_CONTENT, VALUE_BYTES},
};
use aesp_catalog::{Contract, Risk};
use aesp_proto::{Error, SessionId};
use aesp_session::OutcomeRow;
use aesp_tenant::Capture;

use crate::{Calls, View, admitted::Admitted, protection::Redacted, summary::summary};

/// Bytes of a payload that go to the log: more than it keeps, so that it marks the cut.
pub(crate) const CONTENT_BYTES: usize = VALUE_BYTES + 1;
const RESULT_SUMMARY: &str = "result_summary";

/// Says how delicate the tool is, and so how long the record is kept.
pub(crate) fn classify(event: &mut Event, contract: &Contract) {
    let classification = contract.classification().as_str();
    event.classification = Some(classification);
    event.details.fields.push(("classification".into(), classification.into()));
    // Below what makes an event severe: to use a risky tool is no incident.
    let risk = match contract.risk() {
        Risk::Low => 0.2,
        Risk::Medium => 0.4,
        Risk::High => 0.6,
    };
    event.details.risk_score = event.details.risk_score.max(risk);
}

impl Admitted {
    /// Returns what the tenant had chosen for the tool when the call came.
    pub(crate) fn capture(&self) -> Capture {
        let chosen = self.view.tenant.config().capture(&self.request.tool);
        if self.under(aesp_threat::Action::Capture).is_some() { Capture::Content } else { chosen }
    }

    /// Returns what may be kept of a payload. If the call is scanned, that is only the redacted copy that `select` picks.
    fn capturable<'a>(&'a self, select: fn(&Redacted) -> &[u8], payload: &'a [u8]) -> &'a [u8] {
        match &self.protection {
            Some(protection) => select(&protection.captured),
            None if self.scanned => &[],
            None => payload,
        }
    }
}

impl Calls {
    /// As [`Admitted::capture`], for a result that comes apart from its call.
    pub(crate) async fn capture_of_report(
        &self,
        view: &View,
        session: SessionId,
        row: &OutcomeRow,
    ) -> Result<Capture, Error> {
        let chosen = view.tenant.config().capture(&row.tool);
        let now = self.access().clock.now();
        let action = aesp_threat::Action::Capture;
        if !view.threats.measures(now).any(|measure| measure.action == action) {
            return Ok(chosen);
        }
        let Some(info) = self.sessions().find(view.tenant.id(), session).await? else { return Ok(chosen) };
        let caller = row.called_by.as_ref().map(|called_by| called_by.principal);
        let parties = [caller, Some(info.principal), info.on_behalf_of];
        let is_watched = !view.threats.on_parties(action, &parties, now).is_empty();
        Ok(if is_watched { Capture::Content } else { chosen })
    }
}

pub(crate) fn arguments(event: &mut Event, admitted: &Admitted) {
    let arguments = &admitted.request.arguments;
    event.details.arguments = Some(arguments.clone());
    summarise(event, admitted.capture(), "arguments_summary", arguments);
    let capturable = admitted.capturable(|redacted| &redacted.arguments, arguments);
    content(event, admitted.capture(), ARGUMENTS_CONTENT, capturable);
}

pub(crate) fn result(event: &mut Event, admitted: &Admitted, result: &[u8]) {
    summarise(event, admitted.capture(), RESULT_SUMMARY, result);
    let capturable = admitted.capturable(|redacted| &redacted.result, result);
    content(event, admitted.capture(), RESULT_CONTENT, capturable);
}

/// As [`result`], for the one that the event has already, which came apart from its call. `capturable` is what may be kept of it.
pub(crate) fn reported(
    event: &mut Event,
    view: &View,
    row: &OutcomeRow,
    capture: Capture,
    capturable: &[u8],
) {
    // Without its contract nobody knows how long it may be kept.
    let Some(found) = view.catalog.find(&row.tool, Some(&row.version)) else { return };
    classify(event, found.contract());
    let result = event.details.result.clone();
    summarise(event, capture, RESULT_SUMMARY, &result.unwrap_or_default());
    content(event, capture, RESULT_CONTENT, capturable);
}

pub(crate) fn stream(event: &mut Event, admitted: &Admitted, beginning: &[u8]) {
    let capturable = admitted.capturable(|redacted| &redacted.stream, beginning);
    content(event, admitted.capture(), STREAM_CONTENT, capturable);
}

fn summarise(event: &mut Event, capture: Capture, name: &str, payload: &[u8]) {
    if capture != Capture::Digest && !payload.is_empty() {
        event.details.fields.push((name.into(), summary(payload)));
    }
}

fn content(event: &mut Event, capture: Capture, name: &str, payload: &[u8]) {
    if capture == Capture::Content && !payload.is_empty() {
        let kept = String::from_utf8_lossy(&payload[..payload.len().min(CONTENT_BYTES)]);
        event.details.fields.push((name.into(), kept.into_owned()));
    }
}
