//! Certificates from an organisation's PKI.
//!
//! An [`Issuer`] makes certificates: an engine of Vault or OpenBao ([`VaultIssuer`]), an ACME server ([`AcmeIssuer`]), or what
//! the node adds. [`obtain`] asks it, and believes
//! nothing that it gives: a certificate that is not for the key and the names that were asked for is not handed on. [`OwnCertificate`] keeps
//! that of a node or client new, in one file that is replaced whole; [`Renewal`] says when, and is pure. [`Lists`] fetches revocation lists by URL
//! into files of their own, and [`Responders`] asks by OCSP. Whoever serves TLS follows these files as all others, so nothing here touches a connection.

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
pub use rows::{ask_for_renewal, asked_for_renewal, note_runtime, reports, runtime_certificates, tell};
pub use vault::VaultIssuer;
