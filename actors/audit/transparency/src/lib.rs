//! The transparency log of each tenant: an RFC 6962 Merkle tree over its events in commit order, with signed checkpoints.
//!
//! A [`Sealer`] follows the audit log on the tenant's owner node. One transaction appends events, stores tiles, signs a checkpoint, and
//! reads and replaces the state row, so two different checkpoints of one size are never signed. Before signing, the sealer checks the
//! tiles' right edge against the signed root, and the new events against their signed batches (one signature per chain and step). On a
//! mismatch or a gap in a chain, it signs nothing and records `log.damaged`.
//!
//! [`Log`] reads checkpoints, tiles, entry bundles and proofs, and trusts only data that leads to the signed root. The tree holds only
//! hashes, positions and random ids. It is not sealed under the tenant's keys, so it outlives them. docs/reference/audit-format.md
//! describes the byte formats.
//!
//! The [`platform`] log is another such tree, over the heads of all tenants' logs. Witnesses see only that one.

mod chains;
mod error;
mod grow;
mod key;
mod log;
mod metrics;
pub mod platform;
mod rows;
mod sealed;
mod sealer;
mod section;

pub use error::Error;
pub use key::LogKeys;
pub use log::{Consistency, Entry, Inclusion, Log};
pub use metrics::Metrics;
pub use sealer::{Options, Sealer};
