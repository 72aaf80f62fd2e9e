use aesp_proto::ErrorCode;

/// Why a server can't be read or changed. No text has a secret in it.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Correct the request.
    #[error("{problem}")]
    Invalid {
        /// What is wrong.
        problem: String,
        /// What to do about it.
        remedy: String,
    },
    /// Name another server.
    #[error("there is no server {0:?}")]
    NotFound(String),
    /// Choose another name, or update the server.
    #[error("the server {0:?} exists already")]
    Exists(String),
    /// Read the server again, and change what is there now.
    #[error("the server has changed: it is at revision {0}")]
    OtherRevision(u64),
    /// Choose another prefix.
    #[error("the server {holder:?} has the prefix {prefix:?} already")]
    PrefixTaken {
        /// The prefix.
        prefix: String,
        /// The server that has it.
        holder: String,
    },
    /// Remove a server first.
    #[error("the tenant has {0} servers, which is the limit")]
    TooMany(usize),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] aesp_storage::Error),
}

/// Returns the refusal of a request, with what to do about it.
pub(crate) fn invalid<T>(problem: impl Into<String>, remedy: impl Into<String>) -> Result<T, Error> {
    Err(Error::Invalid { problem: problem.into(), remedy: remedy.into() })
}

impl Error {
    /// Returns the stable code.
    #[must_use]
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::Invalid { .. } => ErrorCode::InvalidRequest,
            Self::NotFound(_) => ErrorCode::NotFound,
            Self::Exists(_) | Self::OtherRevision(_) | Self::PrefixTaken { .. } => ErrorCode::StateConflict,
            Self::TooMany(_) => ErrorCode::QuotaExceeded,
            Self::Store(error) => error.code(),
        }
    }

    /// Returns whether the same request may succeed later, unchanged.
    #[must_use]
    pub fn is_retryable(&self) -> bool {
        matches!(self, Self::Store(error) if error.is_retryable())
    }
}

impl From<Error> for aesp_proto::Error {
    fn from(error: Error) -> Self {
        let code = error.code();
        let message = error.to_string();
        let remedy = match error {
            Error::Store(error) => return error.into(),
            Error::Invalid { remedy, .. } => remedy,
            Error::NotFound(_) => {
                "aesp server list shows the servers, and aesp server add adds one".to_owned()
            }
            Error::Exists(name) => format!("choose another name, or change it: aesp server set {name}"),
            Error::OtherRevision(_) => "read the server again, and repeat the change".to_owned(),
            Error::PrefixTaken { .. } => "give one of the two another prefix".to_owned(),
            Error::TooMany(_) => "remove a server: aesp server remove".to_owned(),
        };
        Self::new(code, message).remedy(remedy)
    }
}
