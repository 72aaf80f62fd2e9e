//! The commands that set up and run the platform: nodes and their configuration, the cluster, certificates, keys, the store and its backups.
//!
//! `aesp dev` shares its [`Listeners`], and `aesp runtime` the fetching of a [`pinned`] CA certificate.

mod admin;
mod adopt;
mod backup;
mod cluster;
mod config;
pub mod doctor;
mod drill;
mod init;
mod join;
mod keep;
mod key;
mod listeners;
mod node;
pub mod pinned;
mod pki;
mod restore;
mod restored;
mod store;

use aesp_node_command::{console, context, failure, file, page, progress, when};

pub use admin::Admin;
pub use adopt::Adopt;
pub use backup::Backup;
pub use cluster::Cluster;
pub use config::Config;
pub use drill::Drill;
pub use init::Init;
pub use keep::Keep;
pub use key::Key;
pub use listeners::Listeners;
pub use node::Node;
pub use pki::Pki;
pub use restore::Restore;
pub use store::Store;
