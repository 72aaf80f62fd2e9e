//! Setting up and maintaining a node: its data directory, joining a cluster, the master key and certificates. The command line and the
//! services share this code.

pub mod cluster;
pub mod init;
mod instance;
pub mod joining;
pub mod keys;
pub mod logs;
pub mod pki;
pub mod postgres;
pub mod startup;
mod store;
pub mod traces;
pub mod witness_server;

pub use instance::Instance;
pub use store::{ensure_store, open_measured_store, open_store, read_platform_keys};
