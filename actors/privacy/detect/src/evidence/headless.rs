//! Finds the names in rows without a header, by the identifiers beside them.
//!
//! Products and places are capitalised too. So a column counts only if the rows' mail addresses spell it, if it has full names where a
//! list of contacts has them, if it has common given names, or if dates of birth or streets follow it.

mod addresses;
mod details;
mod odd_numbers;

use std::{ops::Range, sync::LazyLock};

use aesp_decode::{
    classes::Classes,
    words::{run_end, run_start},
};
use aesp_records::{Event, HeadlessTable, table_around};
use aesp_scan::Hit;
use aesp_values::{
    everyday,
    given_names::{self, letters},
    mailbox::Mailbox,
    names, passwords, plausible, things,
};
use ahash::AHashSet;
use memchr::memmem::Finder;

use super::{certainty::WELL_FORMED, unlisted};

pub(super) const CONFIDENCE: f32 = 0.85;
/// In fewer rows, the values of any column may all differ.
const MIN_DISTINCT_ROWS: usize = 3;
const MAX_NAME_BYTES: usize = 48;
const MAX_STRING_BYTES: usize = 1_024;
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

/// Returns whether one line may be a row with a date of birth, as `tail` returns it without its line break.
#[inline]
pub(super) fn may_be_row(line: &str, classes: Classes) -> bool {
    classes.has(Classes::CAPITAL)
        && classes.has(Classes::DIGIT)
        && memchr::memchr3_iter(b',', b';', b'|', line.as_bytes()).nth(1).is_some()
        && line.contains("19")
}

/// Returns the personal values and passwords in the rows that have no key among a text's records. `identifiers` are in order.
pub(super) fn personal_cells<'d>(text: &str, events: &[Event<'_>], identifiers: &[Hit<'d>]) -> Vec<Cell<'d>> {
    let keyed_end = |event: &Event<'_>| match event {
        Event::Value(value) if value.key.as_ref().is_some_and(|key| !key.is_empty()) => Some(value.span.end),
        _ => None,
    };
    let mut keyed_ends: Vec<_> = events.iter().filter_map(keyed_end).collect();
    keyed_ends.sort_unstable();
    let mut cells = Vec::new();
    let mut floor = 0;
    let mut anchors: Vec<_> = identifiers.iter().map(|hit| hit.start..hit.end).collect();
    if identifiers.iter().all(|hit| hit.confidence < WELL_FORMED) {
        anchors.extend(telling_cells(text));
        anchors.extend(aligned_birth_dates(text));
        anchors.sort_by_key(|anchor| anchor.start);
    }
    // An anchor may have a value's quotes and brackets too.
    let has_key = |anchor: &Range<usize>| {
        keyed_ends
            .get(keyed_ends.partition_point(|end| *end <= anchor.start))
            .is_some_and(|end| *end <= anchor.end)
    };
    for anchor in anchors.into_iter().filter(|anchor| !has_key(anchor)) {
        let string = string_around(text, &anchor, &keyed_ends).unwrap_or(0..text.len());
        if anchor.start >= floor
            && let Some(found) = table_around(&text[..string.end], anchor, floor.max(string.start))
        {
            floor = found.end;
            if is_hl7_segment(text, &found) {
                continue;
            }
            let table = Table::new(text, found, identifiers, &keyed_ends);
            cells.extend(table.personal_cells());
            cells.extend(table.odd_numbers(identifiers));
        }
    }
    cells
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
    let delimiters =
        memchr::memchr3_iter(b',', b';', b'\t', bytes).filter(|at| is_tight(at) || parts_strings(at));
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
