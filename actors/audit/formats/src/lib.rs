//! Encodes audit events as CSV (RFC 4180), OCSF, CEF (ArcSight), syslog (RFC 5424) and CloudEvents. These are pure functions of an event,
//! shared by exports and sinks. docs/guides/audit-search.md describes the mappings.

pub mod cef;
pub mod cloudevents;
pub mod csv;
mod format;
mod names;
pub mod ocsf;
mod severity;
pub mod syslog;

pub use format::Format;
pub use names::rfc3339;
pub use severity::Severity;
