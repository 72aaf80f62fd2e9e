//! The audit log of the AESP Host: append-only, per tenant, in commit order, verifiable by anyone offline.
//!
//! A [`Recorder`] commits changes atomically with their events, in batches from many callers. A failing change is removed from its batch
//! and fails alone; if the log can't be written, every change fails. A process has eight writers, each serving a share of the tenants.
//! Their transactions stay below 1 MB and share the store's syncs.
//!
//! - **Signatures.** Each batch links to the previous one of its writer and tenant. The node signs one root over all chain heads of a
//!   commit and each tenant stores its own path to that root, so an [`Export`] can be checked on its own ([`verify`]).
//! - **Receipts** need no extra signature. The writer keeps a batch's Merkle tree and encoded proof while that commit's callers respond,
//!   and gives each the position of its last event. The responding task looks up the path.
//! - **Erasure.** An event's sensitive part, including captured payloads, is sealed under erasable keys (see the retention crate).
//! - **Redaction.** Each event's reason and fields of free text pass the node's [`Redaction`] before they are sealed.
//! - **Event ids** begin with the machine's time, so rows keyed by them are adjacent. Nothing derives an order from them.
//!
//! The byte formats are frozen, and described in docs/reference/audit-format.md.

mod append;
mod batch;
mod chain_check;
pub mod checkpoints;
mod cursor;
mod draft;
mod error;
mod event;
pub mod events;
mod export;
pub mod feed;
pub mod fields;
mod filter;
mod flush;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
#[cfg(test)]
mod golden;

pub mod blocks;
pub mod cold;
pub mod incidents;
mod key;
mod leaf;
mod line;
mod log_key;
mod lookup;
mod manifest;
mod metrics;
mod open_view;
mod origin;
mod outbox;
mod query;
mod queue;
mod queues;
mod range_check;
mod reader;
mod receipt;
mod recorder;
mod redaction;
mod refused;
mod resume;
mod retention;
mod rows;
mod sealed_check;
mod seek;
pub mod signed;
mod statement;
mod tail;
mod tiles;
pub mod timeline;
mod unit;
mod verify;
mod view;
mod writer;
mod writers;

pub use aesp_merkle::Hash;
pub use aesp_trace::TraceId;
pub use error::Error;
pub use event::{Details, Event, SubjectFields};
pub use export::{Export, Seals, Section};
pub use filter::{Filter, id_word, policies_of, tool, words, words_of};
pub use key::{KeyId, PublicKey, adopt_keys, batch_keys};
pub use log_key::{Handover, LogKey, certified, handover_text, node_key_text, trusted_log_keys};
pub use lookup::{Lookup, look_up};
pub use manifest::{Asked, ManifestReport, ManifestSigner, Part, read_part, verify_manifest};
pub use metrics::Metrics;
pub use origin::{Origin, open_origin, open_origins};
pub use outbox::Outbox;
pub use query::{DISORDER, Page, Query, Span, query, query_in};
pub use range_check::{RangeReport, TimeRange, Witness};
pub use reader::{Opener, Stored, end_of_log, place_before, read_at, read_span};
pub use receipt::Receipt;
pub use recorder::{Options, Recorder};
pub use redaction::Redaction;
pub use refused::Refused;
pub use retention::{
    DATA_SUBJECT, RetentionClass, RetentionPolicy, RetentionRule, STANDARD, STANDARD_CLASS, period_in,
    subject_of,
};
pub use rows::Position;
pub use sealed_check::{SealedLog, SealedLogs};
pub use statement::Statement;
pub use tail::{Found, ReadFrom, Tail, find, tail, tail_where};
pub use tiles::write_tiles;
pub use verify::{Against, Broken, Report, Trust, verify, verify_with};
pub use view::{ERASED_AT, SEALED_BECAUSE};
pub use writers::Writers;
