//! What the Host and its SAML worker say to each other: one [`Question`] on the worker's standard input, one [`Answer`] on its standard
//! output, each a JSON document of at most [`MAX_BYTES`]. Then the worker ends.
//!
//! The worker says what a provider has signed; whether that lets anybody in, the Host decides. Times are milliseconds since 1970.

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
