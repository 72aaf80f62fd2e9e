//! Reads the text that tools return as records with keys, whatever its format. No I/O; time is linear in the input.
//!
//! [`read`] gives each format's reader the text. A reader adds [`Event`]s in the shape of JSON: records, lists and values. A value is a range
//! of the text, so that it can be masked in place. Readers never fail: damaged or truncated input gives the records that can be read.
//!
//! [`slots()`] goes the other way: it says how a value has to be written at a place of a text.

mod angle_brackets;
mod bound_arguments;
mod code;
mod config;
mod dashes;
mod database_logs;
mod escaped_json;
mod forms;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod headed;
mod leaders;
mod margin;
mod named_parameters;
mod named_rows;
mod phrases;
mod printed_strings;
mod read;
mod redis;
mod side_by_side;
mod slots;
mod sql_cases;
mod stack_traces;
mod statement_logs;

pub use aesp_documents::keys_of_card_property;
pub use aesp_record_model::notices::is_notice;
pub use aesp_record_model::{
    Container, Encoding, Escapes, Event, Form, Key, MAX_NESTING, QUOTE_REFERENCES, Records, SqlNotation,
    Value, Vocabulary,
    headings::{SQL_TYPES, is_cast},
    is_generated,
    log_words::is_log_word,
    shell_apostrophe,
    titles::has_identifier,
    words::{begins_with, is_among, is_amount, is_particle, is_particle_in_name, raised_suffix},
};
pub use aesp_tables::{HeadlessTable, RowShape, table_around};
pub use angle_brackets::in_angle_brackets;
pub use config::{option_key, password_option};
pub use margin::without_margin;
pub use read::{is_plain_line, is_program, read};
pub use slots::{Expansion, Outer, Slot, expansions, slots};
