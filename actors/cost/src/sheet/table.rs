//! Finds a sheet's delimiter, headings and rows, and refuses a row whose cells may be under the wrong headings.

use std::collections::BTreeSet;

use super::{
    labels::{Labels, is_one_amount},
    record::{Locale, Record},
};
use crate::{dimension, money, number};

const DELIMITERS: [u8; 3] = *b"\t;,";
/// Columns for people, which are not read.
const NOTES: [&str; 6] = ["description", "note", "notes", "comment", "comments", "remarks"];
const NUMBERS: [&str; 7] = ["price", "per", "above", "monthly_above", "quantity", "cost", "unit_cost"];
/// What a spreadsheet saves in place of a formula's value.
const FORMULA_ERRORS: [&str; 8] =
    ["#N/A", "#REF!", "#VALUE!", "#DIV/0!", "#NAME?", "#NUM!", "#NULL!", "#ERROR!"];
/// What is copied from web pages with a name, and can't be seen.
const INVISIBLE: [char; 5] = ['\u{feff}', '\u{200b}', '\u{200e}', '\u{200f}', '\u{2060}'];
/// How far down the headings are looked for, to say that rows above them are in the way.
const TITLE_ROWS: usize = 20;

/// The columns that a sheet may have, beside notes.
pub(super) struct Columns {
    pub(super) required: &'static [&'static str],
    pub(super) optional: &'static [&'static str],
    /// The optional ones that every row fills if any does.
    pub(super) all_or_none: &'static [&'static str],
}

struct Table {
    delimiter: u8,
    headings: Vec<String>,
    /// Those that aren't empty.
    rows: Vec<Row>,
}

struct Row {
    number: usize,
    cells: Vec<String>,
    /// The places of the cells that were in quotes.
    quoted: Vec<usize>,
}

/// Visits the rows.
pub(super) fn read(
    text: &str,
    columns: &Columns,
    currency: &str,
    known: &Labels,
    mut visit: impl FnMut(&Record<'_>) -> Result<(), String>,
) -> Result<(), String> {
    let table = Table::parse(text)?;
    table.check_headings(columns)?;
    if table.rows.is_empty() {
        return Err("it has no rows".into());
    }
    let locale = table.locale(currency);
    let labels = table.labels(known, currency);
    for row in &table.rows {
        let visited = table.record(row, columns, &labels, locale).and_then(|record| visit(&record));
        visited.map_err(|why| format!("row {}: {why}", row.number))?;
    }
    columns.all_or_none.iter().try_for_each(|column| table.check_all_or_none(column))
}

impl Table {
    fn parse(text: &str) -> Result<Self, String> {
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
        let is_skipped =
            |line: &str| line.starts_with("sep=") || line.trim_matches([',', ';', '\t', ' ']).is_empty();
        // The reader passes over an empty line, which would shift the rows' numbers.
        let lines = Vec::from_iter(text.lines().map(|line| if is_skipped(line) { " " } else { line }));
        let first = lines.iter().find(|line| line.bytes().any(|byte| DELIMITERS.contains(&byte)));
        let count = |mark: &u8| first.map_or(0, |line| line.matches(char::from(*mark)).count());
        let delimiter = DELIMITERS.into_iter().max_by_key(count).unwrap_or(b',');
        let joined = lines.join("\n");
        let mut reader = csv::ReaderBuilder::new()
            .delimiter(delimiter)
            .has_headers(false)
            .flexible(true)
            .from_reader(joined.as_bytes());
        let mut rows = Vec::new();
        for (record, number) in reader.records().zip(1_usize..) {
            let cells = Vec::from_iter(record.map_err(|error| error.to_string())?.iter().map(cleaned));
            if cells.iter().any(|cell| !cell.is_empty()) {
                let quoted = quoted_cells(lines.get(number - 1).copied().unwrap_or_default());
                rows.push(Row { number, cells, quoted });
            }
        }
        if rows.is_empty() {
            return Err("it is empty".into());
        }
        let headings = rows.remove(0).cells;
        Ok(Self { delimiter, headings: headings.iter().map(|name| dimension(name)).collect(), rows })
    }

    fn check_headings(&self, columns: &Columns) -> Result<(), String> {
        let missing =
            columns.required.iter().find(|column| !self.headings.iter().any(|name| name == *column));
        let has_headings = |cells: &[String]| {
            columns.required.iter().all(|column| cells.iter().any(|cell| dimension(cell) == *column))
        };
        if missing.is_some()
            && let Some(Row { number, .. }) =
                self.rows.iter().take(TITLE_ROWS).find(|row| has_headings(&row.cells))
        {
            return Err(format!("the headings are in row {number}; delete the rows above it"));
        }
        let known = [columns.required, columns.optional].concat();
        for (at, name) in self.headings.iter().enumerate().filter(|(_, name)| !name.is_empty()) {
            let is_known = known.contains(&name.as_str()) || NOTES.contains(&name.as_str());
            if !is_known || self.headings[..at].contains(name) {
                let known = known.join(", ");
                return Err(format!("the column {name:?} is unknown or repeated; the columns are {known}"));
            }
        }
        missing.map_or(Ok(()), |missing| Err(format!("the first line names no column {missing}")))
    }

    /// The file's other numbers say what 1.000 is. If none does, its delimiter decides.
    fn locale<'a>(&self, currency: &'a str) -> Locale<'a> {
        let cells = self.rows.iter().flat_map(|row| self.headings.iter().zip(&row.cells));
        let numbers = cells.filter(|(name, _)| NUMBERS.contains(&name.as_str()));
        let marks = BTreeSet::from_iter(numbers.filter_map(|(_, cell)| number::has_decimal_comma(cell)));
        if marks.len() == 1 {
            return Locale { currency, has_decimal_comma: marks.contains(&true), is_guess: false };
        }
        let is_guess = !marks.is_empty() || self.delimiter != b',';
        Locale { currency, has_decimal_comma: self.delimiter == b';', is_guess }
    }

    fn record<'a>(
        &'a self,
        row: &'a Row,
        columns: &Columns,
        labels: &Labels,
        locale: Locale<'a>,
    ) -> Result<Record<'a>, String> {
        let cells = &row.cells;
        // A quote that isn't closed takes the following rows into its cell.
        if cells.iter().any(|cell| cell.contains('\n')) {
            return Err("a cell has several lines, or a quote is not closed".into());
        }
        self.check_width(cells)?;
        self.check_no_split_number(row, labels, locale.currency)?;
        let named = self.headings.iter().zip(cells).map(|(name, cell)| (name.as_str(), cell.as_str()));
        let record = Record { cells: named.collect(), locale };
        for column in columns.required.iter().chain(columns.optional) {
            let text = record.text(column);
            if text.is_empty() && columns.required.contains(column) {
                return Err(format!("{column} is empty"));
            }
            if FORMULA_ERRORS.contains(&text) {
                return Err(format!("{column} is {text}, the error of a spreadsheet's formula"));
            }
        }
        if !["", locale.currency].contains(&record.text("currency").to_uppercase().as_str()) {
            return Err(format!("the tenant's currency is {}, and the Host converts none", locale.currency));
        }
        Ok(record)
    }

    /// Also refuses a further cell that is empty, and a missing last one: the cell that was split or left out may be any before it.
    fn check_width(&self, cells: &[String]) -> Result<(), String> {
        let cause = match self.delimiter {
            b',' => "a number or a text with a comma, such as 0,05, must be in quotes",
            b';' => "a text with a semicolon must be in quotes",
            _ => "a text with a tab must be in quotes",
        };
        if cells.len() > self.headings.len() {
            return Err(format!(
                "it has {} cells under {} headings; {cause}",
                cells.len(),
                self.headings.len()
            ));
        }
        let named = self.headings.iter().rposition(|name| !name.is_empty()).map_or(0, |last| last + 1);
        if cells.len() < named {
            return Err(format!(
                "it has {} cells under {named} headings; give it every cell, also the empty ones",
                cells.len()
            ));
        }
        if self.headings.iter().zip(cells).any(|(name, cell)| name.is_empty() && !cell.is_empty()) {
            return Err(format!("a cell is under no column; {cause}"));
        }
        Ok(())
    }

    /// Returns the cell at this place and the next without their currency, if a comma may have split a number into them.
    fn halves(&self, row: &Row, at: usize, currency: &str) -> Option<(String, String)> {
        let is_quoted = row.quoted.contains(&at) || row.quoted.contains(&(at + 1));
        if self.delimiter != b',' || is_quoted || !NUMBERS.contains(&self.headings.get(at)?.as_str()) {
            return None;
        }
        let whole = money::without_currency(row.cells.get(at)?, currency);
        let rest = money::without_currency(row.cells.get(at + 1)?, currency);
        Some((whole, rest))
    }

    /// Adds the labels that some row has beyond doubt.
    fn labels(&self, known: &Labels, currency: &str) -> Labels {
        let mut labels = known.clone();
        for row in &self.rows {
            for (at, (column, cell)) in self.headings.iter().zip(&row.cells).enumerate() {
                let halves = at.checked_sub(1).and_then(|before| self.halves(row, before, currency));
                if halves.is_none_or(|(whole, rest)| !is_one_amount(&whole, &rest)) {
                    labels.add(column, cell);
                }
            }
        }
        labels
    }

    /// Refuses what looks like `0,05` without quotes in a row that has room for the further cell.
    fn check_no_split_number(&self, row: &Row, labels: &Labels, currency: &str) -> Result<(), String> {
        for (at, names) in self.headings.windows(2).enumerate() {
            let Some((whole, rest)) = self.halves(row, at, currency) else { continue };
            let is_doubtful = match labels.of(&names[1]) {
                Some(known) => is_one_amount(&whole, &rest) && !known.contains(&row.cells[at + 1]),
                None => is_digits(&whole) && may_continue(&whole, &rest, &names[1]),
            };
            if is_doubtful {
                return Err(format!(
                    "{} and {} look like the one number {whole},{rest}; quotes settle it: write \"{whole},{rest}\" if it is one, or {whole},\"{rest}\" if they are two",
                    names[0], names[1]
                ));
            }
        }
        Ok(())
    }

    /// Refuses an empty cell in a column that other rows fill.
    fn check_all_or_none(&self, column: &str) -> Result<(), String> {
        let Some(at) = self.headings.iter().position(|name| name == column) else { return Ok(()) };
        let is_filled = |row: &Row| row.cells.get(at).is_some_and(|cell| !cell.is_empty());
        match self.rows.iter().find(|row| !is_filled(row)) {
            Some(row) if self.rows.iter().any(is_filled) => Err(format!(
                "row {}: {column} is empty, although other rows have one; fill it in",
                row.number
            )),
            _ => Ok(()),
        }
    }
}

/// Returns the places of a line's cells that are in quotes, if commas part them.
fn quoted_cells(line: &str) -> Vec<usize> {
    let mut quoted = Vec::new();
    let mut at = 0;
    let mut is_inside = false;
    for mark in line.chars() {
        if mark == '"' {
            is_inside = !is_inside;
            if is_inside {
                quoted.push(at);
            }
        } else if mark == ',' && !is_inside {
            at += 1;
        }
    }
    quoted
}

/// Returns whether `rest`, under `column`, is more likely the end of the number before it than a value of its own.
fn may_continue(whole: &str, rest: &str, column: &str) -> bool {
    if let Some((thousands, decimals)) = rest.split_once('.') {
        let is_likely = !NUMBERS.contains(&column);
        return is_likely && thousands.len() == 3 && is_digits(thousands) && is_digits(decimals);
    }
    if !is_digits(rest) {
        return false;
    }
    // A tier may be free. A split price that is read as one has no rate to follow, and is refused for that.
    let is_tier = ["above", "monthly_above"].contains(&column);
    let is_likely = whole == "0" && !is_tier && !["0", "1"].contains(&rest);
    if NUMBERS.contains(&column) {
        return (rest.len() > 1 && rest.starts_with('0')) || (is_likely && rest.len() <= 3);
    }
    // A key or a name may be a number, and a unit or a note hardly is.
    column == "unit" || (rest.len() <= 3 && (is_likely || NOTES.contains(&column)))
}

pub(super) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns a cell without what surrounds it: spaces, invisible marks, and quotes that follow a space or are typographic.
fn cleaned(cell: &str) -> String {
    let cell = cell.trim_matches(|c: char| c.is_whitespace() || INVISIBLE.contains(&c));
    let quoted = cell.strip_prefix(['"', '“', '„']).and_then(|rest| rest.strip_suffix(['"', '”', '“']));
    quoted.unwrap_or(cell).trim().to_owned()
}
