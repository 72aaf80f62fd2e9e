use aesp_proto::{ErrorCode, TenantId};

/// Why a store could not begin its restore epoch.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// Stop the nodes: one is running on this store.
    #[error("a node serves on this store; stop all its nodes first")]
    Serving,
    /// Restore again, into another store: this one is a half.
    #[error("the restore or import of this store was cut off")]
    Unfinished,
    /// Adopt it again; that completes it.
    #[error("this database was restored, and its adoption has not succeeded yet")]
    Unadopted,
    /// Import the tenant again from the same file; that completes it.
    #[error("the import of tenant {tenant} into this store was cut off; import it again from the same file")]
    Arriving {
        /// Which one.
        tenant: TenantId,
    },
    /// The store failed.
    #[error("store")]
    Store(#[from] aesp_storage::Error),
    /// The audit log can't go on.
    #[error("audit log")]
    Audit(#[from] aesp_audit::Error),
}

impl Error {
    /// Returns the code that a client hears.
    #[must_use]
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::Serving | Self::Unfinished | Self::Unadopted | Self::Arriving { .. } => {
                ErrorCode::StateConflict
            }
            Self::Store(error) => error.code(),
            Self::Audit(error) => error.code(),
        }
    }
}
