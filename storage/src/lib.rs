//! The store of the AESP Host: strictly serializable transactions over ordered byte keys, with typed, encrypted rows.
//!
//! # Engines
//!
//! `Store::run` reruns a transaction after a conflict, and resolves a commit of unknown outcome by its request id.
//!
//! * **LMDB** is embedded. One writer validates read sets inside its group commit. A version is LMDB's transaction number plus a base that
//!   a restore raises. An eighth of the map, and up to 16 MiB of disk, is reserved so that deletions and revocations work on a full disk.
//! * **FoundationDB**'s client library is loaded only for an `fdb:` store, so one binary supports both engines.
//! * **PostgreSQL**'s engine is the crate `aesp-postgres`.
//! * The **memory** engine behaves like FoundationDB.
//!
//! # Encryption
//!
//! Rows are JSON behind a version byte, sealed with XAES-256-GCM under the tenant's data key, with the tenant, kind and key as associated
//! data. A sealed row's header names its data key, so data keys can rotate while the store serves.
//!
//! A master key wraps each tenant's keys; unwrapped keys are cached for a bounded time. Every transaction reads the tenant's keys in its
//! own snapshot, so destroying them takes effect in every process at commit.

mod attempts;
mod audit_keys;
mod backup_key;
mod blind;
mod engine;
mod error;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod key;
mod key_codec;
mod key_file;
mod keyring;
mod keys;
mod keys_row;
mod limits;
mod overlay;
mod paging;
mod permissions;
mod position;
mod provider;
mod range;
mod raw;
mod read_cache;
mod rehearsal;
mod request;
mod reseal;
mod restore_epoch;
mod rewrap;
mod row;
mod runner;
mod scrub;
mod seal;
mod store;
mod tenant_keys;
mod tracking;
mod transaction;

pub use audit_keys::{
    AuditDestruction, AuditKey, AuditKeyName, AuditPartition, AuditPartitionKey, AuditPeriod, AuditSubject,
    AuditSubjectKey, Destroyed, Opened,
};
pub use backup_key::BackupKey;
pub use blind::Blind;
pub use engine::{
    AtomicOp, Change, Chunk, Commit, Engine, FaultEngine, Faults, FdbEngine, FdbOptions, FdbTls, Inventory,
    Journal, JournalPart, JournalRecord, JournalState, JournalStop, Keep, LmdbEngine, LmdbOptions,
    MemoryEngine, MemoryOptions, Mutation, Observed, Restoring, Snapshot, StopReason, Turbulence,
    UnknownCommit, Versionstamp, Watch, decode_changes, encode_changes,
};
pub use error::Error;
pub use key::{Kind, row_key};
pub use key_codec::{KeyError, KeyReader, KeyWriter, RowKey, encode};
pub use key_file::{FileKeyProvider, is_private};
pub use keyring::KeyHealth;
pub use keys_row::wrap_for;
pub use limits::{MAX_KEY_BYTES, MAX_ROW_BYTES, MAX_TRANSACTION_BYTES, MAX_VALUE_BYTES, TRANSACTION_TIME};
pub use permissions::{PermissionsPosition, PermissionsSince, permissions_key};
pub use position::{SHARDS, ShardRow, cluster_changes_key, revision_key, shard_of};
pub use provider::{KeyProvider, KeyVersion};
pub use range::Range;
pub use read_cache::ReadCache;
pub use rehearsal::Rehearsal;
pub use reseal::DataKeyRotation;
pub use rewrap::MasterKeyRewrap;
pub use row::{Found, Row, Scan};
pub use runner::Borrowing;
pub use store::Store;
pub use tenant_keys::{DataKeyVersion, TenantKeys};
pub use tracking::{Changes, Mark};
pub use transaction::Transaction;
