//! The catalogue of tool contracts: the Host's own definitions of tools' inputs, outputs and effects. Contracts are content-addressed and
//! activated by administrators. Imports create only drafts. A Runtime never supplies a schema.

mod adm;
mod changes;
mod compatibility;
mod compiled;
mod contract;
mod difference;
mod document;
mod draft;
mod error;
mod exposure;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod hints;
mod import;
mod imported;
mod inherit;
mod listing;
mod mcp;
mod pages;
mod read;
mod reimport;
mod rows;
mod schema;
mod similar_keys;
mod snapshot;
mod traits;
mod transition;
mod upgrade;
mod uris;
mod violation;
mod visible;

#[cfg(test)]
mod openapi_tests;
#[cfg(test)]
mod store_tests;
#[cfg(test)]
mod tests;

pub use adm::import_adm;
pub use aesp_policy::{CedarType, Visible};
pub use changes::{
    Activation, activate, create_draft, create_proposed, deprecate, introduce, note_import, replace_draft,
    retire, retire_due, retire_of_server,
};
pub use compiled::{Compiled, Compiler, MAX_ARGUMENTS_BYTES, MAX_RESULT_BYTES};
pub use contract::{Classification, Contract, Digest, Effects, RECORD_TAG, Risk, WITHHOLD_TAG};
pub use difference::difference;
pub use document::{has_wide_number, parse as parse_document};
pub use error::{Error, Violation};
pub use exposure::Exposure;
pub use hints::hints;
pub use import::Import;
pub use imported::{Imported, Role, ServerKey};
pub use listing::{Cursor, Filter, Listings, MAX_PAGE_BYTES, ServerVersion};
pub use mcp::{import_mcp, import_mcp_with};
pub use read::{activation_bytes, get_contract, has_name, highest_draft};
pub use reimport::import_draft;
pub use rows::{Deprecation, Origin, Retirement, Status, StoredContract};
pub use snapshot::{Rewind, Snapshot, Update};
pub use traits::{Asking, Kind, Traits};
pub use transition::Transition;
pub use upgrade::{Histories, Plan, Proposal, ServerList, Stage, Step, Target, Unoffered};
pub use uris::has_uri;
pub use visible::{Declared, default_visible};
