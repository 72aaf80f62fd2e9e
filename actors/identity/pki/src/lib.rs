//! Obtains and renews certificates from an organisation's PKI, and checks revocation.
//!
//! - An [`Issuer`] issues certificates: a Vault or OpenBao engine ([`VaultIssuer`]), an ACME server ([`AcmeIssuer`]), or one that the node
//!   adds.
//! - [`obtain`] requests a certificate, and rejects one that does not match the requested key and names.
//! - [`OwnCertificate`] renews a node's or client's certificate, in one file that is replaced atomically. [`Renewal`] schedules it, without
//!   I/O.
//! - [`Lists`] downloads revocation lists into separate files, and [`Responders`] queries OCSP responders.
//!
//! TLS servers watch these files like any other certificate files, so this crate never touches their connections. Renewal, reload, closing
//! revoked connections and starting while the issuer is unavailable all use that one mechanism.

mod acme;
mod certificate;
mod config;
mod file;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod issuer;
mod list;
mod lists;
mod metrics;
mod name;
mod ocsp;
mod own;
mod renewal;
mod request;
mod responders;
mod rows;
mod vault;

pub use acme::AcmeIssuer;
pub use certificate::{Certificate, chain, key_pin, serial_text};
pub use config::{Acme, Config, IssuerKind, VaultPki, WhenUnknown};
pub use issuer::{Issued, Issuer, Order, Purpose, obtain};
pub use list::{List, Unusable};
pub use lists::{Lists, Source};
pub use metrics::Metrics;
pub use name::Name;
pub use own::{Happening, OwnCertificate, Wanted};
pub use renewal::{CertificateState, Renewal, Trouble, jitter};
pub use request::{BadRequest, Request};
pub use responders::Responders;
pub use rows::{ask_for_renewal, asked_for_renewal, note_runtime, put_report, reports, runtime_certificates};
pub use vault::VaultIssuer;
