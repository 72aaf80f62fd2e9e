//! Cluster membership and shard ownership. The store is authoritative; gossip only makes nodes check it sooner.
//!
//! A node writes a row when it joins and renews it while it runs. That row is its lease, measured from before each renewal on a clock that
//! keeps running while the process is stopped. A node that sees a row unchanged for 1.25 leases removes it, and only then are that node's
//! shards taken. A node without a row is permanently dead. One whose lease lapses while its row stays keeps its shards and calls, and
//! goes on when it has renewed the row and applied the permission changes that it missed.
//!
//! Rendezvous hashing assigns shards to nodes. Each owner of a shard has its own epoch, which every fenced write checks in the same
//! transaction. A hand-over cancels no call: see [`Handover`]. Losing a shard cancels its calls immediately.
//!
//! Permission changes are appended to a log in the store. Each node applies the log and records its position in its row. A
//! [`barrier`](Cluster::barrier) returns when every node with a row has passed the end of the log as the barrier read it. A node that can't
//! apply a change stops renewing its lease and exits.
//!
//! Node rows carry fingerprints of the cluster secrets; a joining node that shares none with the live nodes is refused. From peer protocol
//! 2 on, both ends of a link use what they wrote to their rows to prove that they share a store.
//!
//! Decisions are pure (`placement`, `observer`, `clocks`, `holdings`), and commits are in `moves` and `renew`. `tests/simulation` runs
//! whole clusters on turmoil, through `Seams` and `Wire`. It includes tenant limits, the only reason why the tests depend on `aesp-tenant`.

mod barrier;
mod clocks;
mod cluster;
mod context;
mod cut;
mod error;
mod fence;
pub mod gossip;
mod holdings;
mod hooks;
mod join;
mod lapse;
mod lease;
mod locality;
mod metrics;
mod moves;
mod notice;
mod observations;
mod observer;
mod operate;
mod ownership;
pub mod peer;
mod permissions;
mod placement;
mod poll;
mod refusal;
mod refused_joins;
mod renew;
mod rows;
mod skew;
mod state;
mod status;
mod steady;
mod steer;
mod wire;

pub use cluster::{Cluster, Seams, Spawn};
pub use context::{Context, Links, Options};
pub use cut::Cut;
pub use error::{BarrierError, Error, JoinError, RemoveError};
pub use fence::Fence;
pub use hooks::{Changed, Handover, NodeHooks};
pub use lease::Lease;
pub use locality::{Distance, Locality};
pub use metrics::Metrics;
pub use notice::{Notice, ObserveNotices};
pub use ownership::{Held, Ownership, Shard};
pub use refusal::{ObserveRefusals, Refusal, Surface};
pub use rows::{is_living, last_renewal, stored_id};
pub use state::{Load, MemberState};
pub use status::NodeStatus;
pub use steady::Steady;
pub use wire::Wire;
