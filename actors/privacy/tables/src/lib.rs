//! Reads tables in text as records with keys: delimited, drawn with bars, aligned by spaces, and in SQL. No I/O; time is linear in the input.

mod aligned;
mod boxed;
mod cell_lines;
mod columns;
mod commented;
mod delimited;
mod dialect;
mod expanded;
mod glimpse;
mod grid;
mod headless;
mod html_rows;
mod inner_header;
mod keyed_row;
mod latex;
mod lines;
mod list_table;
mod margin;
mod numbered_pairs;
mod paired;
mod places;
mod polars;
mod quoted_cells;
mod realign;
mod resumed;
mod row_shape;
mod series;
mod shape;
mod single;
mod slice;
mod sort;
mod spaced;
mod sql;
mod stacked;
mod table;
#[cfg(test)]
#[path = "../tests/unit/mod.rs"]
mod tests;
mod titled_border;
mod transposed;
pub mod tuples;
mod two_lines;
mod wiki;
mod words;
mod wrapped;

use std::ops::Range;

use aesp_record_model::{Input, Records, Vocabulary};

pub use self::{
    headless::{HeadlessTable, has_odd_quotes, table_around},
    places::{CellPlace, cell_places},
    quoted_cells::cell_length,
    row_shape::RowShape,
    shape::{is_prose, is_value},
    sql::{ComposedString, leading_dump_end, passes_value},
};
use self::{
    lines::{Lines, Margin},
    slice::Slice,
    table::Table,
};

/// A line that may be a table's header.
///
/// A reader rejects it after a bounded number of lines, or else consumes what it reads. That keeps time linear.
struct Candidate<'t, 'v> {
    line: Slice<'t>,
    /// The lines after it.
    rest: Lines<'t>,
    /// The line before it, trimmed.
    previous: &'t str,
    /// The same line with its indentation, unless it belongs to another table.
    above: Option<Slice<'t>>,
    /// Where its file begins. A result may have several.
    file_start: usize,
    vocabulary: &'v dyn Vocabulary,
}

impl<'t> Candidate<'t, '_> {
    /// Returns the table of several columns that begins here.
    fn wide_table(&self) -> Option<Table<'t>> {
        titled_border::read(self)
            .or_else(|| commented::read(self))
            .or_else(|| latex::read(self))
            .or_else(|| wiki::read(self))
            .or_else(|| list_table::read(self))
            .or_else(|| aligned::has_only_gaps(self).then(|| aligned::read(self))?)
            .or_else(|| boxed::read(self))
            .or_else(|| delimited::read(self))
            .or_else(|| aligned::read(self))
    }

    fn begins_file(&self) -> bool {
        self.line.start <= self.file_start + '\u{feff}'.len_utf8()
    }

    /// Returns the table without delimiters that begins here. `name email` may be one heading or two.
    fn bare_table(&self) -> Option<Table<'t>> {
        let Some(single) = single::read(self) else { return spaced::read(self) };
        let may_be_wider = single.rows.first().is_some_and(|row| spaced::has_date_or_mail(row.first()));
        if may_be_wider { spaced::read(self).or(Some(single)) } else { Some(single) }
    }

    /// Returns whether the line before is a title with the empty cells that a spreadsheet saves, or Excel's `sep=,`.
    fn follows_padded_title(&self) -> bool {
        let Some(title) = self.previous.strip_suffix(',') else { return false };
        let is_flush = !self.line.text.starts_with([' ', '\t']) && !self.line.text.contains(", ");
        title.ends_with(',')
            || title == "sep="
            || (is_flush && !title.contains([',', '(', '=', '"', '\'', '_']))
    }

    /// Returns whether the line before leaves a list or a statement of source code open.
    fn continues_code(&self) -> bool {
        (self.previous.ends_with(['(', '[', '{', ',', '\\']) && !self.follows_padded_title())
            || self.previous.ends_with(" =")
            || shape::is_keyword(self.previous)
    }
}

/// Adds the records that it finds. Returns the ranges that it has read, in order.
pub fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) -> Vec<Range<usize>> {
    let mut ranges = sql::read(input, records);
    let tables = read_lines(input, &ranges, records);
    if tables.is_empty() {
        quoted_cells::read(input, records);
    }
    ranges.extend(series::read(input, &tables, records));
    ranges.extend(tables);
    ranges.sort_by_key(|range| range.start);
    // A cell may hold a statement.
    ranges.dedup_by(|next, kept| {
        let overlaps = next.start < kept.end;
        if overlaps {
            kept.end = kept.end.max(next.end);
        }
        overlaps
    });
    ranges
}

/// Returns the end of the table that a text begins with, if that has a known key.
pub fn leading_table_end(input: Input<'_, '_>) -> Option<usize> {
    let mut rest = Lines::new(input.text, input.start, Margin::None);
    let mut line = rest.find(|line| !line.text.trim_ascii().is_empty())?.without_byte_order_mark();
    let mut previous = "";
    if shape::is_rule(line.text) {
        previous = line.text;
        line = rest.next()?;
    }
    // psql indents its header.
    if !line.text.strip_prefix(' ').unwrap_or(line.text).starts_with(|first: char| {
        first.is_alphabetic() || matches!(first, '"' | ',' | '_') || shape::is_bar(first)
    }) {
        return None;
    }
    let candidate = Candidate {
        line,
        rest,
        previous,
        above: None,
        file_start: input.start,
        vocabulary: input.vocabulary,
    };
    let aligned = || {
        aligned::read(&candidate)
            .filter(|table| table.is_drawn || table.header.count_keys(input.vocabulary) > 1)
    };
    let table = boxed::read(&candidate).or_else(|| delimited::read(&candidate)).or_else(aligned)?;
    let is_certain =
        table.header.filled().all(shape::is_label) && table.header.count_keys(input.vocabulary) > 0;
    is_certain.then(|| table.span().end)
}

/// Reads the tables that begin outside the statements.
fn read_lines<'t>(
    input: Input<'t, '_>,
    statements: &[Range<usize>],
    records: &mut Records<'t>,
) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut statements = statements.iter().peekable();
    let mut lines = Lines::new(input.text, input.start, Margin::None);
    let mut previous = "";
    let mut above = None;
    let mut earlier = None;
    let mut is_in_diff = false;
    let mut read_to = input.start;
    while let Some(whole) = lines.next()
        && (!lines.is_at_end() || grid::has_label(whole.text) || keyed_row::may_be(whole.text))
    {
        is_in_diff = whole.text.starts_with("@@ ") || (is_in_diff && Margin::Diff.strip(whole).is_some());
        if whole.start < read_to {
            continue;
        }
        while statements.next_if(|statement| statement.end <= whole.start).is_some() {}
        if statements.peek().is_some_and(|statement| statement.start <= whole.start) {
            continue;
        }
        let margin = if is_in_diff { Margin::Diff } else { Margin::above(whole, &lines) };
        let line = margin.strip(whole).unwrap_or(whole).without_byte_order_mark();
        let rest = lines.with_margin(margin);
        let candidate =
            Candidate { line, rest, previous, above, file_start: input.start, vocabulary: input.vocabulary };
        above = Some(line);
        previous = line.text.trim_ascii();
        if previous.is_empty()
            || previous.starts_with(['{', '}', '<'])
            || aesp_documents::is_card_property(previous)
        {
            continue;
        }
        if let Some(range) =
            expanded::read(&candidate, records).or_else(|| glimpse::read(&candidate, records))
        {
            read_to = range.end;
            ranges.push(range);
            continue;
        }
        if keyed_row::read(&candidate, records).is_some() {
            continue;
        }
        let table = candidate
            .wide_table()
            .or_else(|| cell_lines::read(&candidate))
            .or_else(|| candidate.bare_table());
        if let Some(mut table) = table {
            earlier = resumed::resume(&mut table, earlier, input.vocabulary);
            read_to = table.span().end;
            previous = "";
            above = None;
            emit(table, input, records, &mut ranges);
        }
    }
    ranges
}

/// Adds the records of a table and of those inside it, and the ranges of those that have any.
fn emit<'t>(
    mut table: Table<'t>,
    input: Input<'t, '_>,
    records: &mut Records<'t>,
    ranges: &mut Vec<Range<usize>>,
) {
    let mut tables = inner_header::split(&mut table, input.vocabulary);
    if !tables.is_empty() && inner_header::has_only_labels(&table) {
        inner_header::emit_labels(&table, records);
    } else {
        tables.insert(0, table);
    }
    for table in tables {
        if series::has_counts(&table, input.text) || table.emit(input.text, input.vocabulary, records) {
            ranges.extend(table.runs(input.text));
        }
    }
}
