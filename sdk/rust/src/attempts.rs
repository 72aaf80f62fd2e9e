//! Warns that a tool may have run, once an attempt of its call has met an outage.

use std::sync::atomic::{AtomicBool, Ordering};

use aesp_proto::{Error, ErrorCode, v1::InvokeRequest};
use tonic::Status;

/// The attempts of one call.
#[derive(Debug)]
pub(crate) struct Attempts {
    session_id: String,
    invocation_id: String,
    met_outage: AtomicBool,
}

fn is_outage(error: &Error) -> bool {
    matches!(error.code(), ErrorCode::TransportError | ErrorCode::ServiceUnavailable)
}

impl Attempts {
    pub(crate) fn of(request: &InvokeRequest) -> Self {
        Self {
            session_id: request.session_id.clone(),
            invocation_id: request.invocation_id.clone(),
            met_outage: AtomicBool::new(false),
        }
    }

    /// Notes how an attempt failed.
    pub(crate) fn failed(&self, status: &Status) {
        self.met_outage.fetch_or(is_outage(&Error::from_status(status)), Ordering::Relaxed);
    }

    /// Adds the call's ids to an outage, and to a later error that invites a retry. Only a repeat with the same id can't run the tool twice.
    pub(crate) fn given_up(&self, error: Error) -> Error {
        let follows_outage = error.is_retryable() && self.met_outage.load(Ordering::Relaxed);
        if !is_outage(&error) && !follows_outage {
            return error;
        }
        let id = &self.invocation_id;
        let warning = format!("the tool may have run, so call again only with the invocation id {id}");
        let remedy = match error.remediation() {
            Some(step) => format!("{step}; {warning}"),
            None => warning,
        };
        self.named(error.remedy(remedy))
    }

    /// Returns the error of a call whose time is over without an answer.
    pub(crate) fn unanswered(&self) -> Error {
        let error = Error::new(ErrorCode::DeadlineExceeded, "the Host did not answer within the call's time");
        self.named(
            error.remedy(format!("ask for the outcome with the same invocation id, {}", self.invocation_id)),
        )
    }

    fn named(&self, error: Error) -> Error {
        error.detail("session_id", &self.session_id).detail("invocation_id", &self.invocation_id)
    }
}
