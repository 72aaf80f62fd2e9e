//! Why a whole document, or a selection from it, is refused.

/// What is wrong. A fault of one operation is no error: see [`Skipped`](crate::Skipped).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The document has to be corrected.
    #[error("the OpenAPI document {0}")]
    Document(String),
    /// The selection has to be corrected.
    #[error("{0}")]
    Selection(String),
}
