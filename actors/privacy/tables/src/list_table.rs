//! reStructuredText's list tables, in which `* -` begins a row and `-` a further cell.

use super::{
    Candidate,
    table::{Cell, Row, Table},
};

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    if !candidate.line.text.trim_ascii_start().starts_with(".. list-table::") {
        return None;
    }
    let mut rows = Vec::<Row<'t>>::new();
    for line in candidate.rest.clone() {
        let content = line.trim();
        if !content.text.is_empty()
            && (!line.text.starts_with([' ', '\t']) || content.text.starts_with(".. "))
        {
            break;
        }
        if let Some(first) = content.between("* -", "") {
            rows.push(Row { span: line.span(), cells: vec![Cell::plain(first)] });
        } else if let Some(cell) = content.between("-", "")
            && let Some(row) = rows.last_mut()
        {
            row.cells.push(Cell::plain(cell));
            row.span.end = line.end();
        }
    }
    let mut rows = rows.into_iter();
    let mut table = Table::new(rows.next()?);
    table.is_drawn = true;
    table.rows.extend(rows);
    Some(table)
}
