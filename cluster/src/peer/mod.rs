//! Peer links: one long-lived stream over mutual TLS for each pair of nodes. It carries one-way messages and requests with streamed
//! responses, in batches.

mod answer;
mod dialler;
mod error;
mod hello;
mod identity;
mod link;
mod listener;
mod metrics;
mod options;
mod peers;
mod registry;
mod secured;
mod server_check;
mod service;
mod session;
mod state;
#[cfg(test)]
mod tests;
mod tls;
mod topic;
mod version;

pub use answer::Answer;
pub use error::{NotSent, PeerError};
pub use metrics::Metrics;
pub use options::{Limits, Options, Peer, Timing};
pub use peers::{Context, Peers};
pub use server_check::ServerCheck;
pub use service::PeerService;
pub use tls::{LiveTls, Tls};
pub use topic::Topic;
pub use version::{held_down as protocols_held_down, spoken as spoken_protocols};
