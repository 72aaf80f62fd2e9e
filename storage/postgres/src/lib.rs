//! The store's engine on PostgreSQL 14 or later. It needs no extension and no superuser.
//!
//! [`PostgresEngine`] keeps versions of its own. Each row has the version that wrote it, and a replaced row is kept for
//! [`SNAPSHOT_LIFE`]. So a snapshot is only a number, and a few connections serve any number of transactions.
//!
//! * **Commits.** One statement validates and applies a batch of transactions under a lock that all nodes share. It releases the lock,
//!   waits for the disk and any synchronous standby, and only then is the batch visible to snapshots.
//! * **Large removals.** A commit removes only the first rows of a range under the lock. The others are hidden at once and removed later,
//!   and until then a transaction that touches them conflicts.
//! * **Frozen nodes.** Reads and writes are procedures that commit before they answer, so the server never waits for a node while it
//!   holds a lock or a snapshot for it.
//! * **Lost commits.** Each statement names the latest commit that its node has seen. If the database lacks it, the node refuses for good
//!   and records that, which stops the other nodes too until [`PostgresEngine::accept_history`].
//! * **Replaced databases.** After [`PostgresEngine::mark_replaced`], nodes refuse a database and go on to their URL's next host.
//!
//! The tables and procedures are in `src/engine/sql`.

mod archiver;
mod checks;
mod connect;
mod engine;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod options;
mod url;

pub use archiver::{Archiver, archiver};
pub use checks::{Contents, Finding, check, check_restored, has_store};
pub use connect::{ConnectError, Connection, FREE_SPACE, connect, locate_restored};
pub use engine::{PostgresEngine, SNAPSHOT_LIFE, Status, TableStatus};
pub use options::{DEFAULT_SCHEMA, Password, PostgresOptions};
pub use url::{InvalidUrl, PostgresUrl};
