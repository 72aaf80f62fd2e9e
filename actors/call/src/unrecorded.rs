//! What a client is told when the Host fails after a tool may have had its effect.
//!
//! INVARIANT I1: it is not told to try again if that could run a tool twice that isn't idempotent.

use std::error::Error as _;

use aesp_catalog::Effects;
use aesp_proto::{Error, v1::InvokeRequest};
use aesp_session::MOVING;

use crate::{Caller, Calls, ending::outcome_unknown, permitted::Permitted, request::CallRequest};

/// The detail of an unknown outcome that a failure of the Host has caused. A repeat with the same id may find the outcome.
pub const UNRECORDED: &str = "unrecorded";

impl Permitted {
    /// Returns the answer for a call that a Runtime may have run, and whose end or answer could not be recorded.
    pub(crate) fn unrecorded(&self, error: Error) -> Error {
        let request = &self.validated.admitted.request;
        let is_harmless = self.validated.contract.contract().effects() != Effects::NonIdempotent;
        // The SDKs repeat a call with its id, and a store that works then has the truth.
        let repeat_finds_outcome = !request.unnamed && !is_outage(&error);
        if is_harmless || repeat_finds_outcome {
            return error;
        }
        let mut unknown = outcome_unknown(error.message(), request.session, request.invocation.as_str())
            .detail(UNRECORDED, true);
        if error.told(MOVING).is_some() {
            unknown = unknown.detail(MOVING, true);
        }
        unknown.because(error)
    }
}

/// Returns whether something failed, as opposed to another attempt or owner having taken over.
fn is_outage(error: &Error) -> bool {
    error
        .source()
        .is_some_and(|cause| !matches!(cause.downcast_ref(), Some(aesp_storage::Error::Fenced { .. })))
}

impl Calls {
    /// Returns the answer for a call that a former owner may have begun, and whose repeat failed with `error`. That stays the answer if
    /// the tool is known to be idempotent.
    #[must_use]
    pub fn unfinished(&self, caller: &Caller, request: InvokeRequest, error: Error) -> Error {
        let Ok(request) = CallRequest::parse(request, "") else { return error };
        let effects = self.views().peek(caller.tenant()).and_then(|view| {
            let found = view.catalog.find_for(request.session, &request.tool, request.version.as_deref())?;
            Some(found.contract().effects())
        });
        if effects.is_some_and(|effects| effects != Effects::NonIdempotent) {
            return error;
        }
        outcome_unknown(error.message(), request.session, request.invocation.as_str())
    }
}
