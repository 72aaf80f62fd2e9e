//! The platform log: a Merkle tree whose leaves are the successive heads of all logs in the store. A witness or locked bucket that keeps
//! one of its checkpoints pins every tenant's history. It learns no tenant's name, because a head identifies its log by a random id.
//!
//! Sealers enqueue each new head in the transaction that signs it, under a versionstamped key so that they never conflict. The owner of
//! the platform's shard dequeues and appends the heads in a fenced transaction that reads and replaces the log's state row, so two
//! checkpoints of one size are never signed. A restored store starts a new platform log, whose first leaf is the previous one's last head.

mod cosigned;
mod grow;
mod read;
mod rows;

pub use cosigned::cosign;
pub use grow::{Grower, Growth, Options};
pub use read::{HeadProof, PlatformLog, Status};
pub(crate) use rows::announce;
