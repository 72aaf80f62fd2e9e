//! PostgreSQL, its standbys, and PgBouncer.
//!
//! Each server has the database [`DATABASE`], owned by the ordinary role [`USER`]. TCP needs a password, and the Unix socket in
//! [`Postgres::folder`] needs none. Durability is as PostgreSQL's defaults have it.

mod children;
mod pgbouncer;
mod programs;
mod replication;
mod server;
mod template;
#[cfg(test)]
mod tests;
mod tls;

pub use pgbouncer::{PgBouncer, PoolMode};
pub use programs::program_folder;
pub use server::{DATABASE, PASSWORD, Postgres, Setup, USER, url_of};
pub use tls::{Authority, ClientCertificate};
