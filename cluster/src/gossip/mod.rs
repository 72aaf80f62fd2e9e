//! Failure detection by gossip: chitchat over datagrams sealed with the cluster secret.

mod announcement;
mod driver;
mod envelope;
mod metrics;
mod options;
mod secret;
mod socket;
#[cfg(test)]
mod tests;
mod window;

pub use announcement::Announcement;
pub use driver::{Context, Gossip, StartError};
pub use metrics::Metrics;
pub use options::{Hint, Options, Timing};
pub use secret::{SHORTEST_SECRET_BYTES, Secrets};
