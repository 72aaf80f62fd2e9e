//! Witnessing of the platform log. See docs/operations/audit-witnesses.md.
//!
//! [`Witnessing`] runs on the owner of the platform's shard. It appends the heads of all logs to the platform log, has each configured
//! witness cosign its checkpoints (C2SP tlog-witness), and anchors them in an object store and as audit events. [`WitnessServer`] is the
//! server that an independent witness runs.
//!
//! Each witness has its own worker, so it delays no other. A response is trusted only if it is a cosignature by that witness's key over
//! exactly this checkpoint. One fenced transaction stores what the witness cosigned and merges the cosignature into the published note.
//! A witness that reports a conflicting history is sent nothing more until an operator resets it: either the log was rewritten or the
//! witness is wrong, and both need investigation.

mod anchor;
mod client;
mod config;
mod error;
mod metrics;
mod reporter;
mod rows;
mod server;
mod witnessing;
mod worker;

pub use anchor::{AnchorRow, Anchors, name as anchor_name};
pub use config::{Anchor, Config};
pub use error::Error;
pub use metrics::Metrics;
pub use rows::WitnessRow;
pub use server::{Known, Reply, WitnessServer, WitnessServerError};
pub use witnessing::{Wiring, Witnessing};
