use serde_json::{Value, json};

/// A refusal in the protocol's own words.
///
/// Source: RFC 7644 §3.12.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The filter can't be read, or names what there is not.
    #[error("the filter can't be used: {0}")]
    Filter(String),
    /// The path can't be read, or names what there is not.
    #[error("the path can't be used: {0}")]
    Path(String),
    /// The body is not what it must be.
    #[error("{0}")]
    Syntax(String),
    /// A value is missing, or of another type.
    #[error("{0}")]
    Value(String),
    /// Only the Host changes it, or nobody removes it.
    #[error("{0} can't be changed so")]
    Mutability(String),
    /// Nothing matches what is to be changed.
    #[error("nothing matches the path")]
    NoTarget,
    /// Another has it.
    #[error("{0} is taken")]
    Uniqueness(String),
    /// More than is answered, or kept.
    #[error("{0}")]
    TooMany(String),
    /// There is no such thing.
    #[error("there is no such resource")]
    NotFound,
    /// It has changed since the client saw it.
    #[error("the resource has changed since; read it again")]
    Changed,
    /// The Host does not do that.
    #[error("{0}")]
    NotImplemented(&'static str),
    /// The method is another's.
    #[error("the method does not go with this address")]
    Method,
}

impl Error {
    /// Returns the status over HTTP.
    #[must_use]
    pub fn status(&self) -> u16 {
        match self {
            Self::NotFound => 404,
            Self::Method => 405,
            Self::Uniqueness(_) => 409,
            Self::Changed => 412,
            Self::NotImplemented(_) => 501,
            _ => 400,
        }
    }

    fn kind(&self) -> Option<&'static str> {
        Some(match self {
            Self::Filter(_) => "invalidFilter",
            Self::Path(_) => "invalidPath",
            Self::Syntax(_) => "invalidSyntax",
            Self::Value(_) => "invalidValue",
            Self::Mutability(_) => "mutability",
            Self::NoTarget => "noTarget",
            Self::Uniqueness(_) => "uniqueness",
            Self::TooMany(_) => "tooMany",
            Self::NotFound | Self::Changed | Self::NotImplemented(_) | Self::Method => return None,
        })
    }

    /// Returns the body of the answer.
    #[must_use]
    pub fn body(&self) -> Value {
        let mut body = json!({
            "schemas": ["urn:ietf:params:scim:api:messages:2.0:Error"],
            "status": self.status().to_string(),
            "detail": self.to_string(),
        });
        if let Some(kind) = self.kind() {
            body["scimType"] = kind.into();
        }
        body
    }
}
