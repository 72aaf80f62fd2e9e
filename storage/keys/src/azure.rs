//! Azure Key Vault as a key provider and a secret store.

mod client;
mod config;
mod envelope;
mod failure;
mod login;
mod provider;
mod secret;

pub use config::{AzureConfig, AzureLogin};
pub use provider::AzureKeyVault;
pub use secret::AzureSecrets;
