//! Audit receipts: signed proof that the Host recorded a call's result.
//!
//! Verifying a [`Receipt`] needs only the public key that signs batches, with no store or network, so clients can do it too. A receipt
//! travels in the response message, so forwarding nodes pass it on unchanged. This crate also defines batches and their signatures
//! ([`head`], [`signature_input`], [`proven_root`]), because the log and its receipts must agree on them.
//! docs/reference/audit-format.md describes the byte formats.

mod batch;
mod error;
mod key;
mod receipt;

pub use batch::{head, proven_root, signature_input};
pub use error::Error;
pub use key::{KeyId, PublicKey};
pub use receipt::{Acknowledged, FORMAT, Receipt};
