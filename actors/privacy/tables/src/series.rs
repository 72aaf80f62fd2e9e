//! A column or a row as pandas prints it, with its name below its values: `Name: last_name, dtype: str`.

use std::ops::Range;

use aesp_record_model::{Container, Input, Records};

use super::{
    shape,
    slice::Slice,
    table::{Cell, Table},
};

const FOOTER: &str = "\nName: ";
/// A longer number may be the column's own value, such as a postcode.
const MAX_COUNT_DIGITS: usize = 3;
/// A longer number may be a phone's or an account's.
const MAX_TOTAL_DIGITS: usize = 7;

/// Returns whether a table is a series with a count for each column of a frame, as `count()` and `nunique()` print it.
pub(super) fn has_counts(table: &Table<'_>, text: &str) -> bool {
    let is_footer = |rest: &str| rest.trim_ascii_start().starts_with("dtype: int64");
    let is_count =
        |cell: &Cell<'_>| cell.text().len() <= MAX_TOTAL_DIGITS && cell.text().parse::<u32>().is_ok();
    let mut rows = std::iter::once(&table.header).chain(&table.rows);
    table.width() == 2
        && is_footer(&text[table.span().end..])
        && rows.all(|row| row.cells.get(1).is_some_and(is_count))
}

/// Adds the values of each series with a known name or label, but for a row that is one of the `tables`. Returns their ranges.
pub(super) fn read<'t>(
    input: Input<'t, '_>,
    tables: &[Range<usize>],
    records: &mut Records<'t>,
) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut floor = input.start;
    for (offset, _) in input.text[input.start..].match_indices(FOOTER) {
        let end = input.start + offset;
        let footer = input.text[end + FOOTER.len()..].lines().next().unwrap_or_default();
        let above = floor..end;
        floor = end + FOOTER.len() + footer.len();
        let Some((name, rest)) = footer.split_once(", ") else { continue };
        if !rest.contains("dtype: ") {
            continue;
        }
        let entries = last_entries(input.text, above);
        let Some(start) = entries.first().map(|entry| entry.label.content.start) else { continue };
        let has_texts = rest.ends_with("object") || rest.ends_with("str");
        let is_read = tables.binary_search_by_key(&[start, end], |table| [table.start, table.end]).is_ok();
        if let Some(column) = counted_column(input, name, rest, &entries) {
            add_column(column, entries.iter().map(|entry| &entry.label), start, records);
        } else if input.vocabulary.knows(name) {
            add_column(name, entries.iter().map(|entry| &entry.value), start, records);
        } else if !is_read
            && has_texts
            && entries.iter().any(|entry| shape::is_key(entry.label.text(), input.vocabulary))
        {
            records.open(None, Container::Record, start);
            entries.iter().for_each(|entry| entry.value.emit(entry.label.key(), records));
        } else {
            continue;
        }
        records.close(end);
        ranges.push(start..floor);
    }
    ranges
}

/// Returns the known column whose values are the labels, as from `value_counts()`. Since pandas 2 its name stands above them.
fn counted_column<'t>(
    input: Input<'t, '_>,
    name: &'t str,
    footer: &str,
    entries: &[Entry<'t>],
) -> Option<&'t str> {
    let is_count = |entry: &Entry<'_>| {
        entry.value.text().len() <= MAX_COUNT_DIGITS && entry.label.text().parse::<u64>().is_err()
    };
    let column = if matches!(name, "count" | "proportion") {
        input.text[input.start..entries.first()?.label.content.start].lines().next_back()?.trim_ascii()
    } else if footer.ends_with("int64") && entries.iter().all(is_count) {
        name
    } else {
        return None;
    };
    input.vocabulary.knows(column).then_some(column)
}

/// Opens a list, and adds a record for each cell.
fn add_column<'a, 't: 'a>(
    key: &'t str,
    cells: impl Iterator<Item = &'a Cell<'t>>,
    start: usize,
    records: &mut Records<'t>,
) {
    records.open(None, Container::List, start);
    for cell in cells {
        records.open(None, Container::Record, cell.content.start);
        cell.emit(key.into(), records);
        records.close(cell.content.end());
    }
}

struct Entry<'t> {
    label: Cell<'t>,
    value: Cell<'t>,
}

/// Returns the lines with an index and a value that a range ends with.
fn last_entries(text: &str, range: Range<usize>) -> Vec<Entry<'_>> {
    let mut entries = Vec::new();
    let mut end = range.end;
    for line in text[range].rsplit('\n') {
        let Some(gap) = line.find("    ") else { break };
        let line = Slice::new(text, end - line.len()..end);
        entries.push(Entry { label: Cell::plain(line.take(gap)), value: Cell::plain(line.skip(gap)) });
        end = line.start.saturating_sub(1);
    }
    entries.reverse();
    entries
}
