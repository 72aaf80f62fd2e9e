//! Relays MCP between a stdio client and the Host's HTTPS endpoint, for `aesp mcp stdio`.

mod endpoint;
mod relay;
mod session;
mod streams;

pub use endpoint::{Endpoint, Login};
pub use streams::{address, serve};
