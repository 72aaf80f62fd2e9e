//! The empty columns that people leave before a form in a sheet.

use aesp_record_model::Vocabulary;

use super::{
    shape,
    table::{Row, Table},
    transposed::Transposed,
};

/// Returns how many of the first columns have neither a heading nor a value, if two more follow.
pub(super) fn width(header: &Row<'_>, rows: &[Row<'_>]) -> usize {
    let is_empty = |column: usize| {
        let has_none = |row: &Row<'_>| row.cells.get(column).is_none_or(|cell| shape::is_null(cell.text()));
        shape::is_unnamed(header.cells[column].text()) && rows.iter().all(has_none)
    };
    (0..header.cells.len().saturating_sub(2)).take_while(|column| is_empty(*column)).count()
}

/// Returns a table without its first, empty columns, if its keys then are in the first column.
pub(super) fn form_beside<'t>(table: &Table<'t>, vocabulary: &dyn Vocabulary) -> Option<Table<'t>> {
    let margin = width(&table.header, &table.rows);
    if margin == 0 {
        return None;
    }
    let rest = |row: &Row<'t>| Row {
        span: row.span.clone(),
        cells: row.cells.iter().skip(margin).copied().collect(),
    };
    let mut form = Table::new(rest(&table.header));
    form.rows = table.rows.iter().map(rest).collect();
    form.is_drawn = table.is_drawn;
    Transposed::of(&form, vocabulary).is_some().then_some(form)
}
