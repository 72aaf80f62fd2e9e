//! Directories as they are: OpenLDAP, and Samba as a domain controller of Active Directory, started by the test.
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

mod following;
mod logins;
mod names;
mod world;

use aesp_counterpart::{ldap, skip};
