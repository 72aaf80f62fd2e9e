//! Streams audit events to external systems: syslog receivers, webhooks, Splunk, Elasticsearch, object stores and OpenTelemetry
//! collectors. See docs/operations/audit-sinks.md.
//!
//! Each [`Config`] defines a sink. Sinks are node configuration and not stored rows, because a sink can see every tenant and refers to
//! files on each machine. A follower reports which logs have grown. The tenant's owner node then reads the log from the sink's stored
//! cursor and sends batches. Once the sink confirms them, the node advances the cursor under the same fence that it read them under.
//! Every event arrives at least once, and a tenant's events arrive in log order.
//!
//! Each sink has its own tasks and bounded memory, so a blocked sink delays only itself. An event that a sink rejects permanently is
//! stored as a dead letter with the reason, and delivery continues.

mod config;
mod delivery;
mod error;
mod filter;
mod format;
mod headers;
mod metrics;
mod operate;
mod parcel;
mod read;
mod rows;
mod settle;
mod sinks;
mod state;
mod transport;
mod worker;

pub use aesp_audit_formats::Severity;
pub use aesp_outbound::Cause;
pub use config::{Config, Kind, Start};
pub use error::Error;
pub use headers::HeaderSource;
pub use metrics::Metrics;
pub use operate::{DeadLetter, Retried};
pub use rows::{Report, SinkRow};
pub use sinks::{Sinks, Wiring};
