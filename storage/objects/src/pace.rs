//! Runs compression, encryption and hashing off the threads that serve calls, because a few megabytes take as long as dozens of calls.

use crate::Error;

/// What is compressed or hashed in a fraction of a millisecond.
const SLICE_BYTES: usize = 64 << 10;

/// How work shares a processor with others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// In one go: the recovery point, or somebody, waits for it.
    Full,
    /// In slices, between which whoever waits for the processor gets it. Unlike a thread of the lowest priority, it goes on under any load.
    Yielding,
}

impl Pace {
    /// Returns the bytes, slice by slice. For use [`aside`] only.
    pub fn slices(self, bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
        bytes.chunks(SLICE_BYTES).inspect(move |slice| {
            if self == Self::Yielding && slice.len() == SLICE_BYTES {
                std::thread::yield_now();
            }
        })
    }
}

/// Computes on a thread that serves no calls. `work` goes on if this is cut off, so it must change nothing.
pub async fn aside<T: Send + 'static, E: From<Error> + Send + 'static>(
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> Result<T, E> {
    tokio::task::spawn_blocking(work).await.map_err(|error| Error::unavailable(error.to_string()))?
}
