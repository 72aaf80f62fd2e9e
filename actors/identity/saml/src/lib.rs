//! SAML 2.0 service provider. Writes requests, logout responses and the Host's metadata, and validates what a provider has signed
//! ([`check`]). This crate parses no XML: [`Worker`] starts a separate process to parse each message.
//!
//! Provider configuration and the handling of logins are in `aesp-federation`.

mod check;
mod credential;
mod error;
mod refusal;
mod settings;
mod worker;
mod write;

pub use aesp_saml_protocol::{
    Algorithm, Answer, Assertion, Confirmation, Endpoint, Envelope, LoggedOut, Logout, Message, Metadata,
    NameId, Question, Refusal as Unreadable, Response, Trust,
};
pub use check::{Expected, KEPT, Sent, check};
pub use credential::Credential;
pub use error::Error;
pub use refusal::Refusal;
pub use settings::{MetadataSource, Settings};
pub use worker::Worker;
pub use write::{LoginRequest, LogoutAnswer, LogoutRequest, OwnMetadata, redirect, unsigned};
