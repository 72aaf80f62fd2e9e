//! Decodes a document's characters, and maps offsets in the decoded text back to the input. No I/O and no clock.
//!
//! [`json`] shows a visitor each string, number and name of a document, and [`replay`] does the same for the records that `aesp_records` reads
//! from a text, whose values [`escapes`] decodes. [`folding`] gives any text its plain spelling, and [`line_folds`] finds the breaks in long
//! values. [`classes`] and [`words`] say what kinds of bytes a text has, and where its words end, and [`prefilter`] rules out
//! texts that no pattern can match. [`shell`] splits a command into words.
//! [`decorations`] finds a value amid its markup, [`expressions`] the columns in a heading of SQL, and [`aliases`] those that a query
//! renames. [`base64`] and [`charset`] read the text in a blob, and [`mime`] finds the blobs in a mail's source.

pub mod aliases;
pub mod base64;
pub mod charset;
pub mod classes;
pub mod decorations;
pub mod escapes;
pub mod expressions;
pub mod folding;
pub mod json;
pub mod line_folds;
pub mod mime;
pub mod prefilter;
pub mod replay;
pub mod shell;
mod sql_tokens;
pub mod words;
