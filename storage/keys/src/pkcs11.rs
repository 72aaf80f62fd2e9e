//! A hardware security module as key provider, through PKCS#11. A non-extractable AES key wraps keys with AES-GCM.

mod config;
mod failure;
mod provider;
mod token;

pub use config::Pkcs11Config;
pub use provider::Pkcs11;
