//! The error that a client gets when the Host fails after a tool may have had its effect.
//!
//! INVARIANT I1: it invites no retry that could run a tool twice that isn't idempotent.

use std::error::Error as _;

use aesp_catalog::Effects;
use aesp_proto::{Error, ErrorCode, v1::InvokeRequest};
use aesp_session::MOVING;

use crate::{Caller, Calls, Resend, ending::outcome_unknown, permitted::Permitted, request::CallRequest};

/// The detail of an error that came after a tool that isn't idempotent may have run. A repeat with the same id may find the outcome.
pub const MAY_HAVE_RUN: &str = "may_have_run";

impl Permitted {
    /// Returns the answer for a call that a Runtime may have run, and whose end or answer could not be recorded.
    pub(crate) fn unrecorded(&self, error: Error) -> Error {
        if self.validated.contract.contract().effects() != Effects::NonIdempotent {
            return error;
        }
        after_effect(&self.validated.admitted.request, error)
    }
}

impl Calls {
    /// Returns the answer for a call that may have begun, and that then failed with `error`. That stays the answer if it invites no
    /// retry, or if the tool is known to be idempotent.
    #[must_use]
    pub fn unfinished(&self, caller: &Caller, request: InvokeRequest, error: Error) -> Error {
        let Ok(request) = CallRequest::parse(request, "") else { return error };
        let view = self.views().peek(caller.tenant());
        let contract = view.as_ref().and_then(|view| view.contract_meant(caller, request.clone()));
        let effects = contract.map(|compiled| compiled.contract().effects());
        if !invites_retry(&error) || effects.is_some_and(|effects| effects != Effects::NonIdempotent) {
            return error;
        }
        after_effect(&request, error)
    }
}

/// Returns whether a client that gets this error sends its call again. MCP clients also do that after a 401, with a new token.
#[must_use]
pub fn invites_retry(error: &Error) -> bool {
    error.is_retryable() || needs_login(error)
}

fn needs_login(error: &Error) -> bool {
    error.http_status() == 401
}

fn after_effect(request: &CallRequest, error: Error) -> Error {
    // The SDKs repeat a call with its id, and a store that works then has the truth.
    let repeat_finds_outcome = !request.unnamed && (needs_login(&error) || !is_outage(&error));
    let error = with_warning(request, error).detail(MAY_HAVE_RUN, true);
    if repeat_finds_outcome { error } else { Resend::of(request).advise(unknown_if_begun(error)) }
}

/// Says that the tool may have run, and names the call.
pub(crate) fn with_warning(request: &CallRequest, error: Error) -> Error {
    let step = Resend::of(request).step(request.invocation.as_str());
    error
        .remedy(format!("the tool may have run: {step}"))
        .detail("session_id", request.session)
        .detail("invocation_id", request.invocation.as_str())
}

/// Returns whether something failed, as opposed to another attempt or owner having taken over.
fn is_outage(error: &Error) -> bool {
    error
        .source()
        .is_some_and(|cause| !matches!(cause.downcast_ref(), Some(aesp_storage::Error::Fenced { .. })))
}

/// Turns an error with [`MAY_HAVE_RUN`] into `OUTCOME_UNKNOWN`, for a client whose retry would be a new call.
#[must_use]
pub fn unknown_if_begun(error: Error) -> Error {
    if error.code() == ErrorCode::OutcomeUnknown || error.told(MAY_HAVE_RUN).is_none() {
        return error;
    }
    let Some(session) = error.told("session_id").and_then(|id| id.parse().ok()) else { return error };
    let invocation = error.told("invocation_id").unwrap_or_default();
    let mut unknown = outcome_unknown(error.message(), session, invocation).detail(MAY_HAVE_RUN, true);
    if error.told(MOVING).is_some() {
        unknown = unknown.detail(MOVING, true);
    }
    unknown.correlated(error.to_details().correlation_id).because(error)
}
