//! Threat intelligence: feeds of indicators, matched against sources and destinations. See docs/guides/threat-intelligence.md.
//!
//! Each node fetches every feed (`fetch`, `refresh`), reads it (`list`, `stix`, `pattern`) and swaps the result into [`Intel`], which
//! calls read without a lock. On a tenant's owner node, `sightings` keeps the addresses and hosts of its log, and `past` matches them
//! against indicators that arrive later.

mod config;
mod feeds;
mod fetch;
mod indicator;
mod list;
mod lookup;
mod metrics;
mod past;
mod pattern;
mod refresh;
mod set;
mod sightings;
mod stix;
#[cfg(test)]
mod tests;

pub use config::{FeedConfig, FeedKind};
pub use feeds::{Feeds, Wiring};
pub use lookup::{FeedStatus, Hit, Intel};
