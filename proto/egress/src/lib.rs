//! Limits outgoing connections to the hosts and addresses that an operator allows.
//!
//! [`Destinations`] guards the connections to URLs that tenants choose. [`AllowedHosts`] is the list of a sandboxed program, and the HTTP
//! proxy that enforces it.

mod address;
mod destinations;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod pattern;
mod proxy;
mod request;
mod target;

pub use address::Network;
pub use destinations::{Destinations, SetIn};
pub use pattern::HostPattern;
pub use proxy::AllowedHosts;
