//! The master key's provider, its watch, and the duties that follow rotations.

mod metrics;
mod open;
mod rotation;
mod watch;

pub use metrics::Metrics;
pub use open::{create, open};
pub use rotation::Rotation;
pub use watch::Watch;
