//! Tables whose headings stand in their top border, as ClickHouse prints them: `┌─name─┬─dob─┐`.

use super::{
    Candidate,
    slice::Slice,
    table::{Cell, Row, Table},
};

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    // Most lines fail here.
    let border = candidate.line.between("", "─┐")?.trim().between("┌─", "")?;
    let mut header = Row { span: candidate.line.span(), cells: cells(border, '┬') };
    for cell in &mut header.cells {
        let heading = cell.content.keep_end(cell.text().trim_start_matches('─'));
        *cell = Cell::plain(heading.take(heading.text.trim_end_matches('─').len()));
    }
    // A panel's title has spaces around it.
    if border.text.contains("─ ")
        || border.text.starts_with(' ')
        || header.count_keys(candidate.vocabulary) == 0
    {
        return None;
    }
    let mut table = Table::new(header);
    table.is_drawn = true;
    table.rows.extend(candidate.rest.clone().map_while(row));
    (!table.rows.is_empty()).then_some(table)
}

/// Reads a row, which may follow its number.
fn row(line: Slice<'_>) -> Option<Row<'_>> {
    let framed = line
        .keep_end(line.text.trim_start_matches(|sign: char| sign.is_ascii_digit() || ". ".contains(sign)));
    Some(Row { span: line.span(), cells: cells(framed.trim().between("│", "│")?, '│') })
}

fn cells(line: Slice<'_>, separator: char) -> Vec<Cell<'_>> {
    let mut cells = Vec::new();
    let mut start = 0;
    for text in line.text.split(separator) {
        cells.push(Cell::plain(line.skip(start).take(text.len())));
        start += text.len() + separator.len_utf8();
    }
    cells
}
