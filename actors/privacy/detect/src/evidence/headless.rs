//! Finds the names in rows without a header, by the identifiers beside them.
//!
//! Products and places are capitalised too. So a column counts only if the rows' mail addresses spell it, if it has full names where a
//! list of contacts has them, if it has common given names, or if dates of birth or streets follow it.

mod addresses;
mod details;
mod odd_numbers;
mod search;

use std::ops::Range;

use aesp_records::HeadlessTable;
use aesp_scan::Hit;
use aesp_values::{
    everyday,
    given_names::{self, letters},
    mailbox::Mailbox,
    names, plausible, things,
};
use ahash::AHashSet;

pub(super) use self::search::{may_be_row, personal_cells};
use super::{certainty::WELL_FORMED, unlisted};

pub(super) const CONFIDENCE: f32 = 0.85;
/// In fewer rows, the values of any column may all differ.
const MIN_DISTINCT_ROWS: usize = 3;
/// A later date is more likely that of an order or a contract.
const BIRTH_YEARS: Range<u16> = 1900..2010;

pub(super) struct Cell<'d> {
    pub(super) span: Range<usize>,
    pub(super) data_type: &'d str,
}

/// Returns whether a hit names one person. As a whole cell, a national phone number is certain enough.
pub(super) fn is_identifier(hit: &Hit<'_>) -> bool {
    hit.data_type.identifies && (hit.confidence >= WELL_FORMED || hit.data_type.name == "PHONE_NUMBER")
}

fn is_given(value: &str) -> bool {
    unlisted::may_be_name(value) && given_names::has_given_name(value)
}

fn may_be_birth_date(value: &str) -> bool {
    let is_year = |part: &str| part.parse().is_ok_and(|year| BIRTH_YEARS.contains(&year));
    is_date(value) && value.split(['-', '.', '/', ',']).any(is_year)
}

/// A tuple's cell may be the arguments of Python's `date`.
fn is_date(value: &str) -> bool {
    plausible::is_date(value) || (value.contains(", ") && plausible::is_date(&value.replace(", ", "-")))
}

struct Row {
    cells: Vec<Range<usize>>,
    /// The column of its first identifier.
    identifier: Option<usize>,
    mailbox: Option<Mailbox>,
}

struct Table<'t> {
    text: &'t str,
    rows: Vec<Row>,
    /// The order of the columns says nothing in prose, nor below headings that name no person.
    is_order_evidence: bool,
}

fn is_name(value: &str) -> bool {
    plausible::name(value)
        && plausible::leading_name(value) == value
        && (value.contains(' ') || !value.starts_with(char::is_lowercase))
        && !things::names_thing(value)
        && !names::is_salutation(value)
}

/// In a column of names, one may be in lower case.
fn is_among_names(value: &str) -> bool {
    let is_word = || value.len() > 2 && value.chars().all(char::is_lowercase) && plausible::present(value);
    // `Catherine ""Carrie"" Johnston`
    let has_nickname = || value.contains('"') && is_name(&value.replace('"', ""));
    is_name(value) || has_nickname() || (is_word() && !everyday::is_stand_in(value))
}

fn is_amount(value: &str) -> bool {
    let number = value.trim_matches(|sign: char| !sign.is_ascii_digit()).as_bytes();
    matches!(number, [.., b'.' | b',', _, _]) && !plausible::is_date(value)
}

impl Row {
    fn new(text: &str, cells: Vec<Range<usize>>, identifiers: &[Hit<'_>]) -> Self {
        let mut identifier = None;
        let mut mailbox = None;
        for (column, cell) in cells.iter().enumerate() {
            // The start of a phone number may have been taken for a margin.
            let found = identifiers.binary_search_by_key(&cell.end, |hit| hit.end);
            if !cell.is_empty() && found.is_ok_and(|index| identifiers[index].start <= cell.start) {
                identifier.get_or_insert(column);
                mailbox = mailbox.or_else(|| Mailbox::of(&text[cell.clone()]));
            }
        }
        Self { cells, identifier, mailbox }
    }

    fn may_be_header(&self, text: &str) -> bool {
        let is_heading = |cell: &Range<usize>| !cell.is_empty() && !plausible::has_digit(&text[cell.clone()]);
        self.identifier.is_none() && self.cells.iter().all(is_heading)
    }

    /// Returns whether it has at most a first cell, as a spreadsheet saves a title.
    fn is_padded_title(&self) -> bool {
        self.identifier.is_none() && self.cells.len() > 1 && self.cells[1..].iter().all(Range::is_empty)
    }

    /// Returns whether it has words with gaps between them, as a spreadsheet saves the merged headings of several columns.
    fn may_group_columns(&self, text: &str) -> bool {
        let is_heading = |cell: &str| !plausible::has_digit(cell) && !is_given(cell);
        self.identifier.is_none()
            && self.cells.iter().any(Range::is_empty)
            && self.cells.iter().all(|cell| is_heading(&text[cell.clone()]))
    }

    fn is_rule(&self, text: &str) -> bool {
        let texts = || self.cells.iter().map(|cell| &text[cell.clone()]);
        texts().all(|cell| cell.trim_matches(['-', ':']).is_empty())
            && texts().any(|cell| cell.contains("--"))
    }

    fn has_keys(&self, keyed_ends: &[usize]) -> bool {
        self.cells.iter().any(|cell| keyed_ends.binary_search(&cell.end).is_ok())
    }
}

impl<'t> Table<'t> {
    fn new(text: &'t str, found: HeadlessTable, identifiers: &[Hit<'_>], keyed_ends: &[usize]) -> Self {
        let mut rows: Vec<_> =
            found.rows.into_iter().map(|cells| Row::new(text, cells, identifiers)).collect();
        let titles =
            rows.iter().take_while(|row| row.is_padded_title() || row.may_group_columns(text)).count();
        let has_name = |row: &Row| row.cells.iter().any(|cell| is_given(&text[cell.clone()]));
        if rows.get(titles).is_some_and(|row| row.may_be_header(text) && !has_name(row)) {
            rows.drain(..titles);
        }
        let heads =
            |next: &Row| next.is_rule(text) || (next.has_keys(keyed_ends) && !rows[0].has_keys(keyed_ends));
        let has_header =
            rows[0].may_be_header(text) || (rows[0].identifier.is_none() && rows.get(1).is_some_and(heads));
        rows.drain(..usize::from(has_header));
        rows.retain(|row| !row.is_rule(text));
        let has_contacts = || {
            (rows.len() >= MIN_DISTINCT_ROWS || rows[0].cells.len() > 2)
                && rows.iter().all(|row| row.mailbox.is_some())
        };
        let is_list = rows.len() > 1
            && rows.iter().all(|row| row.identifier.is_some())
            && (rows.iter().any(has_name) || has_contacts());
        Self { text, rows, is_order_evidence: !has_header && (is_list || !found.may_be_prose) }
    }

    fn cell(&self, row: &Row, column: usize) -> &'t str {
        &self.text[row.cells[column].clone()]
    }

    fn values(&self, column: usize) -> impl Iterator<Item = &'t str> {
        self.rows.iter().map(move |row| self.cell(row, column)).filter(|value| !value.is_empty())
    }

    fn width(&self) -> usize {
        self.rows[0].cells.len()
    }

    /// Returns the cells of a column that pass a test.
    fn cells(
        &self,
        column: usize,
        test: fn(&str) -> bool,
        data_type: &'static str,
    ) -> impl Iterator<Item = Cell<'static>> {
        let spans = self.rows.iter().map(move |row| row.cells[column].clone());
        spans.filter(move |span| test(&self.text[span.clone()])).map(move |span| Cell { span, data_type })
    }

    fn personal_cells(&self) -> Vec<Cell<'static>> {
        if self.rows.is_empty() {
            return Vec::new();
        }
        let mut names = self.name_columns();
        if names.is_empty() {
            names = self.columns_before_details();
        }
        let mut cells = self.password_cells(!names.is_empty());
        let address = self.address_columns();
        if names.is_empty() {
            if self.has_evident_addresses(&address) {
                cells.extend(self.address_cells(&address));
            }
            return cells;
        }
        cells.extend(self.phone_cells());
        for column in names.into_iter().filter(|column| !address.has(*column)) {
            cells.extend(self.cells(column, is_among_names, "PERSON"));
        }
        let births = (0..self.width()).find(|column| self.has_mostly(*column, may_be_birth_date));
        if let Some(column) = births
            && self.is_order_evidence
        {
            cells.extend(self.cells(column, is_date, "DATE_OF_BIRTH"));
        }
        cells.extend(self.address_cells(&address));
        cells
    }

    fn name_columns(&self) -> Vec<usize> {
        let identified = self.rows.iter().filter(|row| row.identifier.is_some()).count();
        let has_identifiers = identified > 0 && 2 * identified >= self.rows.len();
        let spelled = if has_identifiers { self.spelled_columns() } else { Vec::new() };
        if !spelled.is_empty() {
            return spelled;
        }
        let mut columns = if self.is_order_evidence { self.columns_by_given_names() } else { Vec::new() };
        if !has_identifiers {
            return columns;
        }
        let is_full = |column: &usize| {
            self.has_mostly(*column, is_name) && self.has_mostly(*column, plausible::full_name)
        };
        let full = (0..self.width()).find(is_full).filter(|column| self.lists_contacts(*column));
        let mut halves = self.halves_of_names();
        // A town of two words reads as a full name, but follows the names.
        if full.is_some_and(|full| halves.last().is_some_and(|half| *half >= full)) {
            halves.clear();
        }
        columns.extend(halves.into_iter().chain(full));
        columns.sort_unstable();
        columns.dedup();
        columns
    }

    fn spelled_columns(&self) -> Vec<usize> {
        let is_shaped: Vec<_> = (0..self.width()).map(|column| self.has_mostly(column, is_name)).collect();
        let shaped = || (0..self.width()).filter(|column| is_shaped[*column]);
        let mut columns: Vec<_> = shaped().filter(|column| self.is_spelled(*column)).collect();
        // A first name and a surname may each have a column.
        if let [only] = columns[..] {
            columns.extend(shaped().find(|other| other.abs_diff(only) == 1 && self.completes(only, *other)));
        }
        columns
    }

    /// Returns whether two thirds of a column's values pass a test.
    fn has_mostly(&self, column: usize, test: fn(&str) -> bool) -> bool {
        let passed = self.values(column).filter(|value| test(value)).count();
        passed > 0 && 3 * passed >= 2 * self.values(column).count()
    }

    /// Returns whether half of the rows with a mail address pass a test.
    fn half_of_addresses(&self, test: impl Fn(&Row, &Mailbox) -> bool) -> bool {
        let passes = |row: &&Row| row.mailbox.as_ref().is_some_and(|mailbox| test(row, mailbox));
        let passed = self.rows.iter().filter(passes).count();
        passed > 0 && 2 * passed >= self.rows.iter().filter(|row| row.mailbox.is_some()).count()
    }

    /// Returns whether a third of a column's values, and at least so many, have a common given name.
    fn has_given_names(&self, column: usize, least: usize) -> bool {
        let count = self.values(column).filter(|value| is_given(value)).count();
        count >= least && 3 * count >= self.values(column).count()
    }

    /// Returns the first column of common given names, with that of their surnames.
    fn columns_by_given_names(&self) -> Vec<usize> {
        let width = self.width();
        let is_shaped = |column: usize| column < width && self.has_mostly(column, is_name);
        let Some(given) = (0..width).find(|column| is_shaped(*column) && self.has_given_names(*column, 2))
        else {
            return Vec::new();
        };
        if self.has_mostly(given, plausible::full_name) {
            return vec![given];
        }
        let surnames =
            [Some(given + 1), given.checked_sub(1)].into_iter().flatten().find(|column| is_shaped(*column));
        surnames.map(|surnames| vec![given, surnames]).unwrap_or_default()
    }

    /// Returns two neighbouring columns of names, if they stand where a list of contacts has a full name.
    fn halves_of_names(&self) -> Vec<usize> {
        let width = self.width();
        let first =
            (1..width).find(|next| self.has_mostly(next - 1, is_name) && self.has_mostly(*next, is_name));
        match first {
            Some(next)
                if self.rows.len() >= MIN_DISTINCT_ROWS
                    && self.lists_contacts(next - 1)
                    && self.lists_contacts(next) =>
            {
                vec![next - 1, next]
            }
            _ => Vec::new(),
        }
    }

    /// Names repeat by chance, and a diff has a changed row twice.
    fn most_differ(&self, column: usize) -> bool {
        let distinct: AHashSet<_> = self.values(column).collect();
        10 * distinct.len() >= 7 * self.values(column).count()
    }

    fn all_differ(&self, column: usize) -> bool {
        let mut seen = AHashSet::new();
        self.values(column).all(|value| seen.insert(value))
    }

    /// Returns whether the mail addresses are made of a column's values. One row such as `Leeds,leeds@…` doesn't show that.
    fn is_spelled(&self, column: usize) -> bool {
        self.half_of_addresses(|row, mailbox| {
            let name = self.cell(row, column);
            mailbox
                .beside(name)
                .is_some_and(|rest| self.rows.len() > 1 || !rest.is_empty() || name.contains(' '))
        })
    }

    /// Returns whether a column has the other halves of the names in the `spelled` one.
    fn completes(&self, spelled: usize, other: usize) -> bool {
        let may_be_surname = other > spelled
            && (self.has_given_names(spelled, 1)
                || (self.rows.len() >= MIN_DISTINCT_ROWS && self.all_differ(other)));
        self.half_of_addresses(|row, mailbox| {
            let name = self.cell(row, spelled);
            let Some(rest) = mailbox.beside(name) else { return false };
            let fits = if rest.is_empty() {
                may_be_surname
            } else {
                letters(self.cell(row, other)).starts_with(rest)
            };
            fits && !name.contains(' ')
        })
    }

    /// Returns whether different names precede different people's identifiers. An order has its product later, and a catalogue a price.
    fn lists_contacts(&self, column: usize) -> bool {
        let Some(identifier) = self.rows.iter().filter_map(|row| row.identifier).min() else { return false };
        let is_of_roles = self.half_of_addresses(|_, mailbox| mailbox.is_role());
        self.is_order_evidence
            && self.rows.len() > 1
            && column < identifier
            && !is_of_roles
            && !(column..identifier).any(|between| self.has_mostly(between, is_amount))
            && self.most_differ(column)
            && self.most_differ(identifier)
    }
}
