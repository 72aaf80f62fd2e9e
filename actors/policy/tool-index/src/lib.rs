//! A node's search indexes of its tenants' tools. `aesp-tool-search` ranks; this crate decides what is in an index, and when.
//!
//! An index has reviewed text only: the contracts in service, and the names and descriptions that toolsets give them. It is built at a
//! tenant's first search, and dropped after a day without one. A later search first applies what has changed since, so a call never pays for
//! the index, and a search never sees an older catalogue than its view. Nothing is stored.
//!
//! With [`Embeddings`], a job embeds the new texts in batches, and a search embeds its query. After a failure, searches rank by words alone
//! and don't ask the endpoint, until the job's probe succeeds. So do a tenant's searches beyond its limit on queries.
//!
//! Nothing here decides permissions. [`Matches`] are in order of relevance, and the caller asks the authoriser as it reads them.

mod embeddings;
mod entries;
mod matches;
mod metrics;
mod query_limit;
mod state;
mod tool_index;
mod upkeep;

pub use aesp_tool_search::Hit;
pub use embeddings::{Embeddings, Model};
pub use entries::{Key, Wording};
pub use matches::{Matches, Viewer};
pub use metrics::Metrics;
pub use state::Source;
pub use tool_index::{MAX_QUERY_BYTES, ToolIndex};
