//! Keeps the earlier lines of a stream that later ones need: a table's header, the keys above an indented line, the start of a card.
//!
//! INVARIANT: what is kept depends on the text alone, and is bounded.

use aesp_data_types::keys::{Keys, MAX_KEY_BYTES};

const MAX_HEADER_BYTES: usize = 4_096;
/// A heading may be a question, but a longer cell is prose.
const MAX_HEADING_WORDS: usize = 16;
const MAX_KEY_WORDS: usize = 4;
/// So many lines in a row that are no rows end a table.
const MAX_MISSES: usize = 8;
const MAX_PARENTS: usize = 8;
const MAX_PARENT_BYTES: usize = 160;
/// How many times longer than a row the lines are that it is scanned with, so that time stays linear.
const MAX_RATIO: usize = 64;
const DELIMITERS: [&str; 6] = ["\t", "|", "│", ";", ",", "  "];
const OPENERS: [&str; 5] = ["BEGIN:VCARD", "BEGIN:VCALENDAR", "BEGIN:VEVENT", "MSH|", "kind: Secret"];
const CLOSERS: [&str; 3] = ["END:VCARD", "END:VCALENDAR", "---"];

struct Line {
    /// In the running text.
    start: usize,
    /// With its line break.
    text: String,
}

struct Table {
    /// The header, and the rule or the `VALUES` below it.
    head: Vec<Line>,
    /// Empty for a single column.
    delimiter: &'static str,
    /// The row with the most findings, which shows what the columns hold.
    example: Option<Line>,
    example_findings: usize,
    misses: usize,
}

#[derive(Default)]
pub(crate) struct Lead {
    table: Option<Table>,
    /// The line that says which format or section follows.
    opener: Option<Line>,
    /// The lines that the next may be indented below, outermost first.
    parents: Vec<Line>,
}

impl Line {
    fn indent(&self) -> usize {
        indent(&self.text)
    }
}

/// An item of a YAML list may stand in its key's column.
fn indent(line: &str) -> usize {
    let content = line.trim_start_matches([' ', '\t']);
    line.len() - content.len() + usize::from(content.starts_with("- "))
}

impl Table {
    fn is_row(&self, line: &str) -> bool {
        let has_cells = line.contains(self.delimiter) || line.contains('\t');
        has_cells && !line.trim_ascii().is_empty() && self.head[0].text.len() <= MAX_RATIO * line.len()
    }

    fn add_row(&mut self, start: usize, row: &str, findings: usize) {
        self.misses = 0;
        let is_better = self.example.is_none() || findings > self.example_findings;
        if is_better && row.len() <= MAX_HEADER_BYTES && row.matches('"').count().is_multiple_of(2) {
            self.example = Some(Line { start, text: row.into() });
            self.example_findings = findings;
        }
    }
}

impl Lead {
    /// Returns whether the last line was a table's, so that the next is likely a row.
    pub(crate) fn is_in_table(&self) -> bool {
        self.table.as_ref().is_some_and(|table| table.misses == 0)
    }

    pub(crate) fn bytes(&self) -> usize {
        let table = self.table.iter().flat_map(|table| table.head.iter().chain(&table.example));
        table.chain(&self.opener).chain(&self.parents).map(|line| line.text.len()).sum()
    }

    /// Returns the lines before an offset that a unit is scanned with.
    pub(crate) fn before(&self, offset: usize, unit: &str) -> String {
        if unit.trim_ascii().is_empty() {
            return String::new();
        }
        let indent = indent(unit);
        let mut lines: Vec<_> =
            self.parents.iter().filter(|parent| parent.indent() < indent).chain(&self.opener).collect();
        if let Some(table) = self.table.as_ref().filter(|table| table.is_row(unit)) {
            lines.extend(&table.head);
            lines.extend(table.example.iter().filter(|row| row.text.len() <= MAX_RATIO * unit.len()));
        }
        lines.sort_by_key(|line| line.start);
        lines.dedup_by_key(|line| line.start);
        lines.iter().filter(|line| line.start < offset).map(|line| line.text.as_str()).collect()
    }

    /// Notes a whole line, and how many findings it had.
    pub(crate) fn note(&mut self, keys: &Keys, start: usize, line: &str, findings: usize) {
        self.note_table(keys, start, line, findings);
        let content = line.trim_ascii();
        if content.is_empty() {
            return;
        }
        let indent = indent(line);
        self.parents.retain(|parent| parent.indent() < indent);
        if line.len() > MAX_PARENT_BYTES {
            return;
        }
        let is_section =
            indent == 0 && content.starts_with('[') && content.ends_with(']') && !content.contains(',');
        if is_section || OPENERS.iter().any(|opener| content.starts_with(opener)) {
            self.opener = Some(Line { start, text: line.into() });
        } else if CLOSERS.contains(&content) {
            self.opener = None;
        }
        let is_element = content.starts_with('<') && !content.contains("</") && !content.ends_with("/>");
        let opens = content.ends_with([':', '{', '[', '(', '|']) || content.starts_with("- ") || is_element;
        if opens && self.parents.len() < MAX_PARENTS {
            self.parents.push(Line { start, text: line.into() });
        }
    }

    fn note_table(&mut self, keys: &Keys, start: usize, line: &str, findings: usize) {
        // A row may have one cell that reads as a key.
        let least_keys = if self.is_in_table() { 2 } else { 1 };
        if findings == 0
            && let Some(delimiter) = header_delimiter(keys, line, least_keys)
        {
            let head = vec![Line { start, text: line.into() }];
            self.table = Some(Table { head, delimiter, example: None, example_findings: 0, misses: 0 });
            return;
        }
        let Some(table) = &mut self.table else { return };
        let content = line.trim_ascii();
        let is_rule = content.contains(['-', '=', '─']) && !content.contains(char::is_alphanumeric);
        if is_rule || content.eq_ignore_ascii_case("values") {
            if table.example.is_none() && table.head.len() == 1 && line.len() <= 4 * table.head[0].text.len()
            {
                table.head.push(Line { start, text: line.into() });
            }
        } else if table.is_row(line) {
            table.add_row(start, line, findings);
        } else {
            table.misses += 1;
            if table.misses >= MAX_MISSES || table.delimiter.is_empty() {
                self.table = None;
            }
        }
    }
}

/// Returns what separates a line's cells, if so many of them are known keys and all may be headings.
fn header_delimiter(keys: &Keys, line: &str, least_keys: usize) -> Option<&'static str> {
    let line = line.trim_ascii();
    if line.len() > MAX_HEADER_BYTES
        || line.contains(['=', '{', '<', '@'])
        || line.contains(": ")
        || line.ends_with(['.', ':'])
    {
        return None;
    }
    let is_single = !line.contains(' ');
    let delimiter =
        DELIMITERS.into_iter().find(|delimiter| line.contains(delimiter)).or(is_single.then_some(""))?;
    let mut known = 0;
    let separator = if delimiter.is_empty() { "\n" } else { delimiter };
    // The columns of an `INSERT` stand in brackets.
    for cell in line.split(separator).flat_map(|cell| cell.split(['(', ')'])).map(str::trim_ascii) {
        if cell.len() > 2 * MAX_KEY_BYTES || cell.split(' ').count() > MAX_HEADING_WORDS {
            return None;
        }
        let is_short = cell.split(' ').count() <= MAX_KEY_WORDS;
        known += usize::from(is_short && keys.read(cell.as_bytes()).is_field());
    }
    (known >= least_keys).then_some(delimiter)
}
