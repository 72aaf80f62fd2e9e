//! The built-in types of sensitive data, and the keys that name them. `aesp_detect` applies both to documents.
//!
//! Each way to find a type is a [`rule::Row`] in [`tables`]. [`keys`] reads a member's name or a column's heading by the words of those rows,
//! and [`member_names`] by what formats call their own structures. [`forms`] checks a whole value against a row, and
//! [`literals`] finds the rows' prefixes and context words in a text.

mod data_type;
pub mod forms;
pub mod keys;
pub mod literals;
pub mod member_names;
pub mod rule;
pub mod tables;

pub use data_type::{BINARY, Classification, DataType, TOKEN};
