//! Tables that people align with runs of tabs. A cell belongs to the heading above it, however many tabs lead there.

use crate::table::{Cell, Row, Table};

/// The usual distances between tab stops.
const WIDTHS: [usize; 2] = [8, 4];
/// Nobody aligns more columns by hand.
const MAX_COLUMNS: usize = 64;

/// Moves the cells of each row whose values all begin below headings.
pub(super) fn align(table: &mut Table<'_>) {
    let header = &table.header;
    if header.cells.len() > MAX_COLUMNS {
        return;
    }
    let from_first_heading = header.texts().skip_while(|text| text.is_empty());
    let has_run = from_first_heading.skip_while(|text| !text.is_empty()).any(|text| !text.is_empty());
    let layouts = WIDTHS.map(|width| (width, Vec::from_iter(stops(header, width))));
    for row in table.rows.iter_mut().filter(|row| has_run || row.cells.len() > header.cells.len()) {
        let cells = layouts.iter().find_map(|(width, headings)| aligned(row, header, headings, *width));
        if let Some(cells) = cells {
            row.cells = cells;
        }
    }
}

/// Returns the tab stop at which each cell begins.
fn stops(row: &Row<'_>, width: usize) -> impl Iterator<Item = usize> {
    let mut next = 0;
    row.texts().map(move |text| {
        let stop = next;
        next += text.chars().count() / width + 1;
        stop
    })
}

fn aligned<'t>(row: &Row<'t>, header: &Row<'t>, headings: &[usize], width: usize) -> Option<Vec<Cell<'t>>> {
    let mut cells = Vec::new();
    for (cell, stop) in row.cells.iter().zip(stops(row, width)).filter(|(cell, _)| !cell.text().is_empty()) {
        let column = headings.binary_search(&stop).ok().filter(|at| !header.cells[*at].text().is_empty())?;
        cells.resize(column, Cell::plain(cell.content.take(0)));
        cells.push(*cell);
    }
    (!cells.is_empty()).then_some(cells)
}
