//! Reads CSV as providers publish it: with comments, headings in a comment, any separator, and spaces before quotes.

use std::{borrow::Cow, fmt};

use csv::{ReaderBuilder, StringRecord};

use super::{
    Column,
    columns::{Columns, Field, SAMPLE_ROWS},
    entry::Entry,
    headings::Role,
    indicator::Indicator,
    quotes::{self, Ending},
    reading::Reading,
    row,
    set::ALWAYS,
    text::{self, DELIMITERS},
};

/// So many titles may precede the headings.
const TITLE_ROWS: usize = 10;
/// So many comments above the first row are searched for the headings.
const HEADING_COMMENTS: usize = 100;
/// A comment with more words between its separators is a sentence.
const HEADING_WORDS: usize = 2;
/// The same, if one of its short cells names indicators: `# IP,Date of Detection,Host`.
const LONG_HEADING_WORDS: usize = 5;
/// The first columns of MISP's export, which can leave out its headings.
const MISP_HEADINGS: [&str; 7] = ["uuid", "event_id", "category", "type", "value", "comment", "to_ids"];
const HIDDEN: Entry = Entry::Skipped("looks like a row, but is inside a quote that an earlier row opens");

pub(super) struct Table {
    csv: Csv,
    headings: Vec<String>,
    /// Which row has the headings, if they aren't in a comment.
    heading_row: Option<usize>,
}

/// A table without its comments, and without the spaces that would hide an opening quote from the CSV parser.
struct Csv {
    text: String,
    delimiter: char,
    /// The start of a row whose quote is never closed, and so hides all later rows.
    unclosed: Option<String>,
    /// The lines inside quoted cells that look like rows.
    hidden: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    StartOfCell,
    Unquoted,
    Quoted,
    AfterQuote,
}

/// The first row of a table with semicolons. It tells a later row whose first cell is empty from a comment.
#[derive(Clone, Copy)]
struct Layout {
    separators: usize,
    /// Whether its headings have a space after each semicolon, as comments do.
    is_spaced: bool,
}

/// Shows a row in an error.
struct Whole<'a>(&'a StringRecord);

/// Returns the separator that the headings or most lines have outside quotes: a tab, or else the one that splits them most evenly.
pub(super) fn delimiter(sample: &[&str]) -> Option<char> {
    let rated = DELIMITERS.into_iter().rev().filter_map(|delimiter| {
        let count = |line: &str| separators(line, delimiter);
        let mut counts: Vec<usize> = sample.iter().copied().map(count).filter(|count| *count > 0).collect();
        counts.sort_unstable();
        let most_even = counts.chunk_by(|a, b| a == b).map(|equal| (equal.len(), equal[0])).max()?;
        // Cells of several lines leave most lines without it.
        let is_in_headings =
            sample.first().is_some_and(|line| line.contains(delimiter) && is_heading_line(line));
        (is_in_headings || counts.len() * 2 > sample.len()).then_some((delimiter, most_even))
    });
    rated.max_by_key(|(delimiter, evenness)| (*delimiter == '\t', *evenness)).map(|(delimiter, _)| delimiter)
}

/// Returns whether a row or comment has the headings of a table of indicators.
pub(super) fn is_heading_line(line: &str) -> bool {
    let cells = Vec::from_iter(line.trim_start_matches('#').split(DELIMITERS));
    cells.len() > 1 && are_clear_headings(&cells)
}

fn are_clear_headings(cells: &[&str]) -> bool {
    cells.iter().all(|cell| count_words(cell) <= LONG_HEADING_WORDS)
        && cells.iter().any(|cell| count_words(cell) <= HEADING_WORDS && Role::of(cell).names_indicators())
}

fn count_words(cell: &str) -> usize {
    cell.split_whitespace().count()
}

fn separators(line: &str, delimiter: char) -> usize {
    line.split('"').step_by(2).map(|part| part.matches(delimiter).count()).sum()
}

impl Layout {
    fn of(line: &str) -> Option<Self> {
        let separators = separators(line, ';');
        let has_headings = !line.starts_with(';') && is_heading_line(line);
        let is_spaced = has_headings && line.contains("; ");
        (separators > 0 && (has_headings || text::is_entry(line))).then_some(Self { separators, is_spaced })
    }

    /// A whole row that is commented out has one separator too many.
    fn is_row(self, line: &str) -> bool {
        line.starts_with(';')
            && (self.is_spaced || !line.starts_with("; "))
            && separators(line, ';') <= self.separators
            && line.contains(char::is_alphanumeric)
    }
}

impl Table {
    pub(super) fn new(text: &str, delimiter: char) -> Self {
        let csv = Csv::new(text, delimiter);
        let start = Vec::from_iter(csv.rows().take(TITLE_ROWS + 2));
        let position = start.iter().position(|row| row.len() > 1).unwrap_or(0);
        let Some(first) = start.get(position) else {
            return Self { csv, headings: Vec::new(), heading_row: None };
        };
        if is_misp_attribute(first) {
            return Self { csv, headings: MISP_HEADINGS.map(str::to_owned).into(), heading_row: None };
        }
        // A lone row of words may be an error message.
        let is_table =
            start.len() > position + 1 || first.iter().any(|cell| Role::of(cell).names_indicators());
        let in_comment = headings_in_comment(text, delimiter, first.len());
        let is_clear = |row: &StringRecord| are_clear_headings(&Vec::from_iter(row));
        // Below a comment with clear headings, a row of other words is a damaged entry.
        let is_entry = in_comment.as_ref().is_some_and(is_clear) && !is_clear(first);
        if is_table && !is_entry && first.iter().all(is_heading) {
            return Self { csv, headings: names(first), heading_row: Some(position) };
        }
        Self { csv, headings: in_comment.as_ref().map(names).unwrap_or_default(), heading_row: None }
    }

    pub(super) fn has_headings(&self) -> bool {
        !self.headings.is_empty()
    }

    /// Returns whether it has headings that can't be a remark in a comment.
    pub(super) fn has_clear_headings(&self) -> bool {
        self.heading_row.is_some() || self.headings.iter().any(|heading| Role::of(heading).names_indicators())
    }

    pub(super) fn columns(&self, column: Option<&Column>) -> Result<Columns, String> {
        let rows = Vec::from_iter(self.rows().take(SAMPLE_ROWS));
        Columns::new(&Vec::from_iter(rows.iter().map(|cells| self.fields(cells))), column)
    }

    pub(super) fn read(&self, columns: &Columns, reading: &mut Reading) -> Result<(), String> {
        if let Some(start) = &self.csv.unclosed {
            return Err(format!("a quote in it is never closed: {start}"));
        }
        for line in &self.csv.hidden {
            reading.add(HIDDEN, &ALWAYS, line)?;
        }
        self.rows()
            .try_for_each(|cells| row::read(&self.fields(&cells), &Whole(&cells), ALWAYS, columns, reading))
    }

    fn rows(&self) -> impl Iterator<Item = StringRecord> {
        let heading_row = self.heading_row;
        let numbered = self.csv.rows().enumerate();
        numbered.filter(move |(position, _)| Some(*position) != heading_row).map(|(_, cells)| cells)
    }

    fn fields<'a>(&'a self, cells: &'a StringRecord) -> Vec<Field<'a>> {
        let name = |position: usize| match self.headings.get(position) {
            Some(heading) if !heading.is_empty() => Cow::Borrowed(heading.as_str()),
            _ => Cow::Owned((position + 1).to_string()),
        };
        cells
            .iter()
            .enumerate()
            .map(|(position, cell)| Field { name: name(position), text: cell.into() })
            .collect()
    }
}

impl State {
    /// Appends a line to `tidy`, without the spaces before its cells. Returns where in `tidy` it opens a quote that it doesn't close.
    fn copy(&mut self, line: &str, delimiter: char, tidy: &mut String) -> Option<usize> {
        let mut opening = None;
        for c in line.chars() {
            *self = match (*self, c) {
                (Self::Quoted, '"') => Self::AfterQuote,
                (Self::Quoted, _) | (Self::AfterQuote, '"') => Self::Quoted,
                (Self::StartOfCell, '"') => {
                    opening = Some(tidy.len());
                    Self::Quoted
                }
                (Self::StartOfCell, ' ') => continue,
                _ if c == delimiter => Self::StartOfCell,
                _ => Self::Unquoted,
            };
            tidy.push(c);
        }
        if *self == Self::Quoted { opening } else { None }
    }
}

impl Csv {
    fn new(text: &str, delimiter: char) -> Self {
        let mut tidy = String::with_capacity(text.len());
        let mut state = State::StartOfCell;
        let mut start_of_row = "";
        let mut layout = None;
        let mut hidden = Vec::new();
        let mut lines = text::lines(text);
        while let Some(line) = lines.next() {
            if state != State::Quoted {
                if delimiter == ';' && layout.is_none() {
                    layout = Layout::of(line);
                }
                if !text::is_entry(line) && !layout.is_some_and(|layout: Layout| layout.is_row(line)) {
                    continue;
                }
                state = State::StartOfCell;
                start_of_row = line;
            }
            if let Some(opening) = state.copy(line, delimiter, &mut tidy) {
                match Ending::among(lines.clone(), delimiter) {
                    Ending::Closed { lines: count } => {
                        let rows = quotes::hidden_rows(line, lines.clone().take(count), delimiter);
                        hidden.extend(rows.into_iter().map(str::to_owned));
                    }
                    Ending::Stray => {
                        let rest = tidy.split_off(opening);
                        tidy.push_str(&rest.replace('"', ""));
                        state = State::Unquoted;
                    }
                    Ending::Never => {}
                }
            }
            tidy.push('\n');
        }
        let unclosed = (state == State::Quoted).then(|| text::quote(start_of_row));
        Self { text: tidy, delimiter, unclosed, hidden }
    }

    fn rows(&self) -> impl Iterator<Item = StringRecord> {
        let mut builder = ReaderBuilder::new();
        builder.has_headers(false).flexible(true).delimiter(self.delimiter as u8);
        // UTF-8 in memory, with rows of any length, gives no error.
        builder.from_reader(self.text.as_bytes()).into_records().map_while(Result::ok)
    }
}

/// Returns the nearest comment above the first row that has a heading for each column.
fn headings_in_comment(text: &str, delimiter: char, columns: usize) -> Option<StringRecord> {
    let comments = Vec::from_iter(text::lines(text).take_while(|line| !text::is_entry(line)));
    let filled = comments.into_iter().rev().filter(|line| !line.is_empty());
    let mut rows = filled.take(HEADING_COMMENTS).filter_map(|line| comment_row(line, delimiter));
    let is_no_sentence = |row: &StringRecord| {
        row.iter().all(|cell| count_words(cell) <= HEADING_WORDS) || are_clear_headings(&Vec::from_iter(row))
    };
    rows.find(|row| row.len() == columns && row.iter().all(is_heading) && is_no_sentence(row))
}

/// Returns the cells of a comment such as `# id,url` or `# Fields: id,url`.
fn comment_row(line: &str, delimiter: char) -> Option<StringRecord> {
    let content = line.trim_start_matches(['#', ';', '!', '/']);
    let content = content.split_once(": ").map_or(content, |(_, rest)| rest);
    let csv = Csv::new(content, delimiter);
    let mut rows = csv.rows();
    rows.next()
}

fn is_misp_attribute(row: &StringRecord) -> bool {
    let [uuid, event, _, _, _, _, "0" | "1", ..] = Vec::from_iter(row)[..] else { return false };
    uuid.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && event.parse::<u64>().is_ok()
}

fn is_heading(cell: &str) -> bool {
    let cell = cell.trim();
    !cell.starts_with(|c: char| c.is_ascii_digit())
        && cell.chars().all(|c| c.is_alphanumeric() || " _-./()#%?:".contains(c))
        && Indicator::parse(cell).is_none()
        && (count_words(cell) < 2 || cell.split_whitespace().any(|word| Indicator::parse(word).is_none()))
}

fn names(headings: &StringRecord) -> Vec<String> {
    headings.iter().map(|heading| heading.trim().to_owned()).collect()
}

impl fmt::Display for Whole<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Vec::from_iter(self.0.iter()).join(", "))
    }
}
