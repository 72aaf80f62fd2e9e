//! OAuth authorisation server for clients that follow the MCP specification: metadata, dynamic registration, client ID metadata documents,
//! authorisation codes with PKCE.
//!
//! The server stores nothing. It hands its state to the client [sealed](Seal): a client id contains the registration, a cookie carries a
//! login in progress at an identity provider, and a code contains the refresh token that it is exchanged for. So any node can continue a
//! flow, and unauthenticated clients can't fill the store. Reusing a code reuses its refresh token, which ends the login.

mod code;
mod document;
mod error;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod metadata;
mod pending;
mod registration;
mod request;
mod seal;

pub use code::{Code, Redemption};
pub use document::{document_address, names_document};
pub use error::{Error, ErrorKind};
pub use metadata::{issuer_metadata, metadata};
pub use pending::Pending;
pub use registration::{Registration, RegistrationRequest};
pub use request::{AuthorizationRequest, Parameters};
pub use seal::Seal;
pub use url::Url;
