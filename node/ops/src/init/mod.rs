//! Creates data directories: for `aesp init`, and for a node that joins a cluster.

pub mod administrator;
mod directory;
mod joined;

use aesp_node_tls::ca::files;
pub use aesp_node_tls::ca::{Authority, Error, Issued, Signed, SigningRequest, Subject, TRUST_DOMAIN};
pub use directory::{STORE_VARIABLE, Wanted, ensure_free, make};
pub use joined::{Draft, NewNode, NodeKey};
