//! Walks JSON text, and JSON inside its strings, keeping the way back from decoded text to the bytes of the input.
//!
//! Source: RFC 8259, and RFC 6901 for pointers.

mod error;
mod leaf;
mod plain_member;
mod reader;
mod scalars;
mod visitor;

pub(crate) use self::scalars::escape;
pub use self::{
    error::{Error, MAX_DEPTH, MAX_NESTING},
    leaf::{Decoded, Leaf, Path, Place, Shift, Written, shifted},
    reader::walk,
    visitor::{Extent, Member, Scalar, Shape, Step, Visitor},
};
