//! Finds a sheet's delimiter, headings and rows, and refuses a row whose cells may be under the wrong headings.

use std::collections::BTreeSet;

use super::record::{Locale, Record};
use crate::{dimension, money, number};

const DELIMITERS: [u8; 3] = [b'\t', b';', b','];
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
}

struct Table {
    delimiter: u8,
    headings: Vec<String>,
    /// Those that aren't empty, each with its number.
    rows: Vec<(usize, Vec<String>)>,
}

/// Visits the rows.
pub(super) fn read(
    text: &str,
    columns: &Columns,
    currency: &str,
    mut visit: impl FnMut(&Record<'_>) -> Result<(), String>,
) -> Result<(), String> {
    let table = Table::parse(text)?;
    table.check_headings(columns)?;
    if table.rows.is_empty() {
        return Err("it has no rows".into());
    }
    let locale = table.locale(currency);
    for (number, cells) in &table.rows {
        let visited = table.record(cells, columns, locale).and_then(|record| visit(&record));
        visited.map_err(|why| format!("row {number}: {why}"))?;
    }
    Ok(())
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
        let text = lines.join("\n");
        let mut reader = csv::ReaderBuilder::new()
            .delimiter(delimiter)
            .has_headers(false)
            .flexible(true)
            .from_reader(text.as_bytes());
        let mut rows = Vec::new();
        for (record, number) in reader.records().zip(1_usize..) {
            let cells = Vec::from_iter(record.map_err(|error| error.to_string())?.iter().map(cleaned));
            if cells.iter().any(|cell| !cell.is_empty()) {
                rows.push((number, cells));
            }
        }
        if rows.is_empty() {
            return Err("it is empty".into());
        }
        let (_, headings) = rows.remove(0);
        Ok(Self { delimiter, headings: headings.iter().map(|name| dimension(name)).collect(), rows })
    }

    fn check_headings(&self, columns: &Columns) -> Result<(), String> {
        let missing =
            columns.required.iter().find(|column| !self.headings.iter().any(|name| name == *column));
        let has_headings = |cells: &[String]| {
            columns.required.iter().all(|column| cells.iter().any(|cell| dimension(cell) == *column))
        };
        if missing.is_some()
            && let Some((number, _)) =
                self.rows.iter().take(TITLE_ROWS).find(|(_, cells)| has_headings(cells))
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
        let cells = self.rows.iter().flat_map(|(_, cells)| self.headings.iter().zip(cells));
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
        cells: &'a [String],
        columns: &Columns,
        locale: Locale<'a>,
    ) -> Result<Record<'a>, String> {
        // A quote that isn't closed takes the following rows into its cell.
        if cells.iter().any(|cell| cell.contains('\n')) {
            return Err("a cell has several lines, or a quote is not closed".into());
        }
        self.check_width(cells)?;
        self.check_no_split_number(cells, locale.currency)?;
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

    /// Also refuses a further cell that is empty: the cell that was split may be any before it.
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
        if self.headings.iter().zip(cells).any(|(name, cell)| name.is_empty() && !cell.is_empty()) {
            return Err(format!("a cell is under no column; {cause}"));
        }
        Ok(())
    }

    /// Refuses what looks like `0,05` without quotes in a row that has room for the further cell.
    fn check_no_split_number(&self, cells: &[String], currency: &str) -> Result<(), String> {
        if self.delimiter != b',' {
            return Ok(());
        }
        let is_short = cells.len() < self.headings.len();
        for (names, pair) in self.headings.windows(2).zip(cells.windows(2)) {
            if !NUMBERS.contains(&names[0].as_str()) {
                continue;
            }
            let whole = money::without_currency(&pair[0], currency);
            let rest = money::without_currency(&pair[1], currency);
            if is_digits(&whole) && may_continue(&whole, &rest, &names[1], is_short) {
                return Err(format!(
                    "{} and {} look like the one number {whole},{rest}; put it in quotes, or write {whole}.0 if they are two",
                    names[0], names[1]
                ));
            }
        }
        Ok(())
    }
}

/// Returns whether `rest`, under `column`, is more likely the end of the number before it than a value of its own.
fn may_continue(whole: &str, rest: &str, column: &str, is_short_row: bool) -> bool {
    if let Some((thousands, decimals)) = rest.split_once('.') {
        return is_short_row && thousands.len() == 3 && is_digits(thousands) && is_digits(decimals);
    }
    if !is_digits(rest) {
        return false;
    }
    // A tier may be free. A split price that is read as one has no rate to follow, and is refused for that.
    let is_tier = ["above", "monthly_above"].contains(&column);
    let is_likely = is_short_row || (whole == "0" && !is_tier && !["0", "1"].contains(&rest));
    if NUMBERS.contains(&column) {
        return (rest.len() > 1 && rest.starts_with('0')) || (is_likely && rest.len() <= 3);
    }
    // A cost centre or a project may be a number, and a unit or a note hardly is.
    column == "unit" || (rest.len() <= 3 && (is_likely || NOTES.contains(&column)))
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns a cell without what surrounds it: spaces, invisible marks, and quotes that follow a space or are typographic.
fn cleaned(cell: &str) -> String {
    let cell = cell.trim_matches(|c: char| c.is_whitespace() || INVISIBLE.contains(&c));
    let quoted = cell.strip_prefix(['"', '“', '„']).and_then(|rest| rest.strip_suffix(['"', '”', '“']));
    quoted.unwrap_or(cell).trim().to_owned()
}
