//! FoundationDB's own continuous backup, driven: `fdbbackup` and `fdbrestore` do it, agents carry it out.

mod agents;
mod census;
mod credentials;
mod job;
mod live;
mod location;
mod pour;
mod report;
mod restore;
mod shredded;
mod times;
mod tools;

pub(super) use self::job::start;
pub use self::{
    live::FdbLive,
    restore::{Destination, drill, restore},
};
