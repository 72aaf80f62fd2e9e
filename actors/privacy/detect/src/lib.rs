//! Finds personal data and credentials in JSON and text. No I/O and no clock; time is linear in the input.
//!
//! A [`Detector`] reads a document twice. The first pass (`evidence`) scans each string, number and name with what its key, its record, its
//! column and the schema say. It judges the records of a text, which `aesp_records` reads, in the same way. If values turn out to be keys
//! (`aesp_labels`), that pass is repeated with them. The second (`locate`) adds other occurrences of the certain values, and maps each to bytes of
//! the input; `parts` then says whose record it lies in. A [`StreamScanner`] does the same for chunks whose text runs on. The types are rows
//! in `aesp_data_types`; `docs/reference/data-types.md` has the rules. A document with text in base64 is read with that text decoded (`blobs`).
//!
//! With a tenant's types the first pass also runs without them, so that they only add findings. Of findings that overlap, one holds the
//! others (`covered`). `aesp_decode` walks the JSON and decodes escapes, `aesp_scan` scans each text, and `aesp_values` checks single values.

mod addressed;
mod allow;
mod blobs;
mod cell_borders;
mod covered;
mod detector;
mod evidence;
mod finding;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod hunks;
mod identifiers;
mod impersonal;
mod key_position;
mod layout;
mod lead;
mod locate;
mod margins;
mod one_person;
mod one_record;
mod parts;
mod qualifier;
mod remembered;
mod schema;
mod second_parties;
mod slots;
mod splice;
mod staff;
mod stream;
#[cfg(test)]
#[path = "../tests/unit/mod.rs"]
mod tests;
mod texts;
mod units;
mod value_spelling;

pub use aesp_data_types::{BINARY, Classification, DataType, TOKEN};
pub use aesp_decode::{
    folding::decode_references,
    json::{MAX_DEPTH, MAX_NESTING, Place},
};
pub use aesp_fingerprint::Fingerprint;
pub use aesp_records::{Outer, Slot};
pub use aesp_scan::{
    Error, MAX_FINDINGS, MAX_HELD_BYTES,
    rule_names::{CONTEXT, KEY, REMEMBERED, REPEATED},
};
pub use aesp_values::phones;
pub use allow::{AllowList, Allowance};
pub use blobs::{Opened, as_scanned, escaped, with_blobs_decoded};
pub use covered::{flattened, with_covered};
pub use detector::Detector;
pub use finding::{Finding, Hints, SharedRecord};
pub use one_record::{calendar_entries, is_one_record};
pub use qualifier::Qualifier;
pub use remembered::Remembered;
pub use slots::{Slots, names_third_party};
pub use splice::splice;
pub use staff::names_people;
pub use stream::{Scanned, StreamScanner};
pub use texts::texts;
pub use value_spelling::{exact_value, is_spelling, plain_spelling};
