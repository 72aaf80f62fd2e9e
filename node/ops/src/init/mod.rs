//! What `aesp init` and `aesp pki` make: a data directory and the certificates of a development authority.

pub(crate) mod administrator;
mod authority;
mod directory;
mod files;
mod issue;
mod joined;
mod revoked;

pub(crate) use authority::{Authority, Error};
pub(crate) use directory::{Wanted, ensure_free, make};
pub(crate) use issue::{Issued, Signed, SigningRequest, Subject, TRUST_DOMAIN};
pub(crate) use joined::{Draft, NewNode, NodeKey};
