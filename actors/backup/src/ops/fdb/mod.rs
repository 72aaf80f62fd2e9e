//! Drives FoundationDB's own continuous backup through `fdbbackup` and `fdbrestore`; backup agents do the work.

mod agents;
mod credentials;
mod fdbrestore;
mod job;
mod live;
mod location;
mod report;
mod restore;
pub(super) mod times;
mod tools;

pub(super) use self::job::start;
pub use self::{
    live::FdbLive,
    restore::{Destination, FdbWanted, drill, restore},
};
