//! Runtime connections: admits Runtimes, decides which contracts they may fulfil, tracks outstanding calls, and dispatches every call.
//! Decisions are a pure state machine (`state`), driven by one actor per connection. Other crates use the [`Runtimes`] handle.
//!
//! # Dispatch across nodes
//!
//! A Runtime is connected to one node, and a call's session may belong to another. Each node announces to its peers what its Runtimes
//! fulfil (`cluster::announce`). Announcements are versioned and never stored; a peer that misses one requests the full table.
//!
//! [`Runtimes::dispatch`] prefers a local Runtime. Otherwise it sends the whole dispatch to a peer (`cluster::remote`), with the revisions
//! at which it was permitted. That peer is the last hop (`cluster::serve`). It sends the call only while it holds its lease and has applied
//! no newer permissions. Otherwise it reports that the Runtime never received the call, and the owner node authorises it again and retries.
//!
//! The Runtime's answer returns on the same peer request. Dropping the [`Attempt`] drops that request, which cancels the call at the
//! Runtime. If the link breaks, the Runtime may have run the call; the contract's effects determine whether it is retried elsewhere or its
//! outcome is unknown.
//!
//! A call with an [`Instance`] goes to one Runtime process, wherever that is connected and however busy it is (`instances`, `placements`).
//!
//! A late result, at any node, is forwarded once to the owner of the session's shard (`late`), and the acknowledgement is relayed back. The
//! same applies to a result that the last hop forwarded and that was never acknowledged (`cluster::passed`). If the call's attempt still
//! waits there, it gets the result (`redelivery`). A cancellation that may have missed its Runtime goes to all nodes, and waits there
//! for the Runtime's next connection (`cancellations`).
//!
//! A bridge gets its servers from the Host, and reports their states and tools, on the same connection (`servers`). If a server
//! uses OAuth, only such a bridge may fulfil its contracts, and one of them lists its tools on request (`cluster::listing`).
//!
//! Frames to a Runtime carry the node's remaining lease time, so that the Runtime holds back calls from a node that was silent for a lease.

mod actor;
mod attempt;
mod cancellations;
mod chunks;
mod cluster;
mod directory;
mod dispatch;
mod error;
mod frames;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod handle;
mod instances;
mod late;
mod lease;
mod link;
mod links;
mod lost;
mod metrics;
mod offers;
mod options;
mod peer;
mod peers;
mod penalty;
mod placements;
mod presence;
mod queue;
mod read;
mod record;
mod redelivery;
mod registration;
mod revisions;
mod rows;
mod scope;
mod servers;
mod shared;
mod state;
mod table;
mod terms;
#[cfg(any(test, fuzzing))]
#[cfg_attr(not(test), expect(dead_code, reason = "the fuzzer makes some of these frames itself"))]
mod testing;

pub use attempt::Attempt;
pub use cluster::{REJECTED_CHALLENGE, REJECTED_STATUS};
pub use directory::{Admission, ContractChanges, Directory, RuntimeSlot};
pub use dispatch::{
    Dispatch, Enclosed, Failure, Holder, Instance, Lost, LostReason, Priority, RunningDispatch, Update,
};
pub use error::Error;
pub use frames::HostFrames;
pub use handle::{Runtimes, Wiring};
pub use late::{LateResults, Settled};
pub use lease::RemainingLease;
pub use metrics::Metrics;
pub use options::Options;
pub use peer::PeerIdentity;
pub use peers::{LinkError, PeerAnswer, Peers};
pub use registration::{BridgeRegistration, Registration, Registrations};
pub use revisions::Revisions;
pub use rows::{list, quarantine, register, revoke, withhold};
pub use servers::{AbsentBridges, ServerKind, ServerOutline, ServerStore, ToolList};
