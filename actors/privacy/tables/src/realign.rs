//! Mends the rows that a bar in a cell has made too long, where no spacing shows which bar that is.
//!
//! An intact row serves as the model. Where several readings fit it, the outermost are all kept: a cell too many is masked rather than one
//! too few.

use aesp_record_model::Vocabulary;

use super::{
    slice::Slice,
    sort::Sort,
    table::{Cell, Row, Table},
};

/// Each column of a damaged row is tried, so wider tables stay as they are.
const MAX_COLUMNS: usize = 64;

/// Replaces each row that has too many cells by its best readings. `text` is the whole text.
pub(super) fn realign<'t>(table: &mut Table<'t>, text: &'t str, vocabulary: &dyn Vocabulary) {
    let width = table.width();
    if width > MAX_COLUMNS || table.rows.iter().all(|row| row.cells.len() <= width) {
        return;
    }
    let known = table.known_columns(vocabulary);
    if !known.contains(&true) {
        return;
    }
    let intact = table.rows.iter().filter(|row| row.cells.len() == width);
    let sorts = match intact.max_by_key(|row| row.filled().count()) {
        Some(row) => row.texts().map(Sort::of).collect(),
        None => vec![Sort::Empty; width],
    };
    let model = Model { text, known, sorts };
    for row in std::mem::take(&mut table.rows) {
        if row.cells.len() > width {
            table.rows.extend(model.readings(row));
        } else {
            table.rows.push(row);
        }
    }
}

struct Model<'t> {
    text: &'t str,
    /// By column.
    known: Vec<bool>,
    sorts: Vec<Sort>,
}

impl<'t> Model<'t> {
    fn readings(&self, row: Row<'t>) -> Vec<Row<'t>> {
        let mut joined: Vec<_> =
            (0..self.known.len()).filter_map(|column| self.joined(&row, column)).collect();
        let Some(least) = joined.iter().map(|reading| self.misfits(reading)).min() else { return vec![row] };
        let as_written = self.misfits(&row);
        if as_written < least {
            return vec![row];
        }
        joined.retain(|reading| self.misfits(reading) == least);
        if joined.len() > 2 {
            joined.drain(1..joined.len() - 1);
        }
        if as_written == least {
            joined.push(row);
        }
        joined
    }

    /// Returns the row with its excess cells in one column, if that can hold bars: free text, or a password without spaces.
    fn joined(&self, row: &Row<'t>, column: usize) -> Option<Row<'t>> {
        let last = column + row.cells.len() - self.known.len();
        let content = Slice::new(self.text, row.cells[column].content.start..row.cells[last].content.end());
        let can_hold_bars = match self.sorts[column] {
            Sort::Number | Sort::Address => false,
            _ if !self.known[column] => true,
            Sort::Words => false,
            Sort::Mixed | Sort::Empty => !content.text.contains(' '),
        };
        if !can_hold_bars {
            return None;
        }
        let cells = [&row.cells[..column], &[Cell::plain(content)], &row.cells[last + 1..]].concat();
        Some(Row { span: row.span.clone(), cells })
    }

    /// Returns how many cells are of another sort than their columns. Free text may be of any.
    fn misfits(&self, row: &Row<'_>) -> usize {
        let differs = |column: &usize| {
            let expected = self.sorts[*column];
            let sort = Sort::of(row.cells[*column].text());
            let is_free_text = !self.known[*column] && matches!(expected, Sort::Words | Sort::Mixed);
            !is_free_text && sort != expected && sort != Sort::Empty && expected != Sort::Empty
        };
        (0..self.sorts.len()).filter(differs).count()
    }
}
