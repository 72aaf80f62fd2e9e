//! Backups of an LMDB store: ships its journal to an archive in an object store, adds fuzzy snapshots of its rows, and restores any
//! version that they cover. See docs/operations/backup.md.
//!
//! Everything in the archive is compressed and sealed under a backup key, which the key provider wraps. Each object is bound to its
//! cluster, its name and its line (a gapless journal of one store). The archive fences its writers by itself.

mod archive;
mod error;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod info;
pub mod logical;
pub mod ops;
mod point;
mod progress;
mod restore;
pub mod restore_epoch;
mod retention;
mod shipper;
mod snapshotter;
mod verify;
mod writer;

pub use aesp_objects::{Credentials, Target};
pub use archive::{Archive, ArchiveKey, Loss};
pub use error::Error;
pub use info::{ArchiveInfo, LineInfo, SnapshotInfo};
pub use point::{ClusterId, Line, Point, Scope, SnapshotId, Version};
pub use progress::Progress;
pub use restore::{DestroyedAuditKeys, Restored};
pub use retention::{Removed, Retention};
pub use shipper::{Shipped, Shipper};
pub use snapshotter::{SnapshotOptions, SnapshotStep, Snapshotter};
pub use verify::Report;
pub use writer::Writer;
