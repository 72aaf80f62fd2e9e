//! The files that make a node a member of a cluster: the gossip secret and its certificate.

mod error;
mod files;
mod secret;

pub use error::Error;
pub use files::{check_files, peer_tls};
pub use secret::{fresh_secret, read_secrets};
