use aesp_storage::Error as StoreError;

/// Why a follower did not get on with a tenant's log.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// The store failed. Fenced: the tenant has another owner node now, which goes on.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The log could not be read.
    #[error(transparent)]
    Audit(aesp_audit::Error),
    /// What is stored is not what a follower wrote: an operator must look.
    #[error("data derived from the audit log is damaged: {0}")]
    Damaged(String),
    /// Something else that the follower needs has failed.
    #[error(transparent)]
    Other(std::sync::Arc<aesp_proto::Error>),
}

impl From<aesp_proto::Error> for Error {
    fn from(error: aesp_proto::Error) -> Self {
        Self::Other(error.into())
    }
}

impl Error {
    /// Returns whether the tenant has another owner node now.
    #[must_use]
    pub fn is_fenced(&self) -> bool {
        matches!(self, Self::Store(StoreError::Fenced { .. }))
    }
}

impl From<aesp_audit::Error> for Error {
    fn from(error: aesp_audit::Error) -> Self {
        match error {
            aesp_audit::Error::Store(error) => Self::Store(error),
            error => Self::Audit(error),
        }
    }
}
