//! PostgreSQL's own tools back a store up and restore it. The Host watches the WAL archive, checks restored copies, and takes one into use.

mod adopt;
mod database;
mod drill;
mod job;
mod live;
#[cfg(test)]
mod tests;

pub(super) use self::job::start;
pub use self::{
    adopt::{Adopted, Adoption, adopt},
    database::Database,
    drill::{PostgresDrill, drill},
    job::WAL_LATE,
    live::{PostgresLive, WAL_ARCHIVE},
};
