//! Admits a machine to the cluster. In exchange for a single-use join token, the machine receives the settings and secrets that all nodes
//! share and, if this node has the CA's key, a certificate for a key that the machine generated.

mod fingerprint;
mod gate;
mod throttle;

pub use fingerprint::fingerprint;
pub use gate::JoinGate;
use throttle::Throttle;
