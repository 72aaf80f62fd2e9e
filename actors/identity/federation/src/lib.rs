//! People and programs that an organisation's identity provider knows: which OpenID providers, OAuth authorisation servers and SAML
//! identity providers a tenant trusts ([`Provider`]), and for whom one of them vouches ([`Federation`] returns an [`Arrival`]). What becomes of somebody who arrives is
//! the identity component's part.
//!
//! What decides is pure: reading a provider's metadata and keys, verifying a token, mapping its claims to a person. Around it lies a client
//! for each provider, which keeps the keys, follows their rotation, and bounds how often and how long a provider is asked.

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
