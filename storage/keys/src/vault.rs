//! Vault and OpenBao: the transit engine as a key provider, the key-value engine as a secret store, and generic access to other engines.

mod client;
mod config;
mod engine;
mod failure;
mod kv;
mod log_key;
mod login;
mod token;
mod transit;

pub use config::{Login, VaultConfig};
pub use engine::{Unanswered, VaultEngine};
pub use kv::VaultSecrets;
pub use transit::Vault;
