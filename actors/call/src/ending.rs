use std::{collections::VecDeque, sync::Arc};

use aesp_audit::Receipt;
use aesp_proto::{
    Error, ErrorCode, EventId, PrincipalId, SessionId,
    v1::{FunctionResult, Outcome, ResultStatus, StreamChunk, ToolError},
};
use aesp_session::{Payload, Settled};
use prost::Message;

use crate::{Resend, View, authorization::Authorization, kept::Known};

/// How a call ended, before its record.
#[derive(Debug)]
pub(crate) enum Ending {
    /// The Runtime answered, and the answer satisfies the contract.
    Answered(FunctionResult),
    /// It had no effect, or may be repeated: nothing is kept, and the client may try again under the same id.
    Refused(Error),
    /// It ran and failed for good; a repeat gets the same answer.
    Failed(Error),
    /// It may have had its effect, and may not be repeated.
    Unknown(Error),
}

/// A recorded answer.
#[derive(Clone, Debug)]
pub(crate) struct Reply {
    pub(crate) result: FunctionResult,
    pub(crate) event: EventId,
    pub(crate) replayed: bool,
    /// For the record of the answer; of a replay, for that of the replay.
    pub(crate) receipt: Option<Receipt>,
    /// The last parts of a stream, which waited for the record.
    pub(crate) last: VecDeque<StreamChunk>,
    /// Set if `result` is masked.
    pub(crate) unmasked: Option<Box<Unmasked>>,
    /// What the answer was permitted by, for what is read later.
    pub(crate) right: Option<(Arc<View>, Arc<Authorization>)>,
    /// Set if it is the outcome of a later call, which answered this one's question.
    pub(crate) continuation: Option<Box<Continuation>>,
}

/// The later call whose outcome answers a repeat.
#[derive(Clone)]
pub(crate) struct Continuation {
    pub(crate) invocation: String,
    /// The data subjects that it named.
    pub(crate) subjects: Vec<PrincipalId>,
    /// The values that its tool got for tokens.
    pub(crate) known: Known,
}

impl std::fmt::Debug for Continuation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Continuation").field("invocation", &self.invocation).finish_non_exhaustive()
    }
}

/// The original of a masked result.
#[derive(Clone, Debug)]
pub(crate) struct Unmasked {
    /// The result as the tool gave it.
    pub(crate) result: FunctionResult,
    /// The view that it was masked under.
    pub(crate) view: Arc<View>,
}

impl Ending {
    /// Returns what the record says of it.
    pub(crate) fn outcome(&self) -> Outcome {
        match self {
            Self::Answered(result) if result.error.is_none() => Outcome::Success,
            Self::Answered(_) | Self::Failed(_) | Self::Unknown(_) => Outcome::Failure,
            // The arguments were checked before: it is the tool that left the schema.
            Self::Refused(error) if error.code() == ErrorCode::SchemaViolation => Outcome::Failure,
            Self::Refused(error) if is_denial(error.code()) => Outcome::Denied,
            Self::Refused(_) => Outcome::Failure,
        }
    }

    /// Returns the code and text of what went wrong, for the record.
    pub(crate) fn reason(&self) -> String {
        match self {
            Self::Answered(result) => match &result.error {
                Some(error) => format!("TOOL_FAILED: {}", error.r#type),
                None => String::new(),
            },
            Self::Refused(error) | Self::Failed(error) | Self::Unknown(error) => {
                format!("{}: {}", error.code().as_str_name(), error.message())
            }
        }
    }
}

/// Distinguishes a decision against the caller from a failure.
pub(crate) fn is_denial(code: ErrorCode) -> bool {
    use ErrorCode as E;
    matches!(
        code,
        E::AuthorizationDenied
            | E::InsufficientPermissions
            | E::RoleRequired
            | E::TenantAccessDenied
            | E::TenantSuspended
            | E::PolicyViolation
            | E::ComplianceViolation
            | E::PolicyEvaluationFailed
            | E::MfaRequired
            | E::SchemaViolation
            | E::SessionInvalid
            | E::ToolNotFound
            | E::InvalidCredentials
            | E::AuthenticationFailed
            | E::CertificateInvalid
            | E::PermissionDenied
            | E::SecurityThreatDetected
    )
}

/// How the message of [`outcome_unknown`] begins.
const UNKNOWN: &str = "the call may or may not have had its effect: ";

/// Returns why a call's outcome is unknown, from the error that its client got.
pub(crate) fn cause_of_unknown(error: &Error) -> &str {
    error.message().strip_prefix(UNKNOWN).unwrap_or(error.message())
}

/// The answer for a call that may have had its effect. It names the call, because the Host may have drawn its id.
pub(crate) fn outcome_unknown(what: &str, session: SessionId, invocation: &str) -> Error {
    let error = Error::new(ErrorCode::OutcomeUnknown, format!("{UNKNOWN}{what}"))
        .detail("session_id", session)
        .detail("invocation_id", invocation);
    Resend::SameId.advise(error)
}

/// What is kept of a failure that the Host found: no tool's name, the code as type.
pub(crate) fn host_failure(error: &Error) -> FunctionResult {
    let tool_error =
        ToolError { message: error.message().to_owned(), r#type: error.code().as_str_name().to_owned() };
    FunctionResult {
        status: ResultStatus::Error.into(),
        error: Some(tool_error),
        ..FunctionResult::default()
    }
}

/// Answers a repeat with what was recorded.
pub(crate) fn replay(outcome: &aesp_session::Outcome) -> Result<Reply, Error> {
    if outcome.settled == Settled::Cancelled {
        return Err(
            Error::new(ErrorCode::Cancelled, "the call was cancelled").remedy("choose a new invocation_id")
        );
    }
    if let Payload::Sealed(_) = outcome.payload {
        return Err(Error::new(
            ErrorCode::StateConflict,
            "the call was made, and its result has been erased",
        )
        .remedy("call again under a new invocation_id if the tool may run twice"));
    }
    let kept = outcome.payload.kept().ok_or_else(|| {
        Error::new(ErrorCode::StateConflict, "the call succeeded, but its result was too large to be kept")
            .remedy("call again under a new invocation_id if the tool may run twice")
    })?;
    let result = FunctionResult::decode(kept.clone()).map_err(Error::internal)?;
    match &result.error {
        Some(error) if result.name.is_empty() => {
            let code = ErrorCode::from_str_name(&error.r#type).unwrap_or(ErrorCode::InternalError);
            Err(Error::new(code, error.message.clone()))
        }
        _ => {
            let event = outcome.event.unwrap_or(NO_EVENT);
            Ok(Reply {
                result,
                event,
                replayed: true,
                receipt: None,
                last: VecDeque::new(),
                unmasked: None,
                right: None,
                continuation: None,
            })
        }
    }
}

/// The id of no event.
pub(crate) const NO_EVENT: EventId = EventId::from_bytes([0; 16]);
