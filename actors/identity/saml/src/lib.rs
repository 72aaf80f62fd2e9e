//! SAML 2.0, the Host's side as a service provider. What it writes: requests, answers to logouts, its metadata. What it believes of what a
//! provider has signed ([`check`]). And the [`Worker`], a process of its own for each message, that reads XML for it: nothing here does.
//!
//! Who a provider is, and what becomes of whoever comes in by it, `aesp-federation` knows.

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
