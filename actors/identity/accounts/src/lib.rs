//! Account life cycle: logs federated users in and out, disables unused service accounts, and reassigns accounts whose owner has left.
//!
//! A federated login is one transaction that stores the user's details, the login and their audit events. If the user's details changed, it
//! returns only after the change has been applied on every node.
//!
//! Roles, tenant settings and sessions belong to higher-level crates, and are reached through [`Host`].

mod accounts;
mod jobs;
mod logins;
mod unused;

pub use accounts::{Accounts, Host};
pub use logins::SECOND_FACTOR;
pub use unused::{DAY, Unused};
