//! Retention of audit events: policies, legal holds and erasure.
//!
//! An event's sensitive fields are sealed under a key for its time period and retention class, and a key for the principal that it is
//! about. Events are erased by destroying keys, so the log, its tree and its proofs stay intact. [`set_policy`] sets how long events are
//! kept, [`place_hold`] places a legal hold, and [`erase`] destroys one principal's key. The [`Enforcer`] runs on each tenant's owner
//! node, destroys expired keys, and removes what they sealed from the search index.

mod archive;
mod decision;
mod destroy;
mod enforcer;
mod error;
mod hold;
mod metrics;
mod policy;
mod report;
mod sweep;

pub use archive::{Archive, Moved, cold_archive};
pub use decision::{Limits, Verdict, hold_on_all, hold_on_subject, verdict};
pub use destroy::{Due, Erased, destroy_due, due, erase, erase_all, erase_groups, repeat_destructions};
pub use enforcer::{Enforcer, Wiring};
pub use error::Error;
pub use hold::{Hold, HoldScope, NewHold, Released, check_reason, holds, place_hold, release_hold};
pub use metrics::Metrics;
pub use policy::{NewPolicy, NewRule, policy, set_policy, wanted_version};
pub use report::{Destruction, Partition, destructions, partitions};
pub use sweep::{Progress, sweep};
