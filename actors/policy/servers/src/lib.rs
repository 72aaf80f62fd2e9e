//! A tenant's MCP servers: their definitions, and the secrets that only bridges can read.
//!
//! A [`Server`] is a tracked row, so that a tenant's view follows a change at the cost of that change. Its secrets are a row of their own,
//! which no view holds. Its contracts are in the catalogue, with the tag `server:NAME`.

mod changes;
mod definition;
mod error;
mod plan;
mod program;
mod remote;
mod secret_text;
mod secrets;
mod server;
mod servers;
mod state;
#[cfg(test)]
mod tests;

pub use changes::{Change, delete, get, restart};
pub use definition::{check_name, normalised};
pub use error::Error;
pub use plan::{Plan, moves};
pub use secret_text::{is_secret, is_secret_name};
pub use secrets::assignment;
pub use server::{Isolation, Server, TAG_PREFIX, names_in, tag};
pub use servers::{Servers, Update};
pub use state::{Condition, bridge_command, condition, quoted};
