//! Users and groups from an organisation's directories: LDAP and Active Directory.
//!
//! A tenant has any number of directories ([`Settings`]). [`Directories::log_in`] authenticates a user against one, and
//! `aesp_identity::provision` turns the result into a principal.
//!
//! The tenant's owner node syncs each directory ([`Directories::start`]) through RFC 4533 or Active Directory's DirSync, or else by
//! polling. It stores entries in their own rows, fenced and in the same transaction as the sync cookie, so that another owner node can
//! resume from the rows alone. It then compares principals with an in-memory copy (`mirror`): those whose entry, groups or row changed, and
//! all of them each minute and when an account expires. So access removed in the directory is removed here within moments, and a login that
//! read stale groups is corrected. A user who has never logged in has no principal.
//!
//! Connections always use TLS. Searches use the Host's own account; connections that check passwords do nothing else. A slow directory
//! delays a bounded number of logins, and nothing else.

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
