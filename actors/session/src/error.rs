use std::time::Duration;

use aesp_proto::ErrorCode;

/// The detail of a refusal that says that the session was moving: the request did nothing, and its owner will take it in a moment.
pub const MOVING: &str = "moving";

/// Why something about a session was refused.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// There is no such session, it has ended, or it is another principal's.
    #[error("the session does not exist, has ended, or is not yours")]
    Invalid,
    /// A field is out of its range.
    #[error("{0}")]
    InvalidRequest(String),
    /// The invocation id is used by a running call with other arguments.
    #[error("this invocation_id is in use with other arguments")]
    OtherArguments,
    /// Calls run in the session; force its end, or wait.
    #[error("{running} calls run in the session")]
    CallsRunning {
        /// How many.
        running: usize,
    },
    /// The tenant's permissions changed while this was decided; decide again.
    #[error("the tenant's permissions have changed")]
    RightsChanged,
    /// Another call began in the session after its past was looked at; decide again.
    #[error("another call began in the session meanwhile")]
    PastChanged,
    /// The session has called as many different tools as can be remembered; start another.
    #[error(transparent)]
    PastFull(#[from] aesp_policy::Full),
    /// There is no such call, or its outcome is settled already.
    #[error("the call's outcome is not open")]
    NotOpen,
    /// The session is another node's, or moves at this moment; ask there, or again.
    #[error("the session moves between nodes")]
    Elsewhere(#[from] aesp_cluster::Error),
    /// As [`Error::Elsewhere`], for a request that reached the session's actor too late.
    #[error("the session moves between nodes")]
    HandedOver,
    /// The node that still runs some of the session's calls does not answer; ask again.
    #[error("the node that finishes the session's earlier calls can't be reached")]
    FormerOwnerUnreachable,
    /// The tenant refuses it.
    #[error(transparent)]
    Tenant(#[from] aesp_tenant::Error),
    /// The session's actor did not answer.
    #[error("the session's actor did not answer")]
    Actor(#[from] aesp_supervision::Error),
    /// It could not be recorded.
    #[error(transparent)]
    Audit(#[from] aesp_audit::Error),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] aesp_storage::Error),
    /// A task of the Host ended early.
    #[error("a task ended early")]
    Task(#[from] tokio::task::JoinError),
}

impl Error {
    /// Returns the stable code.
    #[must_use]
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::Invalid => ErrorCode::SessionInvalid,
            Self::InvalidRequest(_) => ErrorCode::InvalidRequest,
            Self::OtherArguments | Self::CallsRunning { .. } | Self::NotOpen => ErrorCode::StateConflict,
            Self::RightsChanged
            | Self::PastChanged
            | Self::Elsewhere(_)
            | Self::HandedOver
            | Self::FormerOwnerUnreachable
            | Self::Actor(_) => ErrorCode::ServiceUnavailable,
            Self::PastFull(_) => ErrorCode::QuotaExceeded,
            Self::Tenant(error) => error.code(),
            Self::Audit(error) => error.code(),
            Self::Store(error) => error.code(),
            Self::Task(_) => ErrorCode::InternalError,
        }
    }

    /// Returns whether the tenant's keys are destroyed: whatever there was, is gone.
    pub(crate) fn is_key_destroyed(&self) -> bool {
        use aesp_storage::Error::KeyDestroyed;
        matches!(
            self,
            Self::Store(KeyDestroyed { .. })
                | Self::Audit(aesp_audit::Error::Store(KeyDestroyed { .. }))
                | Self::Tenant(aesp_tenant::Error::Store(KeyDestroyed { .. }))
        )
    }

    /// Returns whether the shard moved before the commit.
    pub(crate) fn is_fenced(&self) -> bool {
        use aesp_storage::Error::Fenced;
        matches!(self, Self::Store(Fenced { .. }) | Self::Audit(aesp_audit::Error::Store(Fenced { .. })))
    }

    fn remedy(&self) -> Option<&'static str> {
        Some(match self {
            Self::Invalid => "create a new session: aesp session create",
            Self::OtherArguments => {
                "choose a new invocation_id for every call; if you repeat one whose tool was upgraded meanwhile, keep the id and ask again later"
            }
            Self::CallsRunning { .. } => {
                "wait for them, or destroy the session with force, which cancels them"
            }
            Self::PastFull(_) => "go on in a new session: aesp session create",
            Self::NotOpen => "check the outcome first: aesp call outcome",
            _ => return None,
        })
    }
}

impl From<Error> for aesp_proto::Error {
    fn from(error: Error) -> Self {
        match error {
            Error::Tenant(error) => error.into(),
            Error::Actor(error) => error.into(),
            Error::Audit(error) => error.into(),
            Error::Store(error) => error.into(),
            Error::Task(error) => Self::internal(error),
            Error::RightsChanged | Error::PastChanged => {
                Self::new(error.code(), error.to_string()).retry_after(Duration::from_millis(20))
            }
            Error::Elsewhere(_) | Error::HandedOver => Self::new(error.code(), error.to_string())
                .retry_after(Duration::from_millis(200))
                .detail(MOVING, true),
            Error::FormerOwnerUnreachable => {
                Self::new(error.code(), error.to_string()).retry_after(Duration::from_millis(200))
            }
            error => {
                let refusal = Self::new(error.code(), error.to_string());
                match error.remedy() {
                    Some(remedy) => refusal.remedy(remedy),
                    None => refusal,
                }
            }
        }
    }
}
