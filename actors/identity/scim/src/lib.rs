//! SCIM 2.0 (RFC 7643, RFC 7644) without a store or a network. Pure.
//!
//! Resources are JSON. [`Schema`] says what they may have: [`Schema::accept`] makes what a client sent into what is kept, [`patch`] changes it,
//! [`Filter`] finds it, [`Projection`] says what of it is returned. What a client may not send is an [`Error`] with the protocol's own words;
//! depth and length of everything are bounded.

mod error;
mod filter;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod patch;
mod path;
mod projection;
mod resource;
mod schema;
mod table;
mod text;

pub use error::Error;
pub use filter::Filter;
pub use patch::patch;
pub use projection::Projection;
pub use schema::{ENTERPRISE, GROUP, Schema, USER, resource_types, schemas, service_provider_config};
