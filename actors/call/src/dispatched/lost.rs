//! Decides what follows an attempt that got no result: another attempt, or which ending.

use std::time::Duration;

use aesp_catalog::Effects;
use aesp_proto::{Error, ErrorCode};
use aesp_runtime::{Lost, LostReason};
use tokio::time::Instant;

use super::{Attended, Running, deadline_exceeded};
use crate::{
    Resend,
    ending::{Ending, outcome_unknown},
    unrecorded::with_warning,
};

/// How often a call is given to another Runtime.
const MAX_ATTEMPTS: u32 = 3;
/// When a call that no Runtime got may be made again.
const RETRY: Duration = Duration::from_millis(200);

impl Running<'_> {
    /// Decides what follows when a Runtime refused the call without running it.
    pub(super) fn refused(&mut self) -> Attended {
        match self.lost(Lost { sent: false, reason: LostReason::Unreachable, retry_after: None }) {
            Attended::Again => Attended::AgainWithNewId,
            other => other,
        }
    }

    /// Treats a tool that its Runtime gave up like one whose Runtime was lost: nobody knows how far it came.
    pub(super) fn interrupted(&mut self) -> Attended {
        self.lost(Lost { sent: true, reason: LostReason::Draining, retry_after: None })
    }

    /// Stops the lost attempts of a call, unless their result is still wanted. Its end must be durable: a stopped attempt's answer would
    /// settle an open intent.
    pub(crate) fn cancel_lost_attempts(&self, ending: &Ending) {
        if matches!(ending, Ending::Unknown(_)) {
            return;
        }
        for dispatch in &self.lost_attempts {
            self.calls.runtimes().cancel_lost(*dispatch, "the call has ended");
        }
    }

    /// Decides what a lost Runtime means: another attempt where that can't do harm, or an end.
    pub(super) fn lost(&mut self, lost: Lost) -> Attended {
        if lost.sent {
            self.sent = true;
            self.lost_attempts.push(self.dispatch);
        }
        let effects = self.permitted.validated.contract.contract().effects();
        let has_output = self.streamed.count() > 0 && self.permitted.streams_output();
        let harmless = !lost.sent || (effects != Effects::NonIdempotent && !has_output);
        let time_left = Instant::now() < self.permitted.validated.deadline;
        let elsewhere = match lost.reason {
            LostReason::Disconnected | LostReason::Draining | LostReason::Unreachable => true,
            // The permission may have been the Runtime's alone; the caller's is checked before every attempt. But a Runtime that has the
            // attempt which an intent names could settle the call while another runs it.
            LostReason::Revoked => !lost.sent || self.intended.is_none(),
            LostReason::Overloaded
            | LostReason::DeadlineExceeded
            | LostReason::Stale
            | LostReason::NoLease => false,
        };
        if harmless && elsewhere && time_left && self.attempts < MAX_ATTEMPTS {
            return Attended::Again;
        }
        let mut error = match lost.reason {
            LostReason::DeadlineExceeded => deadline_exceeded(),
            LostReason::Revoked if !harmless => {
                Error::new(ErrorCode::AuthorizationDenied, "the call's permission was revoked")
            }
            LostReason::Overloaded => {
                Error::new(ErrorCode::ResourceUnavailable, "the tool's Runtimes are at their limit")
            }
            LostReason::Disconnected => {
                Error::new(ErrorCode::TransportError, "the Runtime was lost during the call")
            }
            LostReason::Draining => {
                Error::new(ErrorCode::TransportError, "the Runtime or its node stopped before the call ended")
            }
            LostReason::Unreachable | LostReason::Revoked => Error::new(
                ErrorCode::ResourceUnavailable,
                "no Runtime that fulfils the tool could be reached",
            )
            .retry_after(RETRY),
            LostReason::Stale => {
                Error::new(ErrorCode::ServiceUnavailable, "permissions change too fast to authorise the call")
                    .retry_after(RETRY)
            }
            LostReason::NoLease => {
                Error::new(ErrorCode::ServiceUnavailable, "the node holds no cluster lease")
                    .retry_after(RETRY)
            }
        };
        if let Some(after) = lost.retry_after {
            error = error.retry_after(after);
        }
        match lost.reason {
            LostReason::Stale if time_left => Attended::Renew(error),
            LostReason::NoLease if time_left && !lost.sent => Attended::NoLease(error),
            _ => Attended::Ended(self.ended(error)),
        }
    }

    /// Decides what an error means for a repeat.
    ///
    /// INVARIANT I1: what may have run and is not idempotent is never run again.
    pub(crate) fn ended(&self, error: Error) -> Ending {
        let effects = self.permitted.validated.contract.contract().effects();
        if self.sent && effects == Effects::Idempotent {
            return Ending::Refused(with_effect(error));
        }
        if !self.sent || effects != Effects::NonIdempotent {
            return Ending::Refused(error);
        }
        match error.code() {
            // It answered, so it ran; what it answered can't be used.
            ErrorCode::SchemaViolation => Ending::Failed(error),
            ErrorCode::Cancelled | ErrorCode::AuthorizationDenied | ErrorCode::SessionInvalid => {
                Ending::Unknown(with_warning(&self.permitted.validated.admitted.request, error))
            }
            _ => {
                let admitted = &self.permitted.validated.admitted;
                let invocation = admitted.request.invocation.as_str();
                let unknown = outcome_unknown(error.message(), admitted.session.id, invocation);
                Ending::Unknown(Resend::of(&admitted.request).advise(unknown))
            }
        }
    }
}

/// Warns of an idempotent tool's effect. That a repeat does no harm doesn't mean that nothing has happened.
fn with_effect(error: Error) -> Error {
    const CHECK: &str = "check what the tool has done: it may have had its effect";
    let remedy = error.remediation().map_or_else(|| CHECK.to_owned(), |next| format!("{CHECK}; then {next}"));
    error.remedy(remedy)
}
