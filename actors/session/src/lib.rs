//! Sessions and the calls that run in them. A session is bound to one tenant and principal for its lifetime.
//!
//! An active session is an actor around a pure state machine; it admits one running call per invocation id. An idle session is only a row
//! in the store. Every protected write is fenced by the epoch of the session's shard. This crate depends on `aesp-tenant` because creating
//! a session takes a quota slot in the same step.
//!
//! Call outcomes are stored in [`OutcomeRow`]s until 24 hours after the session ends, or while a legal hold keeps them.
//! An outcome's key is the session and the HMAC of the
//! invocation id. An id in the SDKs' format keeps its timestamp as a prefix, so that a commit of many outcomes writes neighbouring pages.
//!
//! A session moves to another node while its calls run. The former owner finishes them (`finishing`), and the new owner starts all
//! further ones (`former`).
//!
//! Clients that keep no session share their account's default session. An account has one at a time across all nodes, so a retried call
//! finds its first attempt through any node.

mod activate;
mod actor;
mod begin;
mod create;
mod default_session;
mod depart;
mod early_cancellations;
mod end;
mod error;
mod expire;
mod finishing;
mod former;
mod held;
mod hidden;
mod info;
mod lifetimes;
mod live;
mod memory;
mod metrics;
mod new_ids;
mod origin;
mod outcome;
mod payload;
mod renew;
mod rows;
mod sessions;
mod state;
mod sweeper;
mod task;
mod tenancy;
#[cfg(test)]
mod tests;

pub use begin::{Begin, Joined, NewCall, Running};
pub use create::NewSession;
pub use end::Scope;
pub use error::{Error, MOVING};
pub use finishing::check_call_fence;
pub use held::{check_holds, keep_held_outcomes};
pub use hidden::Hidden;
pub use info::SessionInfo;
pub use lifetimes::{Lifetime, list_lifetimes};
pub use memory::{Memory, Past, Recalled, remember};
pub use metrics::Metrics;
pub use origin::Origin;
pub use outcome::{
    CalledBy, Outcome, OutcomeRow, OutcomeState, Settled, next_outcome, outcome_place, read_outcome,
    remove_outcome, resolve, withdraw_intent, write_first_outcome, write_intent, write_outcome,
};
pub use payload::Payload;
pub use sessions::{Context, Options, Sessions};
pub use task::{Task, TaskEvent, TaskKey, TaskState};
