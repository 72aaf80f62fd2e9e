//! A data frame with a line for each column, as R's `str` and `glimpse` print it: `$ last_name <chr> "Byron", "Trew"`.

use std::ops::Range;

use aesp_record_model::{Container, Escapes, Records};

use super::{Candidate, slice::Slice, table::Cell};

struct Column<'t> {
    name: Cell<'t>,
    values: Vec<Cell<'t>>,
}

/// Adds a list for each column from the candidate's line on, and returns their range.
pub(super) fn read<'t>(candidate: &Candidate<'t, '_>, records: &mut Records<'t>) -> Option<Range<usize>> {
    let first = column(candidate.line)?;
    let start = candidate.line.start;
    let mut end = candidate.line.end();
    records.open(None, Container::Record, start);
    emit(&first, candidate.line, records);
    for line in candidate.rest.clone() {
        let Some(next) = column(line) else { break };
        emit(&next, line, records);
        end = line.end();
    }
    records.close(end);
    Some(start..end)
}

fn emit<'t>(column: &Column<'t>, line: Slice<'t>, records: &mut Records<'t>) {
    records.open(None, Container::List, line.start);
    for value in &column.values {
        records.open(None, Container::Record, value.content.start);
        value.emit(column.name.key(), records);
        records.close(value.content.end());
    }
    records.close(line.end());
}

fn column(line: Slice<'_>) -> Option<Column<'_>> {
    let rest = line.between("$ ", "").or_else(|| line.between(" $ ", ""))?;
    let (name, typed) = rest.text.split_once([':', '<'])?;
    let values = if rest.text[name.len()..].starts_with('<') {
        typed
            .split_once("> ")
            .filter(|(name, _)| matches!(*name, "chr" | "date" | "dttm" | "fct" | "int" | "dbl" | "lgl"))?
            .1
    } else if [" chr ", " Date", " POSIXct", " Factor "].iter().any(|name| typed.starts_with(name)) {
        // The numbers after a factor's levels are no values.
        typed.get(typed.find('"')?..=typed.rfind('"')?)?
    } else {
        [" int ", " num ", " logi "].iter().any(|name| typed.starts_with(name)).then_some("")?
    };
    let start = typed.find(values)?;
    let values = rest.keep_end(typed).skip(start).take(values.len());
    Some(Column { name: Cell::plain(rest.take(name.len())), values: cells(values) })
}

/// Returns the strings in quotes, or else the values between commas.
fn cells(values: Slice<'_>) -> Vec<Cell<'_>> {
    let has_quotes = values.text.contains('"');
    let mut cells = Vec::new();
    let mut start = 0;
    for (position, text) in values.text.split(if has_quotes { '"' } else { ',' }).enumerate() {
        if !has_quotes || position % 2 == 1 {
            cells.push(Cell {
                content: values.skip(start).take(text.len()).trim(),
                escapes: Escapes::Backslash,
            });
        }
        start += text.len() + 1;
    }
    cells
}
