//! Key managers that wrap the tenants' keys of an `aesp-storage` store, and references to secrets that lie elsewhere.
//!
//! A master key never leaves its key manager: it wraps and unwraps there. Every question is bounded in time, and its failure
//! says what is wrong: the key manager is away, refuses, has lost the version, or the key is another.
//!
//! Vault is not reached through `vaultrs`. That crate keeps the token and unwrapped keys in plain strings, which this one zeroes or marks as
//! sensitive, and builds an HTTP client of its own. It would replace only `vault::client::send`: logging in again, renewing and telling
//! failures apart would stay here.

mod azure;
mod http;
mod measured;
mod pkcs11;
mod reference;
mod secrets;
mod vault;

pub use azure::{AzureConfig, AzureKeyVault, AzureLogin, AzureSecrets};
pub use measured::{Measured, Metrics};
pub use pkcs11::{Pkcs11, Pkcs11Config};
pub use reference::{Invalid, SecretRef, SecretText, Unresolved};
pub use secrets::{Secret, SecretSource, Secrets};
pub use vault::{Login, Unanswered, Vault, VaultConfig, VaultEngine, VaultSecrets};
