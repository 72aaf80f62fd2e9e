//! Threat intelligence: feeds of indicators, matched against sources and destinations. See docs/guides/threat-intelligence.md.
//!
//! Each node fetches every feed (`refresh`, `fetch`, `manifest`) and reads it by its kind: `list` (with `table` and `records`), `stix` or
//! `misp`. The readers add each `entry` to a `reading`, which judges the result. A good set is swapped into [`Intel`], which calls read
//! without a lock. On a tenant's owner node, `sightings` keeps the addresses and hosts of its log, and `past` matches them against
//! indicators that arrive later.

mod causes;
mod columns;
mod config;
mod conjunction;
mod entry;
mod feeds;
mod fetch;
mod headings;
mod indicator;
mod json;
mod list;
mod lookup;
mod manifest;
mod metrics;
mod misp;
mod past;
mod pattern;
mod query;
mod quotes;
mod reading;
mod records;
mod refresh;
mod row;
mod set;
mod sightings;
mod span;
mod stix;
mod table;
#[cfg(test)]
#[path = "../tests/unit/mod.rs"]
mod tests;
mod text;
mod urls;
mod zone;

pub use config::{Column, FeedConfig, FeedKind};
pub use feeds::{Feeds, Wiring};
pub use lookup::{FeedStatus, Hit, Intel};
