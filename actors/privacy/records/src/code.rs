//! Source code, and the literals of programming languages amid other text.

mod aliases;
mod language;
mod lines;
mod literal;
mod nesting;
mod source;
mod tokens;
mod unpacking;

pub(crate) use language::{Language, Syntax, ends_in_string};
pub(crate) use literal::{literal, literals, printed_end};
pub(crate) use source::{Passage, Role, password_position, source};
