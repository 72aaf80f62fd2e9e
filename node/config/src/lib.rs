//! Loads a node's configuration from one TOML file, then `AESP_<SECTION>__<KEY>` variables, then flags, and validates it before use.

mod alerts;
mod approvals;
mod audit;
mod audit_archive;
mod backup;
mod backup_fdb;
mod bridge;
mod cluster;
mod decision_points;
mod default;
mod embeddings;
mod error;
mod fdb;
mod issuer;
mod keys;
mod listeners;
mod load;
mod mcp;
mod model;
mod named_by;
mod origin;
mod pki;
mod plain_http;
mod postgres;
mod privacy;
mod proxies;
mod secrets;
mod security_tests;
mod telemetry;
mod threat;
mod validate;
mod validate_keys;

pub use aesp_backup::ops::{AuditArchive, Backup, BackupFdb};
pub use approvals::Approvals;
pub use audit::Audit;
pub use bridge::{Bridge, FileBridge};
pub use cluster::Cluster;
pub use decision_points::DecisionPoint;
pub use default::DEFAULT_FILE;
pub use embeddings::Embeddings;
pub use error::Error;
pub use fdb::Fdb;
pub use keys::{Keys, KeysProvider};
pub use load::typed;
pub use load::{Sources, load, load_listen};
pub use mcp::Mcp;
pub use model::{Config, Engine, Limits, Listen, Log, LogFormat, Node, Store, Tls, Tokens};
pub use named_by::NamedBy;
pub use postgres::Postgres;
pub use privacy::Privacy;
pub use telemetry::Telemetry;
pub use threat::Threat;

#[cfg(test)]
mod tests;
