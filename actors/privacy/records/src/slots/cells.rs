//! Finds the values that stand in cells of CSV and its relatives, with or without a header.

use std::ops::Range;

use aesp_record_model::{Escapes, Vocabulary};
use aesp_tables::{CellPlace, cell_places};

use super::{Gaps, Slot};

pub(super) fn assign(text: &str, vocabulary: &dyn Vocabulary, gaps: &mut Gaps) {
    for cell in cell_places(text, vocabulary, |line| gaps.has_unknown(line)) {
        gaps.assign(cell.content.clone(), |span| Some(slot(&cell, &span)));
    }
}

fn slot(cell: &CellPlace, span: &Range<usize>) -> Slot {
    match cell.escapes {
        Escapes::Doubled(quote) => Slot::QuotedCell(char::from(quote)),
        Escapes::Backslash => Slot::DoubleQuoted,
        _ if cell.may_be_quoted && *span == cell.content => Slot::Cell(cell.delimiter),
        _ => Slot::InCell(cell.delimiter),
    }
}
