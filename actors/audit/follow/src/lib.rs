//! Runs audit-log consumers (followers) on each tenant's owner node: scheduling, backoff, lag.
//!
//! A [`Follower`] derives data from a tenant's log in steps. Each step is a transaction that reads and replaces the follower's stored
//! cursor, so another node resumes after a crash. A step runs under the shard's fence, so two nodes never both write.
//!
//! [`Following`] is the background job on each node that runs the followers for tenants with new events. It reads the commit feed
//! (`aesp_audit::feed`), and scans every tenant of a shard once when the node takes the shard over. `agenda` schedules this without I/O.

mod agenda;
mod error;
mod follower;
mod following;
mod metrics;
mod pace;
mod shards;

pub use error::Error;
pub use follower::{Advance, Follower};
pub use following::{Following, Options};
pub use metrics::Metrics;
