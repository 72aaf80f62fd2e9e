//! Makes an operation's HTTP request from a call's arguments.

use http::HeaderMap;
use url::Url;

use crate::{Location, Method, Operation};

/// An HTTP request. The client adds `Host` and `Content-Length`, and must neither follow redirects nor decompress the answer.
pub struct Request {
    /// The method.
    pub method: Method,
    /// The URL. It may hold a supplied key.
    pub url: Url,
    /// The headers. Those with supplied values are marked as sensitive.
    pub headers: HeaderMap,
    /// The body, which may be empty.
    pub body: Vec<u8>,
}

/// A header, query parameter or cookie of the server's definition, such as a credential. No argument can set or repeat it.
#[derive(Clone, Copy)]
pub struct Supplied<'a> {
    /// Where it goes: not into the path.
    pub location: Location,
    /// Its name.
    pub name: &'a str,
    /// Its value, not percent-encoded.
    pub value: &'a str,
}

/// Why no request is made. It quotes no value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// The caller has to change an argument.
    #[error("the argument {argument:?} {reason}")]
    Argument {
        /// Its name.
        argument: String,
        /// What is wrong with it.
        reason: String,
    },
    /// An administrator has to correct the server's definition.
    #[error("the server's definition {0}")]
    Definition(String),
}

impl Operation {
    /// Makes the request for `arguments`, the JSON text of an object. The path is appended to that of `base_url`, whose query is kept.
    ///
    /// # Errors
    /// [`RequestError::Argument`] if an argument can't be sent as data.
    /// [`RequestError::Definition`] if the base URL or a supplied value can't be used.
    pub fn request(
        &self,
        _base_url: &Url,
        _supplied: &[Supplied<'_>],
        _arguments: &str,
    ) -> Result<Request, RequestError> {
        Err(RequestError::Definition("can't be used yet".to_owned()))
    }
}
