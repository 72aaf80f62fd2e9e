use std::time::Duration;

use aesp_proto::ErrorCode;

/// Why a Runtime was not registered, connected or given a call.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Nobody connected fulfils the contract; one may (re)connect.
    #[error("no connected Runtime fulfils {name}@{version}")]
    NoRuntime {
        /// The contract's name.
        name: String,
        /// The contract's version.
        version: String,
        /// When to try again.
        retry_after: Duration,
    },
    /// The Runtimes that fulfil the contract have full queues.
    #[error("every Runtime that fulfils {name} is busy")]
    Overloaded {
        /// The contract's name.
        name: String,
        /// When to try again.
        retry_after: Duration,
    },
    /// The tool's server is isolated, and no Runtime that fulfils it can keep instances.
    #[error(
        "the server of {name} keeps its callers apart, but no connected Runtime that fulfils it can do that"
    )]
    NoInstances {
        /// The contract's name.
        name: String,
    },
    /// The Runtime that holds the call's instance is probably reconnecting; dispatch again in a moment.
    #[error("the Runtime that holds your instance of the server can't be reached")]
    Reconnecting,
    /// The Host shuts down or has too many connections; connect to another node.
    #[error("this node takes no Runtime connections at the moment")]
    NotServing,
    /// The registration is malformed; the text says what would be right.
    #[error("{0}")]
    Invalid(String),
    /// The `runtime_id` belongs to another certificate identity.
    #[error("the Runtime {0} is registered already")]
    Taken(String),
    /// There is no such registration.
    #[error("no Runtime {0} is registered")]
    NotRegistered(String),
    /// The tenant's quota of Runtimes, or its state, refused the connection.
    #[error("the connection was not admitted")]
    NotAdmitted(#[source] aesp_proto::Error),
    /// An actor could not be started or did not answer in time.
    #[error("the Runtime connections' actor failed")]
    Actor(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// The store failed.
    #[error("the registrations can't be read or written")]
    Storage(#[from] aesp_storage::Error),
    /// The change could not be recorded, so it was not made.
    #[error("the change can't be recorded")]
    Audit(#[from] aesp_audit::Error),
}

impl From<Error> for aesp_proto::Error {
    fn from(error: Error) -> Self {
        let text = error.to_string();
        match error {
            Error::NotAdmitted(inner) => inner,
            Error::Storage(inner) => inner.into(),
            Error::Audit(inner) => inner.into(),
            Error::Actor(_) => Self::internal(error),
            Error::NoRuntime { retry_after, .. } => {
                Self::new(ErrorCode::ResourceUnavailable, text).retry_after(retry_after).remedy(
                    "start a Runtime that fulfils the contract; `aesp runtime list` shows who is connected",
                )
            }
            Error::Overloaded { retry_after, .. } => {
                Self::new(ErrorCode::ResourceUnavailable, text).retry_after(retry_after)
            }
            Error::NoInstances { .. } => Self::new(ErrorCode::ConfigurationError, text).remedy(
                "upgrade the bridge and the node that it is connected to, or let all callers share the server: \
                 aesp server set NAME --isolation shared",
            ),
            Error::Reconnecting => {
                Self::new(ErrorCode::ResourceUnavailable, text).retry_after(Duration::from_secs(1))
            }
            Error::NotServing => Self::new(ErrorCode::ServiceUnavailable, text)
                .retry_after(Duration::from_secs(1))
                .remedy("connect to another node"),
            Error::NotRegistered(_) => {
                Self::new(ErrorCode::NotFound, text).remedy("`aesp runtime registrations` lists them")
            }
            Error::Invalid(_) => Self::invalid(text),
            Error::Taken(_) => Self::new(ErrorCode::StateConflict, text),
        }
    }
}
