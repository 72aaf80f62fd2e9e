//! The built-in types of sensitive data, and the keys that name them. `aesp_detect` applies both to documents.
//!
//! Each way to find a type is a [`rule::Row`] in [`tables`]. [`keys`] reads a member's name or a column's heading by the words of those rows,
//! and [`member_names`], [`locales`] and [`name_forms`] by what formats call their own structures. [`forms`] and [`unusual`] check a whole
//! value against a row, [`prose`] finds where one ends, and [`literals`] finds the rows' prefixes and context words in a text.
//! [`unlisted`] judges names under the keys that no row has, and [`attributes`] knows the members that show a record to be a person's or a thing's.

pub mod attributes;
mod data_type;
pub mod forms;
pub mod keys;
pub mod literals;
pub mod locales;
pub mod member_names;
pub mod name_forms;
pub mod operators;
pub mod prose;
pub mod rule;
pub mod tables;
pub mod unlisted;
pub mod unusual;

pub use data_type::{BINARY, Classification, DataType, TOKEN};
