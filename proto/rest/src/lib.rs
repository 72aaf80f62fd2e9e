//! The RPCs of `aesp.v1` as HTTP and JSON.
//!
//! Nothing here says what the Host can do: the descriptors do. Each RPC that agents and administrators call names its method and path in an
//! option (`options.proto`); what stands neither in the path nor in a header is the JSON body, or the query of a method that has none. JSON
//! has the names of the `.proto` files, numbers as numbers, and JSON documents as they are instead of texts that hold them. From the same
//! descriptors, with their comments, comes the OpenAPI document.
//!
//! This crate is pure: it finds the RPC of a request ([`Api::find`]), makes its message ([`Api::message`]) and the HTTP answer
//! ([`Api::answer`]). The door in the node does the rest.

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
