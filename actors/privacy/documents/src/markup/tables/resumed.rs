//! A table that goes on in another: after a page break, or below headings that stay in place while the rows scroll.

use std::borrow::Cow;

use aesp_record_model::words::has_digit;

use super::{Row, Table};
use crate::markup::tree::Tree;

/// How much markup stands between the two at most.
const MAX_GAP_BYTES: usize = 1_024;

/// The last table with headings.
pub(super) struct Earlier<'t> {
    headings: Vec<Option<Cow<'t, str>>>,
    /// For each cell of its last row, whether that has a digit; nothing if it has no row.
    digits: Option<Vec<bool>>,
    end: usize,
}

impl<'t> Earlier<'t> {
    pub(super) fn new(tree: &Tree<'_>, headings: Vec<Option<Cow<'t, str>>>, last: &Row) -> Self {
        let digits = (!last.is_header()).then(|| digits(tree, last));
        Self { headings, digits, end: tree.nodes[last.index].span.end }
    }
}

fn digits(tree: &Tree<'_>, row: &Row) -> Vec<bool> {
    row.cells
        .iter()
        .map(|cell| cell.pieces.iter().any(|piece| has_digit(&tree.text[piece.span.clone()])))
        .collect()
}

impl<'t> Table<'_, 't, '_> {
    /// Returns the headings of the table before, if a top row has none and is like that one's last.
    pub(super) fn resumed_headings(&self, top: &Row) -> Option<Vec<Option<Cow<'t, str>>>> {
        let earlier = self.earlier.as_ref()?;
        let gap = self.tree.nodes[top.index].span.start.checked_sub(earlier.end)?;
        let own = digits(self.tree, top);
        // Words alone may be other headings.
        let is_alike = earlier.digits.as_ref().is_none_or(|last| *last == own && own.contains(&true));
        let is_label =
            |at: usize| !own[at] && (self.is_known(&top.cells[at]) || self.ends_with_colon(&top.cells[at]));
        let has_labels = top.cells.iter().any(|cell| cell.is_header) || (0..own.len()).any(is_label);
        let goes_on = gap <= MAX_GAP_BYTES && own.len() == earlier.headings.len() && is_alike && !has_labels;
        goes_on.then(|| earlier.headings.clone())
    }
}
