//! Starts the real servers that tests talk to. It depends on no other crate of the workspace, so every crate's tests can use it.
//!
//! Every fixture starts its server the same way: [`reserve_port`] for each port, [`Process::start`], then [`Process::ready`] or
//! [`Process::listening`]. A server that exits early fails the test at once, and a failing test prints the server's log.

pub mod bao;
mod installed;
pub mod ldap;
pub mod oidc;
pub mod pebble;
mod ports;
pub mod postgres;
mod process;
pub mod saml;
mod seaweed;
mod wait;

pub use installed::{program, skip};
pub use ports::{reserve_address, reserve_port};
pub use postgres::Postgres;
pub use process::Process;
pub use seaweed::Seaweed;
pub use wait::{DEADLINE, soon, until};
