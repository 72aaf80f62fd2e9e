//! A tenant's MCP servers: their definitions, and the secrets that only bridges can read.
//!
//! A [`Server`] is a tracked row, so that a tenant's view follows a change at the cost of that change. Its secrets are a row of their own,
//! which no view holds. Its contracts are in the catalogue, with the tag `server:NAME`.

mod changes;
mod error;
mod secrets;
mod server;
mod servers;

pub use changes::{delete, get};
pub use error::Error;
pub use secrets::assignment;
pub use server::{Isolation, Server, TAG_PREFIX, names_in, tag};
pub use servers::{Servers, Update};
