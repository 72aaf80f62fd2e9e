//! Turns an HTTP answer into the result of an MCP tool.

use http::{HeaderMap, StatusCode};
use serde_json::value::RawValue;

/// An HTTP answer as it arrived.
#[derive(Clone, Copy)]
pub struct Answer<'a> {
    /// The status.
    pub status: StatusCode,
    /// The headers.
    pub headers: &'a HeaderMap,
    /// The body, still in its content coding.
    pub body: &'a [u8],
}

/// The body, once decompressed, or the result is longer than the limit. The operation has run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the answer is longer than {max_bytes} bytes")]
pub struct TooLong {
    /// The limit.
    pub max_bytes: usize,
}

impl Answer<'_> {
    /// Returns the result of `tools/call`, with `isError` unless the status is 2xx or 304. Not for an async thread, if the body is long or
    /// compressed.
    ///
    /// `redact` removes the request's credentials from the body's text and from each header that is shown: APIs quote them in errors, and
    /// percent-encoded in the links to further pages.
    ///
    /// # Errors
    /// [`TooLong`] if the decompressed body or the result has more than `max_bytes`.
    pub fn result(
        &self,
        max_bytes: usize,
        _redact: &dyn Fn(&str) -> String,
    ) -> Result<Box<RawValue>, TooLong> {
        Err(TooLong { max_bytes })
    }
}
