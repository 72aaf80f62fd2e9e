//! Why a scan can't be finished, and the limits that it keeps.

use std::cell::Cell;

use aesp_decode::json::{self, MAX_DEPTH, MAX_NESTING};

/// How many findings a document has at most.
pub const MAX_FINDINGS: usize = 250_000;
/// How many bytes a stream holds back at most.
pub const MAX_HELD_BYTES: usize = 8 << 20;

/// Why input was not scanned. The caller refuses the input; a retry ends the same way. The text never quotes the input.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The input is not JSON in UTF-8.
    #[error("malformed JSON at byte {at}")]
    Malformed {
        /// The offset in the input.
        at: usize,
    },
    /// The input exceeds [`MAX_NESTING`] or [`MAX_DEPTH`].
    #[error("JSON is nested more than {MAX_NESTING} levels deep, or inside more than {MAX_DEPTH} strings")]
    TooDeep,
    /// The input exceeds [`MAX_FINDINGS`].
    #[error("more than {MAX_FINDINGS} findings")]
    TooManyFindings,
    /// The work is out of proportion to the input's length.
    #[error("the scan takes too much work for the size of the input")]
    TooMuchWork,
    /// A stream exceeds [`MAX_HELD_BYTES`].
    #[error("more than {MAX_HELD_BYTES} bytes of a stream wait for the end of a line")]
    TooMuchHeld,
    /// A tenant's types are invalid; the administrator corrects them.
    #[error("invalid data types: {0}")]
    InvalidTypes(String),
}

impl From<json::Error> for Error {
    fn from(error: json::Error) -> Self {
        match error {
            json::Error::Malformed { at } => Self::Malformed { at },
            json::Error::TooDeep => Self::TooDeep,
        }
    }
}

/// Bounds the kinds of work that input could make quadratic. A unit is about the work of reading one byte.
pub struct Budget(Cell<usize>);

impl Budget {
    /// Returns the budget for input of a length.
    pub fn for_bytes(length: usize) -> Self {
        Self(Cell::new(length.saturating_mul(128).saturating_add(1 << 20)))
    }

    /// Takes units from it, or fails if it has too few.
    #[inline]
    pub fn spend(&self, units: usize) -> Result<(), Error> {
        self.0.set(self.0.get().checked_sub(units).ok_or(Error::TooMuchWork)?);
        Ok(())
    }
}
