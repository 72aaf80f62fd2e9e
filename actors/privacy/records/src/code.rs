//! Source code, and the literals of programming languages amid other text.

mod bytes;
mod literal;
mod nesting;

pub(crate) use literal::{literal, literals};
