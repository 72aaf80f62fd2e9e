//! Encodes audit events as CSV (RFC 4180), OCSF, CEF (ArcSight) and syslog (RFC 5424). These are pure functions from an event to bytes,
//! shared by exports and sinks. docs/guides/audit-search.md describes the mappings.

pub mod cef;
pub mod csv;
mod format;
mod names;
pub mod ocsf;
mod severity;
pub mod syslog;

pub use format::Format;
pub use names::rfc3339;
pub use severity::Severity;
