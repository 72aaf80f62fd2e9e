//! A column or a row as pandas prints it, with its name below its values: `Name: last_name, dtype: str`.

use std::ops::Range;

use aesp_record_model::{Container, Input, Records};

use super::{shape, slice::Slice, table::Cell};

const FOOTER: &str = "\nName: ";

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
        if input.vocabulary.knows(name) {
            records.open(None, Container::List, start);
            for Entry { value, .. } in entries {
                records.open(None, Container::Record, value.content.start);
                value.emit(name.into(), records);
                records.close(value.content.end());
            }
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
