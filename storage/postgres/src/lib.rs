//! The store's engine on PostgreSQL 14 or later. It needs no extension and no superuser.

mod archiver;
mod checks;
mod connect;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod options;
mod url;

pub use archiver::{Archiver, archiver};
pub use checks::{Finding, check, has_store};
pub use connect::{ConnectError, Connection, connect};
pub use options::{DEFAULT_SCHEMA, Password, PostgresOptions};
pub use url::{InvalidUrl, PostgresUrl};
