use aesp_proto::Error;
use http::Method;

/// Why a request leads to no RPC.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// Nothing is at the path.
    #[error("there is nothing at this path")]
    Path,
    /// What is at the path is asked for with these methods.
    #[error("this path requires {}", names(.0))]
    Method(Vec<Method>),
    /// The body is not said to be JSON.
    #[error("the body must be JSON, with `content-type: application/json`")]
    MediaType,
    /// What was sent is not what the RPC takes.
    #[error(transparent)]
    Invalid(#[from] Invalid),
}

impl Refusal {
    /// Returns the status of the HTTP answer.
    #[must_use]
    pub fn status(&self) -> u16 {
        match self {
            Self::Path => 404,
            Self::Method(_) => 405,
            Self::MediaType => 415,
            Self::Invalid(_) => 400,
        }
    }
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        let next = "see /v1/openapi.json for the supported requests";
        let text = refusal.to_string();
        match refusal {
            Refusal::Path => Self::new(aesp_proto::ErrorCode::NotFound, text),
            _ => Self::invalid(text),
        }
        .remedy(next)
    }
}

/// A value of a request is not what its field takes.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}{what}", place(.at))]
pub struct Invalid {
    /// The way to the value from the outside in; empty for the request itself.
    at: String,
    what: String,
}

impl Invalid {
    pub(crate) fn new(what: impl Into<String>) -> Self {
        Self { at: String::new(), what: what.into() }
    }

    pub(crate) fn expected(what: &str) -> Self {
        Self::new(format!("expected {what}"))
    }

    /// Says that the value is inside of `name`.
    pub(crate) fn inside(mut self, name: impl std::fmt::Display) -> Self {
        self.at = if self.at.is_empty() { name.to_string() } else { format!("{name}/{}", self.at) };
        self
    }
}

fn place(at: &str) -> String {
    if at.is_empty() { String::new() } else { format!("{at}: ") }
}

fn names(methods: &[Method]) -> String {
    methods.iter().map(Method::as_str).collect::<Vec<_>>().join(", ")
}
