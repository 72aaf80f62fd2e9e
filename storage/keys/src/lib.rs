//! Key managers that wrap the tenant keys of an `aesp-storage` store, and references to externally stored secrets.
//!
//! A master key never leaves its key manager, which does the wrapping and unwrapping. Every request has a timeout. Errors distinguish an
//! unavailable key manager, a refusal, a lost key version and a wrong key.
//!
//! The Vault client does not use `vaultrs`. That crate builds its own HTTP client, and keeps the token and unwrapped keys in plain strings,
//! whereas this one zeroes them or marks them as sensitive. It would replace only `vault::client::send`: logging in again, token renewal
//! and error classification would stay here.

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
