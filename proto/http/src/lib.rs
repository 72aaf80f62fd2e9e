//! The Host's one HTTP client for outside services: identity providers, key managers, sinks, receivers and object stores.
//!
//! An [`Endpoint`] describes a counterpart, [`Material`] is its certificates as they were read, and [`client`] joins both with the proxy
//! settings of the environment. `docs/operations/outbound.md` describes the result for operators.

mod client;
mod endpoint;
mod proxy;
mod tls;

pub use client::{client, describe};
pub use endpoint::{Endpoint, is_link_local, is_loopback, url};
pub use tls::Material;
