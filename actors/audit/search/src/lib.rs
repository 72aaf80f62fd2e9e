//! Search and statistics for audit events, from an index that each tenant's owner node builds as the log grows.
//!
//! [`Index::advance`] builds the index, [`Index::search`] returns pages of events and [`Index::statistics`] returns counts. Results are
//! complete even if the index lags, because the remainder is read from the log.
//!
//! The index consists of write-once segments of 4,096 events. A segment's terms are spread over 256 rows, so a search reads one row per
//! segment and term, and a term unique to one event needs no row of its own. Every hit is confirmed against the log, and rows that can't
//! be decrypted are rebuilt.

mod block;
mod bucket;
mod cells;
mod error;
mod follow;
mod follower;
mod forget;
mod groups;
mod index;
mod locate;
mod locations;
mod metrics;
mod ordinals;
mod postings;
mod rows;
mod search;
mod segment;
mod statistics;
mod terms;
mod varint;

pub use cells::Tally;
pub use error::Error;
pub use follow::{Begin, Follow, News};
pub use index::{Coverage, Index, Status, Step};
pub use metrics::Metrics;
pub use search::Found;
pub use statistics::{Group, GroupBy, Question, Statistics};
