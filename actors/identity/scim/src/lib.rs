//! SCIM 2.0 (RFC 7643, RFC 7644) protocol logic, without I/O.
//!
//! Resources are JSON, described by a [`Schema`]. [`Schema::accept`] converts a client's resource to its stored form, [`patch`] modifies
//! it, [`Filter`] matches it, and [`Projection`] selects the attributes to return. Invalid input yields an [`Error`] with a SCIM error
//! type. The depth and length of all input are bounded.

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
