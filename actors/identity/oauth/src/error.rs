use std::fmt;

use serde_json::{Value, json};

/// A refusal as it is returned to an OAuth client.
///
/// Source: RFC 6749 §4.1.2.1 and §5.2, RFC 7591 §3.2.2, RFC 8707 §2.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// A parameter is missing, doubled or malformed.
    InvalidRequest,
    /// The client id is none of this Host's.
    InvalidClient,
    /// The code or token is not good, or was used.
    InvalidGrant,
    /// Another way to get a token.
    UnsupportedGrantType,
    /// Another answer than a code.
    UnsupportedResponseType,
    /// A resource of somebody else.
    InvalidTarget,
    /// A registration with addresses that may not be used.
    InvalidRedirectUri,
    /// A token that can't be taken back by itself.
    UnsupportedTokenType,
    /// The person or the Host refuses.
    AccessDenied,
    /// Try again.
    TemporarilyUnavailable,
}

impl ErrorKind {
    /// Returns its name in the protocol.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::InvalidRequest => "invalid_request",
            Self::InvalidClient => "invalid_client",
            Self::InvalidGrant => "invalid_grant",
            Self::UnsupportedGrantType => "unsupported_grant_type",
            Self::UnsupportedResponseType => "unsupported_response_type",
            Self::InvalidTarget => "invalid_target",
            Self::InvalidRedirectUri => "invalid_redirect_uri",
            Self::UnsupportedTokenType => "unsupported_token_type",
            Self::AccessDenied => "access_denied",
            Self::TemporarilyUnavailable => "temporarily_unavailable",
        }
    }
}

/// A refusal with its reason, in words for the client's developer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// What kind.
    pub kind: ErrorKind,
    /// Why, in visible ASCII.
    pub description: String,
}

impl Error {
    /// Makes a refusal.
    #[must_use]
    pub fn new(kind: ErrorKind, description: impl Into<String>) -> Self {
        Self { kind, description: description.into() }
    }

    /// Returns it as endpoints answer it.
    #[must_use]
    pub fn to_json(&self) -> Value {
        json!({ "error": self.kind.name(), "error_description": self.description })
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.kind.name(), self.description)
    }
}

impl std::error::Error for Error {}
