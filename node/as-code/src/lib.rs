//! A tenant's configuration as files: `aesp export` and `aesp apply`.
//!
//! The public modules read and store the objects that other commands take from files too.

mod apply;
pub mod budget;
pub mod contract;
mod export;
mod folder;
mod kind;
mod kinds;
mod left_out;
pub mod locale;
pub mod policy;
pub mod role;
mod tenant;
mod time;
mod warnings;
pub mod workflow;

pub use self::{apply::Apply, export::Export};
