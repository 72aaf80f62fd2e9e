//! The life cycle of accounts: logins and logouts of federated users, disabling service accounts that nobody uses, and handing over
//! those whose owner has left.
//!
//! Roles, tenant settings and sessions belong to later components, and are reached through [`Host`].

mod accounts;
mod jobs;
mod logins;
mod unused;

pub use accounts::{Accounts, Host};
pub use unused::{DAY, Unused};
