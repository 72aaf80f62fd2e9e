//! The development certificate authority that `aesp init` creates and `aesp pki` uses.

mod authority;
pub mod files;
mod issue;
mod revoked;

pub use authority::{Authority, Error};
pub use issue::{Issued, Signed, SigningRequest, Subject, TRUST_DOMAIN};
