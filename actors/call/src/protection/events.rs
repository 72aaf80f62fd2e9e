//! Builds the audit events of a scanned call: adds what was found, and keeps the values out.

use aesp_audit::{
    DATA_SUBJECT, Event, SubjectFields,
    fields::{ARGUMENT_CLASSIFICATION, ARGUMENT_LABELS, ARGUMENTS_CONTENT, BETWEEN, POLICY_ARGUMENTS},
};
use aesp_catalog::{Classification, Contract};
use aesp_privacy::{CALL_EVENT, CONTENT, CONTENT_IN, Captured};
use aesp_proto::{Entropy, Error, PrincipalId, actions, v1::EventType};

use super::Protection;
use crate::{Calls, disclosure::classification};

const NOWHERE: &str = "nowhere";
const IN_EVENT: &str = "event";

/// Removes an event's captured content, and says so.
pub(crate) fn remove_content(event: &mut Event) {
    let fields = &mut event.details.fields;
    let before = fields.len();
    fields.retain(|(name, _)| !CONTENT.contains(&name.as_str()));
    if fields.len() < before {
        fields.push((CONTENT_IN.into(), NOWHERE.into()));
    }
}

impl Protection {
    /// Links the captured arguments to their subjects, before any event has them. Those that name a subject wait for its consent.
    pub(crate) async fn link_captured_arguments(&mut self, calls: &Calls) -> Result<(), Error> {
        if self.captures_content && !self.captured.arguments.is_empty() && self.data.named.is_empty() {
            self.arguments_capture = calls.privacy().capture_alone(&self.data).await?;
        }
        Ok(())
    }

    /// Adds the findings to a finished event, and takes out what may hold a value. Returns captured content that concerns a subject. Of
    /// that, the event keeps the arguments, under their subjects' key.
    pub(crate) fn annotate(&self, event: &mut Event) -> Vec<(String, String)> {
        let report = &self.data.report;
        let found = &self.released.found;
        let details = &mut event.details;
        let concerns_subjects = self.data.concerns_subjects();
        let mut theirs = Vec::new();
        for (name, mut value) in std::mem::take(&mut details.fields) {
            if name == POLICY_ARGUMENTS && !(found.labels.is_empty() && self.data.named.is_empty()) {
                continue;
            }
            if name == "policy_errors" {
                value = self.without_values(&value);
            }
            let is_anonymous = name == ARGUMENTS_CONTENT && self.has_anonymous_arguments;
            let is_theirs = CONTENT.contains(&name.as_str()) && concerns_subjects && !is_anonymous;
            if is_theirs { &mut theirs } else { &mut details.fields }.push((name, value));
        }
        if !theirs.is_empty() {
            details.fields.push((CONTENT_IN.into(), NOWHERE.into()));
        }
        // A refused call of a resource is named by its URI.
        if details.resource.matches(':').count() > 1 {
            details.resource = self.without_values(&details.resource);
        }
        details.reason = self.without_values(&details.reason);
        details.fields.extend(report.fields().into_iter().chain(self.notes.iter().cloned()));
        details.fields.extend(self.data.unmasked_field());
        if !found.labels.is_empty() {
            details
                .fields
                .push((ARGUMENT_LABELS.into(), Vec::from_iter(found.labels.iter().cloned()).join(BETWEEN)));
        }
        details
            .fields
            .extend(found.classification.clone().map(|raised| (ARGUMENT_CLASSIFICATION.into(), raised)));
        if let Some(found) = report.classification(None).map(classification) {
            if !self.enforced {
                details.fields.push(("masked".into(), "false".into()));
            }
            raise(event, found);
        }
        if let Some(captured) = &self.arguments_capture
            && let Some(arguments) = theirs.iter().find(|(name, _)| name == ARGUMENTS_CONTENT)
        {
            keep_content(event, captured.subject, vec![arguments.clone()]);
        }
        theirs
    }

    /// Returns an event for each subject whom the call named, sealed under the subject's key, and the one that holds `content`. The call's
    /// rows must be stored no later than these.
    pub(crate) fn subject_events(
        &mut self,
        call: &mut Event,
        content: Vec<(String, String)>,
        contract: &Contract,
        entropy: &Entropy,
    ) -> Vec<Event> {
        let captured = self.content_event(call, content, contract, entropy);
        let mut events = Vec::new();
        for subject in &self.data.named {
            let event = access_event(call, *subject, contract, entropy);
            if captured.as_ref().is_none_or(|captured| captured.details.resource != event.details.resource) {
                events.push(event);
            }
        }
        events.extend(captured);
        events
    }

    /// Returns the subjects' own event with captured content, sealed so that it is erased with anyone whom it concerns. The call's event
    /// has the content under the same key, unless the call named a subject.
    pub(crate) fn content_event(
        &mut self,
        call: &mut Event,
        content: Vec<(String, String)>,
        contract: &Contract,
        entropy: &Entropy,
    ) -> Option<Event> {
        if content.is_empty() {
            return None;
        }
        let captured = self.data.capture()?;
        if self.data.named.is_empty() {
            keep_content(call, captured.subject, content.clone());
        } else {
            set_content_in(call, actions::PRIVACY_ACCESS.as_str());
        }
        Some(holder_event(call, captured, content, contract, entropy))
    }
}

impl Calls {
    /// Records the captured arguments of a call that reached no tool, for their subjects' export.
    pub(crate) async fn record_unsent_content(
        &self,
        protection: &Protection,
        call: &Event,
        content: Vec<(String, String)>,
        contract: &Contract,
    ) -> Result<(), Error> {
        if content.is_empty() {
            return Ok(());
        }
        let Some(captured) = protection.arguments_capture.clone() else { return Ok(()) };
        let event = holder_event(call, captured, content, contract, &self.access().entropy);
        self.recorder().append(vec![event]).await?;
        Ok(())
    }
}

fn holder_event(
    call: &Event,
    captured: Captured,
    content: Vec<(String, String)>,
    contract: &Contract,
    entropy: &Entropy,
) -> Event {
    let mut event = access_event(call, captured.subject, contract, entropy);
    event.details.fields.extend(captured.fields.into_iter().chain(content));
    event
}

/// Keeps content in the call's own event, until the subject is erased.
fn keep_content(call: &mut Event, subject: PrincipalId, fields: Vec<(String, String)>) {
    call.details.subject_fields = Some(Box::new(SubjectFields { subject, fields }));
    set_content_in(call, IN_EVENT);
}

fn set_content_in(call: &mut Event, place: &str) {
    call.details.fields.retain(|(name, _)| name != CONTENT_IN);
    call.details.fields.push((CONTENT_IN.into(), place.into()));
}

fn access_event(call: &Event, subject: PrincipalId, contract: &Contract, entropy: &Entropy) -> Event {
    let mut event =
        Event::new(entropy, call.tenant, EventType::DataAccess, actions::PRIVACY_ACCESS, call.outcome);
    event.principal = call.principal;
    event.on_behalf_of = call.on_behalf_of;
    event.session = call.session;
    event.classification = call.classification;
    event.details.resource = format!("{DATA_SUBJECT}{subject}");
    event.details.fields = vec![
        ("tool".into(), contract.name().to_owned()),
        ("purposes".into(), Vec::from_iter(contract.purposes()).join(BETWEEN)),
        (CALL_EVENT.into(), call.id.to_string()),
    ];
    event
}

/// Gives an event the classification of its data, if that is above the contract's.
fn raise(event: &mut Event, found: Classification) {
    let all = [
        Classification::Public,
        Classification::Internal,
        Classification::Confidential,
        Classification::Restricted,
    ];
    if all.iter().any(|one| *one >= found && event.classification == Some(one.as_str())) {
        return;
    }
    event.classification = Some(found.as_str());
    event.details.fields.retain(|(name, _)| name != "classification");
    event.details.fields.push(("classification".into(), found.as_str().into()));
}
