//! Judges a column of identifiers as a whole: a number that is written in another way has the type of the others.

use std::ops::Range;

use aesp_scan::Hit;
use aesp_values::plausible;

use super::{Cell, Table};

const MIN_IDENTIFIERS: usize = 2;
/// As many as a local phone number has.
const MIN_DIGITS: usize = 7;

impl Table<'_> {
    /// Returns the other numbers of the columns of which half has one type. `identifiers` are in order.
    pub(super) fn odd_numbers<'d>(&self, identifiers: &[Hit<'d>]) -> Vec<Cell<'d>> {
        if self.rows.len() <= MIN_IDENTIFIERS {
            return Vec::new();
        }
        let type_of = |cell: &Range<usize>| {
            let hit = identifiers.get(identifiers.partition_point(|hit| hit.end <= cell.start))?;
            (hit.start < cell.end).then_some(hit.data_type.name.as_str())
        };
        let mut odd = Vec::new();
        for column in 0..self.width() {
            let cells = self.rows.iter().map(|row| &row.cells[column]).filter(|cell| !cell.is_empty());
            let Some(data_type) = cells.clone().find_map(type_of) else { continue };
            let typed = cells.clone().filter(|cell| type_of(cell) == Some(data_type)).count();
            if data_type == "EMAIL_ADDRESS" || typed < MIN_IDENTIFIERS || 2 * typed < cells.clone().count() {
                continue;
            }
            let others =
                cells.filter(|cell| type_of(cell).is_none() && is_number(&self.text[(*cell).clone()]));
            odd.extend(others.map(|span| Cell { span: span.clone(), data_type }));
        }
        odd
    }
}

fn is_number(value: &str) -> bool {
    let digits = value.bytes().filter(u8::is_ascii_digit).count();
    digits >= MIN_DIGITS && 2 * digits >= value.len() && !plausible::is_date(value)
}
