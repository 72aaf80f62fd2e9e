//! Supervised actors and background jobs on ractor.
//!
//! - A [`Supervisor`] restarts its children with backoff, and escalates when one exceeds its declared restart intensity. An actor whose
//!   store is unavailable returns [`Unavailable`] and is parked: an outage doesn't count as a crash.
//! - A [`Handle`] bounds the requests that wait for an actor, sets a deadline, and finds the actor again after a restart.
//! - [`Jobs`] runs periodic work, event loops and per-tenant work as such actors, and reports last success, failures and lag.

mod actor;
mod address;
mod child;
mod error;
mod guarded;
mod handle;
mod jobs;
mod mailbox;
mod metrics;
mod restart;
mod state;
mod supervisor;
#[cfg(test)]
mod tests;

pub use address::Address;
pub use error::{Error, Unavailable};
pub use guarded::panic_text;
pub use handle::Handle;
pub use jobs::{Job, JobError, JobStatus, Jobs, Schedule, TenantJob};
pub use mailbox::{Mailbox, Reply};
pub use metrics::{BeforeMessage, Metrics};
pub use restart::Restart;
pub use supervisor::{Escalation, Supervisor};
