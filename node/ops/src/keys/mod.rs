//! Opens and monitors the master key's provider, and runs the background jobs that complete key rotations.

mod metrics;
mod open;
mod rotation;
mod watch;

pub use metrics::Metrics;
pub use open::{create, open};
pub use rotation::Rotation;
pub use watch::Watch;
