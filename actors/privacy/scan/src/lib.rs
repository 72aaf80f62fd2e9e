//! Finds personal data and credentials in one text: by their form, by the words around them, and by the key that the caller gives.
//! No I/O and no clock; time is linear in the input.
//!
//! A [`Scan`] applies [`Rules`] and leaves [`Hit`]s. It knows nothing of documents and records; `aesp_detect` judges those.

mod addresses;
mod card_details;
mod credentials;
mod error;
mod hit;
mod lexicon;
mod logins;
mod lookalikes;
mod messages;
mod references;
mod rejected_inputs;
pub mod rule_names;
mod rules;
mod spellings;
pub mod tenant;
mod text;

pub use addresses::{is_local_part, linked_address};
pub use error::{Budget, Error, MAX_FINDINGS, MAX_HELD_BYTES};
pub use hit::{BY_KEY, Basis, Hit, resolve};
pub use lexicon::Lexicon;
pub use rules::{Builtin, Rules};
pub use spellings::{folded_value, unfold};
pub use text::Scan;
