//! Source code, and the literals of programming languages amid other text.

use std::ops::Range;

use crate::{Records, model::Input};

/// Adds the records that it finds. Returns the ranges that it has read, in order.
pub(crate) fn read<'t>(_input: Input<'t, '_>, _records: &mut Records<'t>) -> Vec<Range<usize>> {
    Vec::new()
}
