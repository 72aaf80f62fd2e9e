//! Decides whether the rows that a cell spans are one person's. Her address joins them, and a department or a shared phone doesn't.

use std::borrow::Cow;

use aesp_record_model::titles::has_identifier;

use super::{Cell, Row, Table};

/// What a cell says about whose row it is, from the weakest sign to the strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Sign {
    Number,
    Name,
    Mail,
}

pub(super) struct Spans<'a, 't, 'r> {
    pub(super) table: &'a Table<'a, 't, 'r>,
    pub(super) headings: &'a [Option<Cow<'t, str>>],
}

impl Spans<'_, '_, '_> {
    /// Returns how many of the rows below a row continue its record: a cell of it spans them, and they have no sign as strong.
    pub(super) fn count_continuing(&self, row: &Row, below: &[Row]) -> usize {
        let tall = row.cells.iter().filter(|cell| cell.rows > 1);
        let spanning: Vec<_> = tall.filter_map(|cell| Some((cell, self.sign(cell)?))).collect();
        let mut count = 0;
        for next in below {
            // A row of another group has its own cell in that column.
            let reaches =
                |cell: &Cell| cell.rows > count + 1 && next.cells.iter().all(|own| own.column != cell.column);
            let reaching = spanning.iter().filter(|(cell, _)| reaches(cell));
            let Some(strongest) = reaching.map(|(_, sign)| *sign).max() else { break };
            let own: Vec<_> = next.cells.iter().filter_map(|cell| self.sign(cell)).collect();
            let is_person = own.contains(&Sign::Name) && own.contains(&Sign::Number);
            if is_person || own.iter().any(|sign| *sign >= strongest) {
                break;
            }
            count += 1;
        }
        count
    }

    fn sign(&self, cell: &Cell) -> Option<Sign> {
        let text = self.table.tree.text;
        let pieces = || cell.pieces.iter().map(|piece| text[piece.span.clone()].trim());
        if pieces().any(|piece| piece.contains('@') && has_identifier(piece)) {
            return Some(Sign::Mail);
        }
        let heading = self.headings.get(cell.column)?.as_ref()?;
        if pieces().all(str::is_empty) || !self.table.writer.knows(heading) {
            return None;
        }
        let digits: usize = pieces().map(|piece| piece.bytes().filter(u8::is_ascii_digit).count()).sum();
        match digits {
            0 if heading.to_ascii_lowercase().ends_with("name") => Some(Sign::Name),
            9.. => Some(Sign::Number),
            _ => None,
        }
    }
}
