//! What the benchmarks of MCP calls share: cheap clients, a cheap upstream server, and a Host between them.

mod bridged;
mod client;
mod summary;
mod upstream;

pub use bridged::Bridged;
pub use client::Target;
pub use summary::{Spread, say};
pub use upstream::Upstream;
