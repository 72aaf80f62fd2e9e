//! Protocol between the Host and its SAML worker: one [`Question`] on the worker's standard input, one [`Answer`] on its standard
//! output, each a JSON document of at most [`MAX_BYTES`]. Then the worker exits.
//!
//! The worker reports what a provider has signed; the Host decides whether to accept the login. Times are Unix milliseconds.

mod answer;
mod question;
mod refusal;

pub use answer::{
    Answer, Assertion, Confirmation, Endpoint, Envelope, LoggedOut, Logout, Metadata, NameId, Response,
};
pub use question::{Algorithm, Message, Question, Trust};
pub use refusal::Refusal;

/// The most bytes of a question or an answer.
pub const MAX_BYTES: usize = 4 << 20;
