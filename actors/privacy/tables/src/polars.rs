//! The boxes of Polars, which wraps headings and cells amid their words.

use std::borrow::Cow;

use super::{
    lines::Lines,
    shape,
    slice::Slice,
    table::{Row, Table},
};

const MAX_HEADER_LINES: usize = 8;
/// What stands between a column's heading and its type.
const DASHES: &str = "---";

/// Takes the lines down to the header's rule, if it has one, and joins the pieces of each heading.
pub(super) fn read_header_lines<'t>(
    table: &mut Table<'t>,
    lines: &mut Lines<'t>,
    split: impl Fn(Slice<'t>) -> Row<'t>,
) {
    let Some(count) = lines.clone().take(MAX_HEADER_LINES).position(|line| line.text.contains('╞')) else {
        return;
    };
    let mut is_whole = vec![false; table.width()];
    for row in lines.take(count).map(split) {
        for ((key, is_whole), piece) in table.keys.iter_mut().zip(&mut is_whole).zip(row.texts()) {
            *is_whole |= piece == DASHES;
            if !*is_whole && key.len() + piece.len() < shape::MAX_HEADING_BYTES {
                *key = Cow::Owned(format!("{key}{piece}"));
            }
        }
    }
}

/// Returns whether a line continues the row above it. An empty cell that Polars prints is `null`.
pub(super) fn is_further_line(line: &Row<'_>, text: &str) -> bool {
    line.first().is_empty() && text[line.span.clone()].contains('┆')
}
