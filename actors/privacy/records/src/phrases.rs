//! Splits the lines of a printed page at their wide gaps.

use std::ops::Range;

use aesp_record_model::bytes::{line_end, window};

/// No page is wider.
pub(crate) const MAX_LINE_BYTES: usize = 400;
/// By how many columns the lines of a block may be ragged, as those from a proportional font are.
const MAX_OFFSET: usize = 2;

/// Words with single spaces between them.
pub(crate) struct Phrase {
    pub(crate) span: Range<usize>,
    /// How many characters stand before it.
    pub(crate) column: usize,
}

impl Phrase {
    pub(crate) fn is_near(&self, column: usize) -> bool {
        self.column.abs_diff(column) <= MAX_OFFSET
    }
}

/// Returns the phrases of a line.
pub(crate) fn split(text: &str, line: Range<usize>) -> Vec<Phrase> {
    let mut phrases = Vec::new();
    let mut start = line.start;
    let mut column = 0;
    for part in text[line].split("  ") {
        let words = part.trim_ascii();
        if !words.is_empty() {
            let indent = part.len() - part.trim_ascii_start().len();
            phrases
                .push(Phrase { span: start + indent..start + indent + words.len(), column: column + indent });
        }
        start += part.len() + 2;
        column += part.chars().count() + 2;
    }
    phrases
}

/// Returns the lines after the one that ends at an offset, up to one that is wider than a page.
pub(crate) fn lines_below(text: &str, mut end: usize) -> impl Iterator<Item = Range<usize>> {
    std::iter::from_fn(move || {
        let start = end + 1;
        if start >= text.len() {
            return None;
        }
        end = line_end(window(text.as_bytes(), start, MAX_LINE_BYTES + 1), start);
        (end - start <= MAX_LINE_BYTES).then_some(start..end)
    })
    .fuse()
}
