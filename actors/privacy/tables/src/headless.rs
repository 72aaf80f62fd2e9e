//! Rows without their header, as from `tail`, a diff's hunk or a later page.
//!
//! Nothing in them shows that they are a table, so they are read only around a value that the caller has found.

use std::ops::Range;

use super::{
    dialect::Dialect,
    html_rows,
    lines::{Lines, Margin},
    slice::Slice,
    tuples,
    words::{self, Measure, Word},
};

/// How PostgreSQL shows the row that violates a constraint.
const FAILING_ROW: &str = "Failing row contains (";

/// How many line breaks the quoted cells of a row hold at most.
const MAX_BREAKS: usize = 8;

const BOX_LINES: [char; 3] = ['│', '┃', '║'];

/// Rows that follow each other and have the same number of cells.
#[derive(Debug)]
pub struct HeadlessTable {
    /// For each row, its cells' bytes in the text, without quotes and padding. There is at least one row.
    pub rows: Vec<Vec<Range<usize>>>,
    /// Where its last line ends.
    pub end: usize,
    /// Whether a space follows its commas, as in a sentence.
    pub may_be_prose: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Separator {
    Delimiter(u8),
    /// The line between the cells of a box.
    Line,
    /// Two or more spaces.
    Gap,
}

/// Returns the table in which a value is a cell, if a separator stands beside it. The text before `floor` isn't read.
///
/// A caller that passes the last table's end as `floor` reads each line a bounded number of times.
///
/// # Panics
/// If `value` is no range of the text from `floor` on.
#[must_use]
pub fn table_around(text: &str, value: Range<usize>, floor: usize) -> Option<HeadlessTable> {
    let before = &text[floor..value.start];
    let after = &text[value.end..];
    let is_string = (before.ends_with('\'') && after.starts_with('\''))
        || ((before.ends_with(", \"") || before.ends_with("(\"")) && after.starts_with('"'));
    if is_string && let Some(table) = tuples::around(text, &value, floor) {
        return Some(table);
    }
    if before.ends_with('>') && after.starts_with("</td>") {
        return html_rows::around(text, &value, floor);
    }
    let separator = Separator::between(before, after)?;
    let mut lines = Lines::new(text, line_start(text, floor, value.start), Margin::None);
    let line = separator.next_row(&mut lines)?;
    let line = separator.with_earlier_lines(text, floor, line);
    let line = separator.first_whole_row(line, &mut lines);
    let is_failing_row = line.text.contains(FAILING_ROW);
    let mut start = line.start;
    let mut rows = vec![separator.split(text, line)];
    let width = rows[0].len();
    while start > floor {
        let end = floor + text[floor..start].trim_end_matches(['\r', '\n']).len();
        let row =
            separator.with_earlier_lines(text, floor, Slice::new(text, line_start(text, floor, end)..end));
        start = row.start;
        let Some(cells) = separator.cells_of_row(text, row, width) else { break };
        rows.push(cells);
    }
    rows.reverse();
    let mut end = line.end();
    while let Some(line) = separator.next_row(&mut lines) {
        let Some(cells) = separator.cells_of_row(text, line, width) else { break };
        rows.push(cells);
        end = line.end();
    }
    let is_spaced = before.ends_with(", ") || after.starts_with(", ");
    Some(HeadlessTable { rows, end, may_be_prose: is_spaced && !is_failing_row })
}

fn line_start(text: &str, floor: usize, end: usize) -> usize {
    text[floor..end].rfind(['\r', '\n']).map_or(floor, |at| floor + at + 1)
}

/// Returns whether a line leaves a quoted cell open, or closes one.
pub fn has_odd_quotes(line: &str) -> bool {
    memchr::memchr_iter(b'"', line.as_bytes()).count() % 2 == 1
}

impl Separator {
    /// Returns whether a line ends inside a quoted cell.
    fn opens_cell(self, line: &str) -> bool {
        let Self::Delimiter(delimiter) = self else { return false };
        has_odd_quotes(line)
            && line.rsplit_once('"').is_some_and(|(before, _)| before.ends_with(char::from(delimiter)))
    }

    /// Returns whether a line begins inside a quoted cell.
    fn closes_cell(self, line: &str) -> bool {
        let Self::Delimiter(delimiter) = self else { return false };
        let ends_cell = |after: &str| after.is_empty() || after.starts_with(char::from(delimiter));
        has_odd_quotes(line) && line.split_once('"').is_some_and(|(_, after)| ends_cell(after))
    }

    /// Takes a line, with the further lines of a quoted cell in it.
    fn next_row<'t>(self, lines: &mut Lines<'t>) -> Option<Slice<'t>> {
        let first = lines.next()?;
        if !self.opens_cell(first.text) {
            return Some(first);
        }
        let mut ahead = lines.clone();
        let last = ahead.by_ref().take(MAX_BREAKS).find(|line| has_odd_quotes(line.text));
        let Some(last) = last.filter(|last| self.closes_cell(last.text)) else { return Some(first) };
        *lines = ahead;
        Some(Slice::new(lines.text, first.start..last.end()))
    }

    /// Takes the next row in the place of a line that only ends a row, and so doesn't show how wide the table is.
    fn first_whole_row<'t>(self, line: Slice<'t>, lines: &mut Lines<'t>) -> Slice<'t> {
        let mut ahead = lines.clone();
        if self.closes_cell(line.text)
            && let Some(next) = self.next_row(&mut ahead)
            && self.cells_of_row(lines.text, line, self.split(lines.text, next).len()).is_some()
        {
            *lines = ahead;
            return next;
        }
        line
    }

    /// Returns the row that a line ends.
    fn with_earlier_lines<'t>(self, text: &'t str, floor: usize, last: Slice<'t>) -> Slice<'t> {
        if !self.closes_cell(last.text) {
            return last;
        }
        let mut start = last.start;
        for line in
            text[floor..last.start].split_inclusive(['\r', '\n']).rev().take("\r\n".len() * MAX_BREAKS)
        {
            start -= line.len();
            if has_odd_quotes(line) {
                return if self.opens_cell(line) { Slice::new(text, start..last.end()) } else { last };
            }
        }
        last
    }

    /// Returns the separator beside a value, from the texts before and after it.
    fn between(before: &str, after: &str) -> Option<Self> {
        // The strings of a list in source code.
        if before.ends_with(", \"") || after.starts_with("\", ") {
            return None;
        }
        let is_listed = before.ends_with(", '") || after.starts_with("', ");
        let is_quoted = before.ends_with('\'') && after.starts_with('\'') && !is_listed;
        let padding = [' ', if is_quoted { '\'' } else { '"' }];
        let previous = before.trim_end_matches(padding);
        let next = after.trim_start_matches(padding);
        if previous.ends_with(BOX_LINES) || next.starts_with(BOX_LINES) {
            return Some(Self::Line);
        }
        let previous = previous.bytes().next_back();
        let next = next.bytes().next();
        let delimiter = next.into_iter().chain(previous).find(|byte| b",;\t|".contains(byte));
        let follows_gap = before.ends_with("  ") && previous.is_some_and(|byte| byte != b'\n');
        delimiter.map(Self::Delimiter).or((follows_gap || after.starts_with("  ")).then_some(Self::Gap))
    }

    /// Returns the cells of a row of a table, if it has so many, or is cut off in a quoted cell. Those that it lacks then are empty.
    ///
    /// A hunk or a `tail` may begin and end in such a cell, and a diff repeats only the line of it that changed.
    fn cells_of_row(self, text: &str, line: Slice<'_>, width: usize) -> Option<Vec<Range<usize>>> {
        let missing = |cells: &[Range<usize>], at: usize| Some(vec![at..at; width.checked_sub(cells.len())?]);
        let is_whole = !has_odd_quotes(line.text);
        if !is_whole && self.closes_cell(line.text) && !self.opens_cell(line.text) {
            let cells = self.last_cells(text, line)?;
            return Some([missing(&cells, line.start)?, cells].concat());
        }
        let mut cells = self.split(text, line);
        if !is_whole && self.opens_cell(line.text) {
            cells.extend(missing(&cells, line.end())?);
        }
        (cells.len() == width).then_some(cells)
    }

    /// Returns the end of the quoted cell that a line closes, and the cells after it.
    fn last_cells(self, text: &str, line: Slice<'_>) -> Option<Vec<Range<usize>>> {
        let Self::Delimiter(delimiter) = self else { return None };
        let row = without_margin(line);
        let quote = row.text.find('"')?;
        let mut cells = split_delimited(text, row.skip(quote + 1), delimiter);
        cells[0] = row.take(quote).trim().span();
        Some(cells)
    }

    fn split(self, text: &str, line: Slice<'_>) -> Vec<Range<usize>> {
        let row = without_margin(line);
        match self {
            Self::Delimiter(delimiter) => split_delimited(text, row, delimiter),
            Self::Line => boxed_cells(row),
            Self::Gap => {
                let phrases = words::join(&Measure::Characters.words(row), Word::touches);
                phrases.iter().map(|phrase| phrase.start..phrase.end).collect()
            }
        }
    }
}

fn split_delimited(text: &str, row: Slice<'_>, delimiter: u8) -> Vec<Range<usize>> {
    let quote = if has_single_quotes(row.text, delimiter) { b'\'' } else { b'"' };
    let dialect = Dialect { delimiter, quote, is_spaced: false, width: None, max_breaks: 0 };
    let cells = dialect.row(row, &mut Lines::new(text, row.end(), Margin::None)).cells;
    cells.iter().map(|cell| cell.content.span()).collect()
}

/// Returns whether a row has its strings in single quotes, as `sqlite3 -quote` prints them.
fn has_single_quotes(row: &str, delimiter: u8) -> bool {
    let has = |pair: [u8; 2]| memchr::memmem::find(row.as_bytes(), &pair).is_some();
    (has([delimiter, b'\'']) || has([b'\'', delimiter])) && !has([delimiter, b'"']) && !row.starts_with('"')
}

/// Returns the cells between the lines of a box. Node's `console.table` has its strings in quotes.
fn boxed_cells(row: Slice<'_>) -> Vec<Range<usize>> {
    let mut cells = Vec::new();
    let mut start = 0;
    for (end, line) in row.text.match_indices(BOX_LINES).chain([(row.text.len(), "")]) {
        let cell = row.take(end).skip(start).trim();
        cells.push(cell.between("'", "'").unwrap_or(cell).span());
        start = end + line.len();
    }
    cells
}

/// Returns the cells of a line, if it is a row of a box.
pub(super) fn cells_of_box(text: &str, line: Slice<'_>) -> Option<Vec<Range<usize>>> {
    line.text.trim_end().ends_with(BOX_LINES).then(|| Separator::Line.split(text, line))
}

pub(super) fn delimited_cells(text: &str, line: Slice<'_>, delimiter: u8) -> Vec<Range<usize>> {
    Separator::Delimiter(delimiter).split(text, line)
}

fn without_margin(line: Slice<'_>) -> Slice<'_> {
    if let Some((_, values)) = line.text.split_once(FAILING_ROW) {
        return line.keep_end(values).take(values.rfind(").").unwrap_or(values.len()));
    }
    let line = Margin::Diff.strip(line).unwrap_or(line);
    let content = match Margin::of(line) {
        // Aligned cells before a time.
        Margin::Path { path, .. } if path.contains(' ') => line,
        margin => margin.strip(line).unwrap_or(line),
    };
    let content = content.without_byte_order_mark();
    content.between("- ", "").unwrap_or(content)
}
