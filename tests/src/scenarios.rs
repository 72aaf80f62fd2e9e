//! Replays ordinary and hijacked agent sessions through a node's MCP endpoint, to measure hijack detection.
//!
//! `actors/threat/scenarios/README.md` describes the sessions.

mod corpus;
mod mock;
mod replay;

pub use corpus::{Corpus, Scenario};
pub use replay::{Replay, Revision};
