//! FoundationDB's own continuous backup, driven: `fdbbackup` and `fdbrestore` do it, agents carry it out.

mod agents;
mod census;
mod credentials;
mod duty;
mod live;
mod place;
mod pour;
mod report;
mod restore;
mod shredded;
mod times;
mod tools;

pub(crate) use self::{
    duty::start,
    live::FdbLive,
    restore::{Destination, drill, restore},
};
