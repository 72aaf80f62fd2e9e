//! The organisation's directories decide who exists and who belongs to what: LDAP and Active Directory.
//!
//! A tenant has any number of directories ([`Settings`]). [`Directories::log_in`] has one say who somebody is. What it says of a person goes
//! to `aesp_identity::provision`, which makes a principal of it.
//!
//! Each directory is followed at its tenant's home ([`Directories::start`]): it tells of changes (RFC 4533, or the ways of Active Directory; where it
//! can't, it is read again and again), which are kept in rows of their own, so that another home goes on from there. Principals that come from it
//! are compared with what it has told (`mirror`), and lose within moments what they have lost there. Whoever never logged in is no principal.
//!
//! Connections are always within TLS. Those that read are the Host's own account's; those that check passwords do nothing else. A slow
//! directory holds up a bounded number of logins, and nothing else.

mod ber;
mod brake;
mod budget;
mod connection;
mod dialogue;
mod directories;
mod dn;
mod encoder;
mod entry;
mod error;
mod expected;
mod feed;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod guesses;
mod job;
mod key;
mod known_users;
mod login;
mod membership;
mod message;
mod metrics;
mod mirror;
mod operate;
mod pool;
mod record;
mod rows;
pub mod scim;
mod settings;
mod username;
mod verdict;
mod wire;
mod worker;

pub use directories::{Directories, Report, Settle, Vouched, Wiring};
pub use error::{Error, Refusal};
pub use metrics::Metrics;
pub use operate::{ShutOut, apply, ask, find, list, remove, shut_out, state};
pub use rows::{Directory, State};
pub use settings::{Kind, Nested, Server, Settings, TakenName};
