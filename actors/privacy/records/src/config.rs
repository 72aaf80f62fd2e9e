//! Configuration files, and labelled values in logs and prose.
//!
//! One tolerant reader takes every format that has a key on each line, because fragments of them can't be told apart. Another takes the
//! pairs within a line.

mod blocks;
mod commands;
mod entries;
mod expressions;
mod file;
mod heads;
mod inline;
mod lines;
mod markup;
mod quotes;
mod scalars;
mod sentences;
mod signs;
#[cfg(test)]
mod tests;

use std::ops::Range;

use crate::{Records, model::Input};

/// Adds the records that it finds. Returns the ranges that it has read, in order.
pub(crate) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) -> Vec<Range<usize>> {
    if !signs::has_known_key(input) {
        return Vec::new();
    }
    let unread = file::read(input, records);
    inline::read(input, unread, records);
    let whole = input.start..input.text.len();
    vec![whole]
}

/// Adds a record for the pairs of each line, as for the inside of a comment, a string or a cell.
pub(crate) fn pairs<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    if signs::has_known_key(input) {
        inline::read(input, lines::Lines::new(input).map(|line| line.start..line.end), records);
    }
}
