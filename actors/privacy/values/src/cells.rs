//! Tells the value in a cell from what stands around it.

use std::ops::Range;

use aesp_decode::words::without_zero_fraction;

use crate::plausible;

/// Returns a cell without what programs add to a number: a spreadsheet's mark for text, or the `.0` of a float.
pub fn bare_number(text: &str, cell: &Range<usize>) -> Range<usize> {
    let value = &text[cell.clone()];
    let unmarked = value.strip_prefix('\'').filter(|rest| plausible::is_digits(rest)).unwrap_or(value);
    let start = cell.end - unmarked.len();
    start..start + without_zero_fraction(unmarked).len()
}

/// Returns whether a text is all that stands between two cells of a row.
pub fn is_cell_border(gap: &str) -> bool {
    let delimiter = gap.trim_matches([' ', '"', '\'']);
    gap != ", " && [",", ";", "\t", "|", "│", "</td><td>"].contains(&delimiter)
}
