//! What a scan takes and returns.

use std::{ops::Range, sync::Arc};

use aesp_decode::json::Place;

use crate::{DataType, Opened, Qualifier};

/// A sensitive value and where it is.
#[derive(Clone, Debug)]
pub struct Finding {
    /// What the value is.
    pub data_type: Arc<DataType>,
    /// The value, decoded through all levels of escapes; whole also where a stream cut it; empty for [`BINARY`](crate::BINARY).
    pub value: String,
    /// Bytes of the input [`as_scanned`](crate::as_scanned). Replacing them by printable ASCII without quote or backslash (by `0` for
    /// [`Place::Number`]) leaves valid JSON at every level.
    pub span: Range<usize>,
    /// How many JSON strings enclose it: 0 for a number of the document or plain text, 1 for an ordinary string.
    pub depth: u8,
    /// What it is part of.
    pub place: Place,
    /// The JSON pointer in the outermost document: of the enclosing string for JSON inside one, of the member for a name.
    pub pointer: String,
    /// The first code point in the decoded string, name or number at `pointer`.
    pub start: usize,
    /// The code point after the last.
    pub end: usize,
    /// From 0 to 1. It ranks the evidence, and is not a measured probability.
    pub confidence: f32,
    /// Whether the value leaves so little doubt that it is sought elsewhere, also without its key.
    pub is_certain: bool,
    /// The rule that made it, as `docs/reference/data-types.md` lists them.
    pub rule: &'static str,
    /// Equal for the findings of one person's record, with its nested lists and records.
    pub record: u32,
    /// The record's bytes, counted as `span` is; empty in a stream's running text, and in a table that is written by columns
    /// or has a row for each id and field.
    pub record_span: Range<usize>,
    /// The record around its own, if the value may be that person's: her card in her order for somebody else.
    pub outer_record: Option<u32>,
    /// The record around its own, if its person is one of that record's few parties.
    pub shared_record: Option<SharedRecord>,
    /// Whether its key says that it belongs to somebody else whom the record names, as `manager_email` does.
    pub is_third_party: bool,
    /// Whether its record has one value of each type, each in a field of its own, and no sign of a second person.
    pub is_of_one_person: bool,
    /// Whether its key says that it is a surname.
    pub is_surname: bool,
    /// Whether its key says that it is a further e-mail address of the same person, as `recovery_email` does.
    pub is_further_address: bool,
    /// What its key says about which of the record's people it belongs to.
    pub qualifier: Qualifier,
    /// In a session, the name of its column in delimited text, for [`Remembered`](crate::Remembered).
    pub column: Option<String>,
    /// The input with its text blobs decoded, if it has any. All findings of one input share it.
    pub opened: Option<Arc<Opened>>,
    /// The findings of other types that lie in it, in order and without overlaps. They must be masked where this one isn't.
    pub covered: Vec<Self>,
}

/// A record that has the records of a few people under a key each, as an order has its buyer's and its seller's.
#[derive(Clone, Debug)]
pub struct SharedRecord {
    /// The [`Finding::record`] of its other values.
    pub record: u32,
    /// Its bytes.
    pub span: Range<usize>,
}

/// What the caller knows about the input.
#[derive(Clone, Copy, Default)]
pub struct Hints<'a> {
    /// The document's JSON Schema, whose annotations are evidence.
    pub schema: Option<&'a serde_json::Value>,
    /// Values that are findings wherever they occur at word boundaries.
    pub known: &'a [(Arc<DataType>, String)],
}
