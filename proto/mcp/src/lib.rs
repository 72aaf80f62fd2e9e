//! The Model Context Protocol as the Host speaks it over streamable HTTP: pure functions from what a client sent to what it asks of
//! AESP, and from AESP's answers to what the client reads. No I/O; the door itself is `node/http/src/mcp`.
//!
//! Five [revisions](Revision) are spoken. In 2026-07-28 each request says everything itself; the earlier ones begin with a handshake, after which a header
//! names the session. Whatever the revision, a call's idempotency key comes from [`Meta::idempotency_key`] alone, never from the id of the
//! JSON-RPC message, which clients count from 1 in every process.
//!
//! The types here are not rmcp's: arguments and results pass through as the bytes that they are, refusals carry their HTTP status, and what
//! the Host knows nothing of is not parsed.
//!
//! Source: <https://modelcontextprotocol.io/specification/2026-07-28> and its predecessors.

mod answer;
mod content;
mod entry;
mod extension;
mod headers;
mod id;
mod json;
mod level;
mod listing;
mod lists;
mod media;
mod message;
mod outcome;
mod pin;
mod progress;
mod question;
mod read;
mod refusal;
mod request;
mod revision;
mod schema;
mod threshold;
mod tool;
pub mod upstream;

#[cfg(any(test, fuzzing))]
pub mod fuzzing;

pub use answer::{
    Discovered, Initialized, Listening, Notice, acknowledged, answer, asking, empty, list_changed, refusal,
    request, resource_updated,
};
pub use headers::{Headers, Routing};
pub use id::Id;
pub use level::Level;
pub use listing::{Feature, Listed, listed, split};
pub use lists::Listing;
pub use media::{Accept, is_json};
pub use message::Message;
pub use outcome::{Outcome, failed, refused, succeeded};
pub use pin::{fingerprint, fingerprint_of, meaning, shape_of};
pub use progress::Progress;
pub use question::{Abilities, Question};
pub use read::{Reading, completed, proposed, read};
pub use refusal::Refusal;
pub use request::{Call, Completing, Filter, List, Meta, Method, Reference, Request, Sought, Written};
pub use revision::Revision;
pub use schema::embedded;
pub use threshold::{ForeignRequest, Threshold};
