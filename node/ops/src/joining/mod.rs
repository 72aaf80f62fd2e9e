//! What a node gives to a machine that joins its cluster: a certificate from the authority, if its key is here, and what all nodes
//! share.

mod fingerprint;
mod gate;
mod throttle;

pub use fingerprint::fingerprint;
pub use gate::JoinGate;
use throttle::Throttle;
