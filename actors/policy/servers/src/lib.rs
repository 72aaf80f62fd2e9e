//! A tenant's MCP servers: their definitions, and the secrets that only bridges and the Host's OAuth client can read.
//!
//! A [`Server`] is a tracked row, so that a tenant's view follows a change at the cost of that change. Its secrets are a row of their own,
//! which no view holds. Its contracts are in the catalogue, with the tag `server:NAME`. A REST API's document and operations are two more
//! rows that no view holds.

mod changes;
mod definition;
mod error;
mod oauth;
mod plan;
mod program;
mod remote;
mod rest;
mod secret_text;
mod secrets;
mod server;
mod servers;
mod shared_uris;
mod state;
#[cfg(test)]
mod tests;

pub use changes::{Change, delete, get, restart};
pub use definition::{check_name, normalised};
pub use error::Error;
pub use oauth::{CLIENT_SECRET, PRIVATE_KEY, check_scopes, ends_connections};
pub use plan::{Plan, check_stays_in_file, drops_secret};
pub use rest::{RestApi, document, openapi_of};
pub use secret_text::{is_secret, is_secret_name, placeholders};
pub use secrets::{OauthSecrets, assignment, oauth_secrets};
pub use server::{Isolation, Server, TAG_PREFIX, names_in, tag};
pub use servers::{Servers, Update};
pub use shared_uris::{shared_uris, shared_uris_warning};
pub use state::{Condition, bridge_command, condition, quoted};
