//! The Host as an authorisation server, for clients that log in as the MCP specification says: metadata, dynamic registration, client ID
//! metadata documents, authorisation codes with PKCE.
//!
//! Nothing is stored. What the server must find again, it gives away [sealed](Seal): a registration is its own client id, a login that goes on
//! at an identity provider travels in a cookie, and a code holds the refresh token that it is exchanged for. So every node goes on where
//! another stopped, strangers fill nothing, and a code that is used twice ends the login, because its refresh token is.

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
