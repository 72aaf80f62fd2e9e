//! Keys that seal the sensitive fields of audit events, so that destroying a key erases them. There is one key for each *partition* of a
//! tenant's log (a retention class and a period), and one for each *subject* (a person or account). Data about a subject is sealed under a
//! key derived from both, so destroying either makes it unreadable.
//!
//! The keys are ordinary rows, sealed under the tenant's data key. Loaded keys are cached with the tenant's keys, which every transaction
//! checks against its own snapshot. Destroying an audit key renames the tenant's keys in the same commit, which invalidates the cache in
//! every process without an extra read.

mod derive;
mod destroy;
mod names;
mod ring;
mod rows;
mod transaction;

pub use derive::AuditKey;
pub use destroy::Destroyed;
pub use names::{AuditKeyName, AuditPartition, AuditPeriod, AuditSubject};
pub(crate) use ring::{AuditRing, Made};
pub use rows::{AuditDestruction, AuditPartitionKey, AuditSubjectKey};
pub use transaction::Opened;
