//! Vault and OpenBao: the transit engine as key provider, the key-value engine as a place of secrets, and any other
//! engine for who needs one.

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
