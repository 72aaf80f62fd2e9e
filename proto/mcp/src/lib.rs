//! The Model Context Protocol over streamable HTTP: pure functions that translate client messages to AESP requests, and AESP responses
//! back. No I/O; the endpoint is in `node/http/src/mcp`.
//!
//! Five [revisions](Revision) are supported. In 2026-07-28 each request is self-contained; earlier revisions begin with a handshake, after
//! which a header identifies the session. In every revision a call's idempotency key comes only from [`Meta::idempotency_key`], never from
//! the JSON-RPC id, which clients count from 1 in every process.
//!
//! This crate does not use rmcp's types: arguments and results pass through byte for byte, refusals carry their HTTP status, and unknown
//! fields are not parsed.
//!
//! Source: <https://modelcontextprotocol.io/specification/2026-07-28> and its predecessors.

mod answer;
pub mod apps;
mod capabilities;
mod confirm;
mod connect;
mod content;
mod elicitation;
mod entry;
mod extension;
mod found;
mod headers;
mod id;
mod json;
mod level;
mod links;
mod listing;
mod lists;
mod media;
mod message;
mod meta;
mod method;
mod outcome;
mod pin;
mod progress;
mod question;
mod read;
mod refusal;
mod request;
mod revision;
mod schema;
mod task;
mod threshold;
mod tool;
pub mod upstream;
pub mod wrapper;

#[cfg(any(test, fuzzing))]
pub mod fuzzing;

pub use answer::{
    Discovered, Initialized, Listening, Notice, acknowledged, answer, asking, empty, list_changed, refusal,
    request, resource_updated,
};
pub use capabilities::Capabilities;
pub use confirm::{ask_to_confirm, confirmation_request};
pub use connect::{Connecting, ask_to_connect};
pub use extension::is_reserved;
pub use found::found;
pub use headers::{Headers, RELAY_USER_AGENT, Routing};
pub use id::Id;
pub use level::Level;
pub use links::{links_in, relink};
pub use listing::{Feature, Listed, listed, split, tool_name};
pub use lists::Listing;
pub use media::{Accept, is_json};
pub use message::Message;
pub use meta::{Meta, own_meta};
pub use method::{Call, Completing, Filter, List, Method, Reference, Sought, Written};
pub use outcome::{Outcome, failed, refused, succeeded};
pub use pin::{HTTP_REQUEST, completion_fingerprint, fingerprint, fingerprint_of, meaning, shape_of};
pub use progress::Progress;
pub use question::{Abilities, Question};
pub use read::{Reading, completed, proposed, read};
pub use refusal::Refusal;
pub use request::Request;
pub use revision::Revision;
pub use schema::embedded;
pub use task::{Task, TaskMethod, TaskStatus, of_task};
pub use threshold::{ForeignRequest, Threshold};
