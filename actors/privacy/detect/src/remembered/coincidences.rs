//! Drops the hidden values that a text has by chance: the heading `Price`, the colour `Brown`, the day of a log.
//!
//! Such a mask spoils the text, and its neighbours may tell what the token stands for.

use std::ops::Range;

use aesp_data_types::rule::is_among;
use aesp_records::{is_program, table_around};
use aesp_scan::{Basis, Hit};
use aesp_values::{everyday::is_everyday, key_words::words, plausible};
use ahash::AHashSet;

use super::{DATE_OF_BIRTH, PERSON};

/// Headings that say what a column has, and that no query gives to a column of people.
#[rustfmt::skip]
const PROPERTIES: [&str; 12] =
    ["color", "colour", "size", "status", "month", "season", "direction", "material", "finish", "category", "side", "priority"];
#[rustfmt::skip]
const EVENTS: [&str; 10] = ["day", "date", "created", "updated", "modified", "ordered", "shipped", "due", "paid", "timestamp"];
const HTTP_METHODS: [&str; 4] = ["GET", "HEAD", "POST", "PUT"];
const METHODS_BYTES: usize = 16;
/// So many other dates show that a column isn't of the hidden ones.
const MIN_OTHER_DATES: usize = 2;

/// Removes them from a text's hits, which are in order.
pub(crate) fn drop_from(text: &str, hits: &mut Vec<Hit<'_>>) {
    if !hits.iter().any(|hit| is_doubtful(text, hit)) {
        return;
    }
    let mut dropped = AHashSet::new();
    let mut floor = 0;
    for hit in hits.iter().filter(|hit| is_doubtful(text, hit)) {
        if hit.start >= floor
            && let Some(table) = table_around(text, hit.start..hit.end, floor)
        {
            floor = table.end;
            dropped.extend(Table { text, rows: &table.rows, hits }.coincidences());
        }
    }
    let is_code = hits.iter().all(|hit| is_doubtful(text, hit)) && is_program(text);
    hits.retain(|hit| {
        let is_by_chance = || {
            dropped.contains(&hit.start)
                || is_http_method(text, hit)
                || begins_moment(&text[hit.end..])
                || (is_code && is_word_in_quotes(text, hit))
        };
        !(is_doubtful(text, hit) && is_by_chance())
    });
}

fn is_doubtful(text: &str, hit: &Hit<'_>) -> bool {
    let value = &text[hit.start..hit.end];
    hit.basis == Basis::Remembered
        && if hit.data_type.name == PERSON || hit.is_location() {
            is_everyday(value)
        } else {
            hit.data_type.name == DATE_OF_BIRTH
        }
}

fn is_word_in_quotes(text: &str, hit: &Hit<'_>) -> bool {
    hit.data_type.name == PERSON
        && text[..hit.start].ends_with(['"', '\''])
        && text[hit.end..].starts_with(['"', '\''])
}

/// Returns whether `HEAD` or `POST` stands near another method.
fn is_http_method(text: &str, hit: &Hit<'_>) -> bool {
    let own = &text[hit.start..hit.end];
    let start = text.ceil_char_boundary(hit.start.saturating_sub(METHODS_BYTES));
    let near = &text[start..text.floor_char_boundary(hit.end + METHODS_BYTES)];
    HTTP_METHODS.contains(&own) && HTTP_METHODS.iter().any(|method| *method != own && near.contains(method))
}

/// Returns whether the text after a date has a time with seconds. Midnight has none in any time zone.
fn begins_moment(rest: &str) -> bool {
    matches!(rest.as_bytes(), [b'T' | b' ', _, _, b':', _, _, b':', tens @ b'0'..=b'5', ones @ b'0'..=b'9', ..] if [*tens, *ones] != *b"00")
}

struct Table<'a, 'd> {
    text: &'a str,
    rows: &'a [Vec<Range<usize>>],
    hits: &'a [Hit<'d>],
}

impl Table<'_, '_> {
    fn hit_in(&self, cell: &Range<usize>) -> Option<&Hit<'_>> {
        self.hits
            .get(self.hits.partition_point(|hit| hit.end <= cell.start))
            .filter(|hit| hit.start < cell.end)
    }

    fn column(&self, column: usize) -> impl Iterator<Item = &Range<usize>> {
        let is_rule = |cell: &Range<usize>| self.text[cell.clone()].contains("--");
        self.rows[1..].iter().map(move |row| &row[column]).filter(move |cell| !is_rule(cell))
    }

    /// Returns whether the first row has only words, above a rule or a column of numbers.
    fn has_header(&self) -> bool {
        let is_number = |cell: &Range<usize>| {
            self.text[cell.clone()]
                .trim_start_matches(['$', '€', '£'])
                .starts_with(|first: char| first.is_ascii_digit())
        };
        let is_heading = |cell: &Range<usize>| {
            !is_number(cell) && self.hit_in(cell).is_none_or(|hit| is_doubtful(self.text, hit))
        };
        let heads_numbers = |column: usize| {
            !self.rows[0][column].is_empty()
                && self.column(column).next().is_some()
                && self.column(column).all(is_number)
        };
        let is_rule =
            |row: &Vec<Range<usize>>| row.iter().any(|cell| self.text[cell.clone()].contains("---"));
        self.rows[0].iter().all(is_heading)
            && (self.rows.get(1).is_some_and(is_rule) || (0..self.rows[0].len()).any(heads_numbers))
    }

    /// Returns where the cells begin that are headings, or whose heading says that they are nobody's.
    fn coincidences(&self) -> Vec<usize> {
        if !self.has_header() {
            return Vec::new();
        }
        let columns = (0..self.rows[0].len()).filter(|column| self.is_impersonal(*column));
        self.rows[0]
            .iter()
            .chain(columns.flat_map(|column| self.column(column)))
            .map(|cell| cell.start)
            .collect()
    }

    fn is_impersonal(&self, column: usize) -> bool {
        let heading = &self.text[self.rows[0][column].clone()];
        let has = |list: &[&str]| words(heading).any(|word| is_among(list, word));
        let is_other_date = |cell: &&Range<usize>| {
            self.hit_in(cell).is_none() && plausible::is_date(&self.text[(*cell).clone()])
        };
        has(&PROPERTIES)
            || (has(&EVENTS) && self.column(column).filter(is_other_date).count() >= MIN_OTHER_DATES)
    }
}
