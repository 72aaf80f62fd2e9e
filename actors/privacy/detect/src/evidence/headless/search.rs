//! Finds where a text has rows without a header: around its identifiers, and around cells that may be a name or a password.

use std::{cell::LazyCell, ops::Range, sync::LazyLock};

use aesp_decode::{
    classes::Classes,
    words::{run_end, run_start},
};
use aesp_records::{Event, HeadlessTable, table_around};
use aesp_scan::Hit;
use aesp_values::{passwords, plausible};
use memchr::memmem::Finder;

use super::{Cell, Table, WELL_FORMED, is_given, unlisted};

const MAX_NAME_BYTES: usize = 48;
const MAX_STRING_BYTES: usize = 1_024;

/// Returns whether one line may be a row with a date of birth, as `tail` returns it without its line break.
#[inline]
pub(in crate::evidence) fn may_be_row(line: &str, classes: Classes) -> bool {
    classes.has(Classes::CAPITAL)
        && classes.has(Classes::DIGIT)
        && classes.has(Classes::OTHER)
        && !line.starts_with("https:")
        && has_cells(line)
}

#[inline(never)]
fn has_cells(line: &str) -> bool {
    line.len() >= "Al,Wu,1979-11-21".len()
        && memchr::memchr3_iter(b',', b';', b'|', line.as_bytes()).nth(1).is_some()
        && line.contains("19")
}

/// Returns the personal values and passwords in the rows that have no key among a text's records. `identifiers` are in order.
pub(in crate::evidence) fn personal_cells<'d>(
    text: &str,
    events: &[Event<'_>],
    identifiers: &[Hit<'d>],
) -> Vec<Cell<'d>> {
    let keyed_end = |event: &Event<'_>| match event {
        Event::Value(value) if value.key.as_ref().is_some_and(|key| !key.is_empty()) => Some(value.span.end),
        _ => None,
    };
    let mut keyed_ends: Vec<_> = events.iter().filter_map(keyed_end).collect();
    keyed_ends.sort_unstable();
    let rows = Rows { text, identifiers, keyed_ends };
    let mut cells = Vec::new();
    let anchors = identifiers.iter().map(|hit| hit.start..hit.end);
    let mut others = telling_cells(text);
    others.extend(aligned_birth_dates(text));
    // An identifier shows the delimiter of its rows best, so their tables are read first.
    let mut tables = Vec::new();
    if identifiers.iter().all(|hit| hit.confidence < WELL_FORMED) {
        others.extend(anchors);
    } else {
        tables = rows.read(anchors, 0..text.len(), &mut cells);
    }
    others.sort_by_key(|anchor| anchor.start);
    let mut start = 0;
    for table in tables.into_iter().chain(std::iter::once(text.len()..text.len())) {
        let after = others[others.partition_point(|anchor| anchor.start < start)..].iter();
        rows.read(
            after.take_while(|anchor| anchor.end <= table.start).cloned(),
            start..table.start,
            &mut cells,
        );
        start = table.end;
    }
    cells
}

/// A text in which rows are sought.
struct Rows<'t, 'd> {
    text: &'t str,
    identifiers: &'t [Hit<'d>],
    /// Where the values with a key end, in order.
    keyed_ends: Vec<usize>,
}

impl<'d> Rows<'_, 'd> {
    /// Adds the cells of the tables around some cells, which are in order and within a range. Returns the tables' spans.
    fn read(
        &self,
        anchors: impl Iterator<Item = Range<usize>>,
        within: Range<usize>,
        cells: &mut Vec<Cell<'d>>,
    ) -> Vec<Range<usize>> {
        let mut spans = Vec::new();
        let mut floor = within.start;
        for anchor in anchors.filter(|anchor| !self.has_key(anchor)) {
            let string = string_around(self.text, &anchor, &self.keyed_ends).unwrap_or(0..within.end);
            let text = &self.text[..string.end.min(within.end)];
            if anchor.start >= floor
                && let Some(found) = table_around(text, anchor.clone(), floor.max(string.start))
            {
                let first =
                    found.rows.first().and_then(|row| row.first()).map_or(anchor.start, |cell| cell.start);
                spans.push(first.max(floor)..found.end);
                floor = found.end;
                if !is_hl7_segment(self.text, &found) {
                    let table = Table::new(self.text, found, self.identifiers, &self.keyed_ends);
                    cells.extend(table.personal_cells());
                    cells.extend(table.odd_numbers(self.identifiers));
                }
            }
        }
        spans
    }

    /// An anchor may have a value's quotes and brackets too.
    fn has_key(&self, anchor: &Range<usize>) -> bool {
        let next = self.keyed_ends.partition_point(|end| *end <= anchor.start);
        self.keyed_ends.get(next).is_some_and(|end| *end <= anchor.end)
    }
}

/// Returns the inside of the keyed string of Python that has a value. The commas outside it part no cells.
fn string_around(text: &str, value: &Range<usize>, keyed_ends: &[usize]) -> Option<Range<usize>> {
    let end = *keyed_ends.get(keyed_ends.partition_point(|end| *end < value.end))?;
    if end > value.start + MAX_STRING_BYTES || !text[end..].starts_with('\'') {
        return None;
    }
    let near = text.ceil_char_boundary(value.start.saturating_sub(MAX_STRING_BYTES));
    let quote = near + text[near..end].rfind('\'')?;
    (quote < value.start && text[..quote].ends_with("': ")).then_some(quote + 1..end)
}

/// The standard gives the keys of a segment's fields, unless its name begins with `Z`.
fn is_hl7_segment(text: &str, table: &HeadlessTable) -> bool {
    let name = table.rows.first().and_then(|cells| cells.first());
    text.starts_with("MSH|")
        && name.is_some_and(|name| name.len() == 3 && !text[name.clone()].starts_with('Z'))
}

/// Returns the cells that may be a name and end at a delimiter, and those that may be a password and end their line.
fn telling_cells(text: &str) -> Vec<Range<usize>> {
    let bytes = text.as_bytes();
    let is_in_name = |byte: u8| byte.is_ascii_alphabetic() || byte == b' ' || !byte.is_ascii();
    let name_before = |delimiter: usize| {
        let end = delimiter - usize::from(matches!(bytes[..delimiter], [.., b'"' | b'\'' | b' ']));
        let cell = text
            .get(run_start(bytes, end, MAX_NAME_BYTES, is_in_name)..end)?
            .trim_start_matches([' ', '\u{feff}']);
        unlisted::may_be_name(cell).then_some(end - cell.len()..end)
    };
    let password_after = |delimiter: usize| {
        let rest = &bytes[delimiter + 1..bytes.len().min(delimiter + 1 + passwords::MAX_BYTES)];
        let length = run_end(rest, 0, |byte| byte.is_ascii_graphic() && byte != bytes[delimiter]);
        let cell = delimiter + 1..delimiter + 1 + length;
        let ends_line = matches!(bytes.get(cell.end), None | Some(b'\r' | b'\n'));
        (ends_line && passwords::is_mixed(&text[cell.clone()])).then_some(cell)
    };
    let is_tight = |at: &usize| bytes.get(at + 1).is_some_and(|next| !next.is_ascii_whitespace());
    let parts_strings = |at: &usize| bytes[..*at].ends_with(b"'") && bytes[*at..].starts_with(b", '");
    // PostgreSQL puts a space after each comma of the row that it refuses.
    let has_failing_row = LazyCell::new(|| text.contains("Failing row contains ("));
    let delimiters = memchr::memchr3_iter(b',', b';', b'\t', bytes)
        .filter(|at| is_tight(at) || parts_strings(at) || *has_failing_row);
    let bars = memchr::memchr_iter(b'|', bytes);
    delimiters.chain(bars).filter_map(|at| name_before(at).or_else(|| password_after(at))).collect()
}

/// Returns the dates of the last century that follow a common given name and a gap, as in the rows of a printed frame.
fn aligned_birth_dates(text: &str) -> impl Iterator<Item = Range<usize>> {
    static CENTURY: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new("  19"));
    let follows_name = |gap: &usize| {
        let before = &text[text.ceil_char_boundary(gap.saturating_sub(MAX_NAME_BYTES))..*gap];
        before.ends_with(char::is_alphabetic) && before.split_ascii_whitespace().rev().take(2).any(is_given)
    };
    let gaps = CENTURY.find_iter(text.as_bytes()).filter(follows_name);
    let dates = gaps.map(|gap| gap + "  ".len()..gap + "  1981-01-02".len());
    dates.filter(|date| text.get(date.clone()).is_some_and(plausible::is_date))
}
