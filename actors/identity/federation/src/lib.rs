//! Authenticates users and programs through external identity providers. A tenant configures the OpenID providers, OAuth authorisation
//! servers and SAML identity providers that it trusts ([`Provider`]). [`Federation`] verifies a login and returns an [`Arrival`], which
//! `aesp-identity` turns into a principal.
//!
//! Parsing a provider's metadata and keys, verifying a token and mapping its claims are pure functions. A client for each provider caches
//! the keys, follows their rotation, and limits the rate and duration of requests to the provider.
//!
//! OpenID logins in progress are not stored: PKCE verifiers and nonces are derived from the state with the tenant's key.

mod attempt;
mod claims;
mod client;
mod error;
mod federation;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod key_set;
mod mapping;
mod metadata;
mod metrics;
mod newest;
mod provider;
mod refusal;
mod saml;
mod store;
mod verify;
mod wire;

pub use attempt::{code_challenge, code_verifier};
pub use claims::{ClaimPath, Claims};
pub use error::Error;
pub use federation::{Answered, Arrival, Begun, DeviceLogin, Federation, LoggedOut, Polled, Tested, Wiring};
pub use jsonwebtoken::Algorithm;
pub use key_set::KeySet;
pub use mapping::{Condition, GroupRule, Mapping};
pub use metadata::Metadata;
pub use metrics::Metrics;
pub use provider::Provider;
pub use refusal::Refusal;
pub use saml::{Form, Left, Taken};
pub use store::{list_providers, put_provider, remove_provider};
