//! Transcodes the RPCs of `aesp.v1` to HTTP and JSON.
//!
//! All routes come from the protobuf descriptors. Each RPC for agents and administrators declares its method and path in an option
//! (`options.proto`). Fields that are not in the path or a header go in the JSON body, or in the query if the method has no body. The JSON
//! uses the field names of the `.proto` files, encodes numbers as numbers, and embeds JSON documents directly instead of as strings. The
//! OpenAPI document is generated from the same descriptors and their comments.
//!
//! This crate is pure: it routes a request to its RPC ([`Api::find`]), and builds the request message ([`Api::message`]) and the HTTP
//! response ([`Api::answer`]). The node's REST endpoint does the I/O.

mod answer;
mod api;
mod codec;
mod comments;
mod error;
pub mod fuzzing;
mod members;
mod openapi;
mod query;
mod read;
mod route;
mod schema;
mod shape;
mod template;
#[cfg(test)]
mod tests;
mod write;

pub use api::{Api, Found};
pub use codec::Dynamic;
pub use error::{Invalid, Refusal};
pub use route::{Asked, Route};
