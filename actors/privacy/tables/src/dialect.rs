//! Splits a row of CSV into cells (RFC 4180), and recovers from stray and unclosed quotes.

use aesp_record_model::Escapes;

use super::{
    lines::Lines,
    slice::Slice,
    table::{Cell, Row},
    wrapped,
};

/// How a file is written.
#[derive(Clone, Copy)]
pub(super) struct Dialect {
    pub(super) delimiter: u8,
    pub(super) quote: u8,
    /// Whether a space follows the header's delimiters.
    pub(super) is_spaced: bool,
    /// The number of columns, once the header is read.
    pub(super) width: Option<usize>,
    /// How many line breaks a row's cells may hold.
    pub(super) max_breaks: usize,
}

/// Where the splitting of a row has got to.
#[derive(Clone)]
struct Cursor<'t> {
    /// The rest of the line.
    rest: Slice<'t>,
    lines: Lines<'t>,
    breaks: usize,
}

/// What a line holds of a quoted cell.
enum Closer {
    /// The closing quote, at this offset.
    At(usize),
    /// No quote that could close it.
    Later,
    /// A quote that shows that the cell was never closed.
    Never,
}

impl Dialect {
    /// Returns the row that begins with a line, and takes its further lines.
    pub(super) fn row<'t>(&self, line: Slice<'t>, lines: &mut Lines<'t>) -> Row<'t> {
        if let Some(row) = wrapped::row(self, line) {
            return row;
        }
        let mut cursor = Cursor { rest: line, lines: lines.clone(), breaks: 0 };
        let mut cells = Vec::with_capacity(self.width.unwrap_or(0).min(line.text.len()));
        loop {
            let cell = self.quoted(&mut cursor, cells.len()).unwrap_or_else(|| self.unquoted(&mut cursor));
            cells.push(cell);
            if cursor.rest.text.is_empty() {
                break;
            }
            cursor.rest = cursor.rest.skip(1);
        }
        *lines = cursor.lines;
        self.join_phrases(&mut cells, lines.text);
        Row { span: line.start..cursor.rest.end(), cells }
    }

    /// Returns how many delimiters of a text are written as the header's are.
    pub(super) fn count_delimiters(&self, text: &str) -> usize {
        let is_alike = |at: &usize| self.is_spaced || text.as_bytes().get(at + 1) != Some(&b' ');
        memchr::memchr_iter(self.delimiter, text.as_bytes()).filter(is_alike).count()
    }

    fn is_padding(&self, c: char) -> bool {
        matches!(c, ' ' | '\t') && c != char::from(self.delimiter)
    }

    fn skip_padding<'t>(&self, text: Slice<'t>) -> Slice<'t> {
        text.keep_end(text.text.trim_start_matches(|c| self.is_padding(c)))
    }

    fn unquoted<'t>(&self, cursor: &mut Cursor<'t>) -> Cell<'t> {
        let bytes = cursor.rest.text.as_bytes();
        let length = bytes.iter().position(|byte| *byte == self.delimiter).unwrap_or(bytes.len());
        let content = cursor.rest.take(length).trim();
        cursor.rest = cursor.rest.skip(length);
        let is_unclosed = content.text.strip_prefix('"').is_some_and(|rest| !rest.contains('"'));
        Cell::plain(content.skip(usize::from(is_unclosed)))
    }

    /// Reads a cell in quotes, if one begins here and is closed.
    fn quoted<'t>(&self, cursor: &mut Cursor<'t>, column: usize) -> Option<Cell<'t>> {
        let opener = self.skip_padding(cursor.rest);
        // Spreadsheets keep leading zeros with `="0123"`.
        let opener = opener.skip(usize::from(opener.text.starts_with('=')));
        let quotes = self.count_quotes(opener.text.as_bytes());
        if quotes == 0 {
            return None;
        }
        if quotes.is_multiple_of(2) {
            let after = self.skip_padding(opener.skip(quotes));
            if !self.ends_cell(after) {
                return None;
            }
            cursor.rest = after;
            return Some(Cell::plain(opener.take(0)));
        }
        let mut ahead = cursor.clone();
        ahead.rest = opener.skip(1);
        let mut escapes = Escapes::Doubled(self.quote);
        let mut is_row_complete = None;
        let mut has_whole_rows = false;
        let length = loop {
            let is_first_line = ahead.breaks == cursor.breaks;
            match self.closer(ahead.rest, is_first_line, &mut escapes) {
                Closer::At(length) => break length,
                Closer::Later if ahead.breaks < self.max_breaks => {}
                Closer::Later | Closer::Never => return None,
            }
            let next = ahead.lines.next()?;
            has_whole_rows |= *is_row_complete
                .get_or_insert_with(|| self.width == Some(self.cells(opener.text, column)))
                && self.width.is_some_and(|width| width > 1 && self.cells(next.text, 0) >= width);
            ahead.rest = next;
            ahead.breaks += 1;
        };
        // Two whole rows are more likely than a cell that looks like them, unless its row goes on as it must.
        let later_cells = self.count_delimiters(ahead.rest.skip(length).text);
        if has_whole_rows && (later_cells == 0 || self.width != Some(column + 1 + later_cells)) {
            return None;
        }
        let content = Slice::new(ahead.lines.text, opener.start + 1..ahead.rest.start + length).trim();
        ahead.rest = self.skip_padding(ahead.rest.skip(length + 1));
        *cursor = ahead;
        let content = content.between("=\"\"", "\"\"").unwrap_or(content);
        Some(Cell { content, escapes })
    }

    /// Returns how many cells a row has that goes on with a text from a column on.
    fn cells(&self, text: &str, column: usize) -> usize {
        column + self.count_delimiters(text) + 1
    }

    fn count_quotes(&self, text: &[u8]) -> usize {
        text.iter().take_while(|byte| **byte == self.quote).count()
    }

    fn ends_cell(&self, rest: Slice<'_>) -> bool {
        self.skip_padding(rest).text.bytes().next().is_none_or(|byte| byte == self.delimiter)
    }

    /// Looks for the closing quote. It stops at any quote that could open another cell, so that no text is searched twice.
    fn closer(&self, line: Slice<'_>, is_first_line: bool, escapes: &mut Escapes) -> Closer {
        let bytes = line.text.as_bytes();
        let mut at = 0;
        let mut has_stray = false;
        let mut is_in_escaped_quotes = false;
        let mut has_doubled = false;
        while let Some(distance) = memchr::memchr(self.quote, &bytes[at..]) {
            let quote = at + distance;
            let before = &line.text[at..quote];
            let backslashes = before.len() - before.trim_end_matches('\\').len();
            // Where quotes are doubled, a backslash before two belongs to the cell's own text, such as JSON.
            let is_doubled = has_doubled && bytes.get(quote + 1) == Some(&self.quote);
            // A path may end in a backslash.
            if !backslashes.is_multiple_of(2)
                && !is_doubled
                && (is_in_escaped_quotes || !self.ends_cell(line.skip(quote + 1)))
            {
                is_in_escaped_quotes = !is_in_escaped_quotes;
                *escapes = Escapes::Backslash;
                at = quote + 1;
                continue;
            }
            let quotes = self.count_quotes(&bytes[quote..]);
            at = quote + quotes;
            let is_lone = !quotes.is_multiple_of(2);
            if (is_lone || has_stray) && self.ends_cell(line.skip(at)) {
                return Closer::At(at - 1);
            }
            let before = before.trim_end_matches(|c| c == '=' || self.is_padding(c));
            if is_lone && (!is_first_line || before.as_bytes().last() == Some(&self.delimiter)) {
                return Closer::Never;
            }
            has_stray |= is_lone;
            has_doubled |= !is_lone;
        }
        if has_stray { Closer::Never } else { Closer::Later }
    }

    /// Mends a row that is too long because a cell such as `Elm Rd 7, Leeds` has no quotes.
    fn join_phrases<'t>(&self, cells: &mut Vec<Cell<'t>>, text: &'t str) {
        let mut excess = self.width.map_or(0, |width| cells.len().saturating_sub(width));
        if excess == 0 || self.is_spaced {
            return;
        }
        cells.dedup_by(|next, kept| {
            let between = &text.as_bytes()[kept.content.end()..next.content.start];
            let is_phrase = excess > 0 && between == [self.delimiter, b' '];
            if is_phrase {
                kept.content = Slice::new(text, kept.content.start..next.content.end());
                excess -= 1;
            }
            is_phrase
        });
    }
}
