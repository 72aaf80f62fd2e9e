//! Configuration files, and labelled values in logs and prose.
//!
//! One tolerant reader takes every format that has a key on each line, because fragments of them can't be told apart. Another takes the
//! pairs within a line.

mod blocks;
mod boundaries;
mod bracketed;
mod changes;
mod commands;
mod entries;
mod expressions;
mod file;
mod heads;
mod house_numbers;
mod inline;
mod lines;
mod markup;
mod quotes;
mod scalars;
mod sentences;
mod signs;
mod tags;
#[cfg(test)]
#[path = "../tests/unit/config.rs"]
mod tests;

use std::ops::Range;

pub(crate) use self::changes::new_values;
pub use self::commands::{option_key, password_option};
pub(crate) use self::file::is_block_indicator;
pub(crate) use self::signs::has_known_key;
use aesp_record_model::{Input, Records};

/// Adds the records that it finds. `literals` are the ranges, in order, whose pairs are already read.
pub(crate) fn read<'t>(input: Input<'t, '_>, literals: &[Range<usize>], records: &mut Records<'t>) {
    if has_known_key(input) {
        let unread = file::read(input, literals, records);
        inline::read(input, unread.into_iter().flat_map(|line| around(line, literals)), records);
    }
}

/// Returns the parts of a line that lie outside the literals. Read as a line's pairs, the records of one would run together.
fn around(line: Range<usize>, literals: &[Range<usize>]) -> Vec<Range<usize>> {
    let first = literals.partition_point(|literal| literal.end <= line.start);
    let mut parts = Vec::new();
    let mut start = line.start;
    for literal in literals[first..].iter().take_while(|literal| literal.start < line.end) {
        parts.push(start..literal.start);
        start = literal.end;
    }
    parts.push(start..line.end);
    parts.retain(|part| !part.is_empty());
    parts
}

/// Adds a record for the pairs of each line, as for the inside of a comment, a string or a cell.
pub(crate) fn pairs<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    if has_known_key(input) {
        inline::read(input, lines::Lines::new(input).map(|line| line.start..line.end), records);
    }
}
