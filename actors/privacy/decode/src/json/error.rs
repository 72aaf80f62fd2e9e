//! Why a document can't be walked, and the limits of a walk.

/// How deep arrays and objects nest in one document at most.
pub const MAX_NESTING: usize = 64;
/// How many JSON strings enclose a value at most.
pub const MAX_DEPTH: u8 = 8;

/// Why a document was not walked. The text never quotes the input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The input is not JSON in UTF-8.
    #[error("malformed JSON at byte {at}")]
    Malformed {
        /// The offset in the input.
        at: usize,
    },
    /// The input exceeds [`MAX_NESTING`] or [`MAX_DEPTH`].
    #[error("JSON is nested too deeply")]
    TooDeep,
}
