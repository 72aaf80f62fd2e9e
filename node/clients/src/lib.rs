//! Writes the configuration with which an MCP client reaches the Host or one of its toolsets. It does no I/O.
//!
//! [`CLIENTS`] is a table of what differs between the clients, and [`Client::configure`] fills one in.

mod address;
mod client;
mod configuration;
mod error;
#[cfg(test)]
mod tests;

pub use address::toolset_url;
pub use client::{CLAUDE_DESKTOP, CLIENTS, Client};
pub use configuration::{Configuration, Credentials, Relay, Wanted};
pub use error::Error;
