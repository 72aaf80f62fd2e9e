use aesp_proto::ErrorCode;

/// Why sinks can't begin, or an operator's wish can't be met.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Correct the configuration of the sink: this can't be used.
    #[error("audit sink {sink}: {what}")]
    Setup {
        /// The sink's name.
        sink: String,
        /// What can't be used, and why.
        what: String,
    },
    /// There is no sink of this name in the configuration of the node that answers.
    #[error("no audit sink is called {0}")]
    Unknown(String),
    /// The log could not be read.
    #[error(transparent)]
    Log(#[from] aesp_audit::Error),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] aesp_storage::Error),
    /// A metric could not be registered.
    #[error("metrics can't be registered")]
    Metrics(#[from] prometheus::Error),
}

impl From<Error> for aesp_proto::Error {
    fn from(error: Error) -> Self {
        match error {
            Error::Unknown(_) => Self::new(ErrorCode::NotFound, error.to_string())
                .remedy("aesp audit sink list shows those of the node that answers"),
            Error::Log(error) => error.into(),
            Error::Store(error) => error.into(),
            Error::Setup { .. } | Error::Metrics(_) => Self::internal(error),
        }
    }
}
