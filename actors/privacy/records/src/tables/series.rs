//! A column as pandas prints it, with its name below its values: `Name: last_name, dtype: str`.

use std::ops::Range;

use aesp_record_model::{Container, Input, Records};

use super::{slice::Slice, table::Cell};

const FOOTER: &str = "\nName: ";

/// Adds the values of each series with a known name. Returns their ranges.
pub(super) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut floor = input.start;
    for (offset, _) in input.text[input.start..].match_indices(FOOTER) {
        let end = input.start + offset;
        let footer = input.text[end + FOOTER.len()..].lines().next().unwrap_or_default();
        let above = floor..end;
        floor = end + FOOTER.len() + footer.len();
        let Some((name, rest)) = footer.split_once(", ") else { continue };
        if !rest.contains("dtype: ") || !input.vocabulary.knows(name) {
            continue;
        }
        let cells = last_cells(input.text, above);
        let Some(start) = cells.first().map(|cell| cell.content.start) else { continue };
        records.open(None, Container::List, start);
        for cell in cells {
            records.open(None, Container::Record, cell.content.start);
            cell.emit(name.into(), records);
            records.close(cell.content.span().end);
        }
        records.close(end);
        ranges.push(start..floor);
    }
    ranges
}

/// Returns what follows the index in the lines that a range ends with.
fn last_cells(text: &str, range: Range<usize>) -> Vec<Cell<'_>> {
    let mut cells = Vec::new();
    let mut end = range.end;
    for line in text[range].rsplit('\n') {
        let Some((_, value)) = line.split_once("    ") else { break };
        cells.push(Cell::plain(Slice::new(text, end - value.len()..end)));
        end = end.saturating_sub(line.len() + 1);
    }
    cells.reverse();
    cells
}
