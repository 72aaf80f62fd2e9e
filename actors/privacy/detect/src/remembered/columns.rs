//! Remembers which columns were hidden in rows of a shape. The rest of their file then stays hidden without its header, as from `tail`.

use std::sync::Arc;

use aesp_records::RowShape;
use aesp_scan::Hit;
use aesp_values::{lists, masks::is_masked, plausible};
use ahash::AHashSet;

use super::{
    Remembered,
    cells::{BY_HEADING, cell_hit},
    lines,
};
use crate::{DataType, Detector, evidence::certainty::is_beside_other_half};

/// How many of a row's numbers are tried in another grouping.
const MAX_REGROUPED: usize = 8;

/// Returns the text by whose fingerprint a column is remembered. Stored fingerprints depend on it.
fn name_of(shape: &str, column: usize) -> String {
    format!("aespcolumn {shape} {column}")
}

/// Names the columns of a text's hits, which come in order.
#[derive(Default)]
pub(crate) struct Columns {
    row: Option<RowShape>,
    line_end: usize,
}

impl Columns {
    /// Returns the name of a hit's column or else, for a plain password, of its line, if the hit is a cell that its key gave away.
    pub(crate) fn name(&mut self, text: &str, hit: &Hit<'_>) -> Option<String> {
        if !BY_HEADING.contains(&hit.rule) {
            return None;
        }
        let is_plain_secret = hit.data_type.is_secret() && !hit.is_certain;
        self.column(text, hit).or_else(|| if is_plain_secret { lines::name(text, hit) } else { None })
    }

    fn column(&mut self, text: &str, hit: &Hit<'_>) -> Option<String> {
        if hit.start >= self.line_end {
            let start =
                text[self.line_end..hit.start].rfind('\n').map_or(self.line_end, |at| self.line_end + at + 1);
            self.line_end = text[hit.start..].find(['\r', '\n']).map_or(text.len(), |at| hit.start + at);
            self.row = RowShape::of(text, start..self.line_end).filter(|row| !row.has_only_words());
        }
        let row = self.row.as_ref()?;
        row.cells
            .iter()
            .position(|cell| *cell == (hit.start..hit.end))
            .map(|column| name_of(&row.letters, column))
    }
}

impl Remembered {
    /// Returns the cells of hidden columns in the tables that have no header, apart from a text's hits, which are in order.
    pub(crate) fn find_by_shape<'d>(
        &self,
        detector: &'d Detector,
        text: &str,
        hits: &[Hit<'d>],
    ) -> Vec<Hit<'d>> {
        let mut found = Vec::new();
        let mut table = Vec::<RowShape>::new();
        let mut start = 0;
        let mut above = "";
        for line in text.split_inclusive('\n').chain([""]) {
            let row = RowShape::of(text, start..start + line.trim_end_matches(['\r', '\n']).len());
            start += line.len();
            // A diff has a changed header below the old rows.
            let is_next_header =
                |row: &RowShape| !table.is_empty() && row.has_only_words() && is_header(detector, line, row);
            let row = row.filter(|row| !is_next_header(row));
            if table.first().is_some_and(|first| row.as_ref().is_none_or(|row| !row.fits(first))) {
                if !is_header(detector, above, &table[0]) {
                    self.add_cells(detector, text, &table, &mut found);
                }
                table.clear();
                above = "";
            }
            if row.is_none() {
                above = line;
            }
            table.extend(row);
        }
        found.into_iter().flat_map(|cell| uncovered(text, cell, hits)).collect()
    }

    fn add_cells<'d>(
        &self,
        detector: &'d Detector,
        text: &str,
        table: &[RowShape],
        found: &mut Vec<Hit<'d>>,
    ) {
        if table[0].has_only_words() {
            return;
        }
        let mut similar = table[0].when_filled();
        similar.extend(table[0].when_regrouped().take(MAX_REGROUPED));
        similar.extend(table[0].when_last_is_empty());
        let shapes: AHashSet<&String> = table.iter().map(|row| &row.letters).chain(&similar).collect();
        for column in 0..table[0].cells.len() {
            let types =
                shapes.iter().filter_map(|shape| self.type_of_value(detector, &name_of(shape, column)));
            let Some(data_type) = types.min_by_key(|data_type| &data_type.name) else { continue };
            for cell in table.iter().map(|row| &row.cells[column]) {
                if plausible::present(&text[cell.clone()]) && !is_masked(&text[cell.clone()]) {
                    found.push(cell_hit(cell.clone(), data_type));
                }
            }
        }
    }

    pub(crate) fn type_of_value<'d>(&self, detector: &'d Detector, name: &str) -> Option<&'d Arc<DataType>> {
        let hash = self.fingerprint(name)?.loose;
        let index = self.read();
        detector.data_type(&index.type_names[index.values.get(&hash)?.data_type])
    }
}

/// Returns whether a line has a row's headings. One of a narrow table has no shape.
fn is_header(detector: &Detector, line: &str, row: &RowShape) -> bool {
    let mut headings = line.trim_ascii().split([',', ';', '\t', '|']);
    let is_key =
        |heading: &str| !detector.rules.keys.read(heading.trim_matches('"').as_bytes()).rules.is_empty();
    headings.clone().count() == row.cells.len()
        && !line.contains('@')
        && !plausible::has_digit(line)
        && headings.any(is_key)
}

/// Returns the pieces of a cell that the hits, which are in order, leave in clear.
fn uncovered<'d>(text: &str, cell: Hit<'d>, hits: &[Hit<'_>]) -> Vec<Hit<'d>> {
    let later = &hits[hits.partition_point(|hit| hit.end <= cell.start)..];
    let inside = later.iter().take_while(|hit| hit.start < cell.end).map(|hit| hit.start..hit.end);
    let pieces = lists::without(text, cell.start..cell.end, inside);
    let hits = pieces.into_iter().map(|piece| cell_hit(piece, cell.data_type));
    // Later results may have such a name without its row.
    hits.map(|hit| Hit { is_certain: is_beside_other_half(&hit, text), ..hit }).collect()
}
