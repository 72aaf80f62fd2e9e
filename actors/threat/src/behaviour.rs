//! Learns what is usual for each principal and Runtime from the audit log, and records what is not. See docs/guides/behaviour.md.
//!
//! `activity` reduces an event to hashes and numbers. A `baseline` counts them by the `hour`, compares the hour with its own `profile`
//! and those of its roles, and adds it to them unless it had a `finding`. All of that is pure and takes its time from the events, so
//! `follower` keeps its `state` in memory and stores it rarely: after a crash the log gives the same state again.

mod activity;
mod baseline;
mod finding;
mod follower;
mod hour;
mod page;
mod places;
mod profile;
mod rows;
mod sketch;
mod state;
#[cfg(test)]
#[path = "../tests/unit/behaviour/mod.rs"]
mod tests;
mod whereabouts;

pub use activity::{CREDENTIAL, RESULT_BYTES, RUNTIME};
pub use finding::weight;
pub use follower::{Behaviour, Roles, Setting, Tenants, Wiring};
pub use page::waiting_since;
pub use places::{Places, PlacesError};
pub use rows::forget;

const MINUTE_MS: i64 = 60_000;
const HOUR_MS: i64 = 60 * MINUTE_MS;
const DAY_MS: i64 = 24 * HOUR_MS;
