use aesp_proto::ErrorCode;

/// Why something about alerts can't be done.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// Correct the configuration of the receiver: this can't be used.
    #[error("alert receiver {receiver}: {what}")]
    Setup {
        /// The receiver's name.
        receiver: String,
        /// What can't be used, and why.
        what: String,
    },
    /// Correct the rules: this makes no sense in them.
    #[error("{0}")]
    Rules(String),
    /// Correct the rules or their tests: they don't agree.
    #[error("{} of the rules' tests failed: {first}", count)]
    Tests {
        /// How many.
        count: usize,
        /// The first, and what was wrong.
        first: String,
    },
    /// Read the rules again, and change what is there now.
    #[error("the rules are at version {0}")]
    OtherVersion(u32),
    /// There is no such rule, version, alert, silence or receiver.
    #[error("there is no such {0}")]
    Unknown(&'static str),
    /// The request makes no sense.
    #[error("{0}")]
    Invalid(String),
    /// The log could not be read.
    #[error(transparent)]
    Log(aesp_audit::Error),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] aesp_storage::Error),
}

impl From<aesp_audit::Error> for Error {
    fn from(error: aesp_audit::Error) -> Self {
        match error {
            aesp_audit::Error::Store(error) => Self::Store(error),
            error => Self::Log(error),
        }
    }
}

impl From<Error> for aesp_proto::Error {
    fn from(error: Error) -> Self {
        match error {
            Error::Rules(_) | Error::Tests { .. } => Self::invalid(error.to_string())
                .remedy("docs/guides/alerts.md describes rules and their tests"),
            Error::OtherVersion(_) => Self::new(ErrorCode::StateConflict, error.to_string())
                .remedy("read them with aesp alert rules show, and give the version that you changed"),
            Error::Unknown(_) => Self::new(ErrorCode::NotFound, error.to_string()),
            Error::Invalid(text) => Self::invalid(text),
            Error::Log(error) => error.into(),
            Error::Store(error) => error.into(),
            Error::Setup { .. } => Self::internal(error),
        }
    }
}
