//! Finds the hidden columns of rows that come back without their header, as from an edit's diff, `grep` or `tail`.
//!
//! A city or a card's security code means too little to be sought everywhere. It is remembered as a cell, and counts only by its column.

use std::{ops::Range, sync::Arc};

use aesp_records::{HeadlessTable, table_around};
use aesp_scan::{Basis, Hit, rule_names};
use aesp_values::{
    cells::{bare_number, is_cell_border},
    everyday::{is_distinctive, is_stand_in},
    lists,
    masks::is_masked,
    names, plausible,
};

use super::{CONFIDENCE, Index, PERSON, Remembered, parts};
use crate::{DataType, Detector, Finding, Fingerprint, addressed::is_address_word};

/// Precedes a cell in its fingerprint, so that no other search finds it. Stored fingerprints depend on it.
const MARK: &str = "aespcell ";
const MAX_BYTES: usize = 128;
/// A house number that a comma sets off equals too many counts.
const MAX_HOUSE_BYTES: usize = 3;
/// What stands between the two halves of a name.
const GAPS: [&str; 5] = [", ", ",", " ", "_", "+"];
/// So many cells show a column's type, as the lines of context in a diff do.
const ENOUGH_CELLS: usize = 3;
/// How far the cells of a row lie apart at most, if each has a line.
const NEAR_BYTES: usize = 256;
pub(super) const BY_HEADING: [&str; 4] =
    [rule_names::KEY, rule_names::PARENT, rule_names::RECORD, rule_names::COLUMN];

impl Remembered {
    /// Returns the fingerprint of a name, a place, or a value in a text, that only its key gave away, and that is too common to be sought everywhere.
    #[must_use]
    pub fn cell_fingerprint(&self, finding: &Finding) -> Option<Fingerprint> {
        let is_common = !finding.is_certain || !is_distinctive(&finding.value);
        let is_cell = (finding.start > 0 || matches!(finding.data_type.name.as_str(), PERSON | "LOCATION"))
            && BY_HEADING.contains(&finding.rule);
        // A day or a month alone equals too many ids and counts.
        let is_small_number = finding.value.len() <= 2 && plausible::has_digit(&finding.value);
        let is_absent = finding.data_type.name != PERSON && !plausible::present(&finding.value);
        if is_cell && is_common && !is_small_number && !is_absent {
            self.marked(&finding.value)
        } else {
            None
        }
    }

    /// Returns the fingerprints of a finding's column, and of those parts of a name or an address that are remembered as cells.
    #[must_use]
    pub fn further_fingerprints(&self, finding: &Finding) -> Vec<Fingerprint> {
        let is_house_number = |part: &str| part.len() <= MAX_HOUSE_BYTES && plausible::has_digit(part);
        let cells = parts::of(finding.into())
            .filter(|part| !parts::is_sought_alone(finding.into(), part) && !is_house_number(part));
        let column = finding.column.as_deref().and_then(|name| self.fingerprint(name));
        cells.filter_map(|cell| self.marked(cell)).chain(column).collect()
    }

    fn marked(&self, cell: &str) -> Option<Fingerprint> {
        if cell.len() > MAX_BYTES { None } else { self.fingerprint(&marked(cell)) }
    }

    pub(crate) fn type_of_cell<'d>(&self, detector: &'d Detector, cell: &str) -> Option<&'d Arc<DataType>> {
        let hashes = [self.marked(cell)?.loose, self.fingerprint(cell)?.loose];
        let index = self.read();
        let value = hashes.iter().find_map(|hash| index.values.get(hash))?;
        detector.data_type(&index.type_names[value.data_type])
    }

    pub(super) fn is_name_in_cell(&self, word: &str) -> bool {
        self.marked(word).is_some_and(|cell| self.read().is_person(cell.loose)) && !is_stand_in(word)
    }

    pub(super) fn is_hidden_name(&self, word: &str) -> bool {
        self.is_name_in_cell(word)
            || self.fingerprint(word).is_some_and(|one| self.read().is_person(one.loose))
    }

    /// Reports the names that are remembered only as cells, where they stand beside another hidden name, an initial, a title or a verb: `Mark Brown`, `Mr Price`, `ask White`.
    pub(super) fn find_name_pairs(&self, text: &str, found: &mut impl FnMut(Range<usize>, &str)) {
        let is_cell = |word: &str| self.is_name_in_cell(word);
        let is_name = |word: &str| self.is_hidden_name(word);
        let mut previous = 0..0;
        let mut start = 0;
        for (end, sign) in text.match_indices(|sign: char| !sign.is_alphanumeric()).chain([(text.len(), "")])
        {
            let word = start..end;
            start = end + sign.len();
            let written = &text[word.clone()];
            let is_caseless = written.len() <= MAX_BYTES && names::is_caseless(written);
            if !is_caseless && !written.starts_with(char::is_uppercase) {
                continue;
            }
            // A Chinese or Korean surname is one character, and no space follows it.
            let (surname, given) = written.split_at(written.ceil_char_boundary(1));
            if is_caseless && !given.is_empty() && is_cell(surname) && is_name(given) {
                found(word.clone(), PERSON);
            }
            if aesp_values::mentions::is_person(&text[..word.start], written, &text[word.end..])
                && is_cell(written)
            {
                found(word.clone(), PERSON);
            }
            let gap = &text[previous.end..word.start];
            let pair = [std::mem::replace(&mut previous, word.clone()), word];
            let [first, second] = pair.clone().map(|word| &text[word]);
            let is_between_cells = is_cell_border(gap);
            let is_month_cell = is_between_cells && [first, second].into_iter().any(plausible::date_part);
            if matches!(gap, " " | ". ") && is_address_word(first) && is_cell(second) {
                found(pair[1].clone(), PERSON);
            }
            if gap == ". " && is_initial(first) && is_cell(second) {
                found(pair[1].clone(), PERSON);
            }
            if matches!(gap, " " | ", ") && is_initial(second) && sign == "." && is_cell(first) {
                found(pair[0].clone(), PERSON);
            }
            let is_adjacent = GAPS.contains(&gap) || is_between_cells;
            if is_adjacent && !is_month_cell && first != second && is_name(first) && is_name(second) {
                pair.into_iter().for_each(|word| found(word, PERSON));
            }
        }
    }

    /// Reports such names beside a hidden name of several parts: `Will O'Brien`, `Mary Ann Long`.
    pub(super) fn find_neighbours(
        &self,
        index: &Index,
        text: &str,
        name: &Range<usize>,
        found: &mut impl FnMut(Range<usize>, &str),
    ) {
        let is_outside = |sign: char| !sign.is_alphanumeric();
        if !text[name.clone()].contains(is_outside) || !text[name.clone()].contains(char::is_uppercase) {
            return;
        }
        let before = GAPS.iter().find_map(|gap| text[..name.start].strip_suffix(gap));
        let previous =
            before.map(|before| before.trim_end_matches(char::is_alphanumeric).len()..before.len());
        let after = GAPS.iter().find_map(|gap| text[name.end..].strip_prefix(gap));
        let next = after.map(|after| {
            text.len() - after.len()..text.len() - after.trim_start_matches(char::is_alphanumeric).len()
        });
        for range in previous.into_iter().chain(next) {
            let word = &text[range.clone()];
            if word.starts_with(char::is_uppercase)
                && [self.marked(word), self.fingerprint(word)]
                    .into_iter()
                    .flatten()
                    .any(|one| index.is_person(one.loose))
                && !is_stand_in(word)
            {
                found(range, PERSON);
            }
        }
    }

    /// Returns the cells of the hidden columns in the rows around a text's hits, which are in order.
    pub(crate) fn find_columns<'d>(
        &self,
        detector: &'d Detector,
        text: &str,
        hits: &[Hit<'d>],
    ) -> Vec<Hit<'d>> {
        let mut found = Vec::new();
        let mut floor = 0;
        for hit in hits.iter().filter(|hit| hit.basis == Basis::Remembered || hit.data_type.identifies) {
            if hit.start >= floor
                && let Some(table) = table_around(text, hit.start..hit.end, floor)
            {
                floor = table.end;
                if is_headless(text, &table, hits) {
                    self.add_columns(detector, text, &table.rows, &mut found);
                } else if !table.may_be_prose {
                    self.add_names_below_header(detector, text, &table.rows[1..], &mut found);
                }
            }
        }
        found.retain(|cell| !overlaps(hits, &(cell.start..cell.end)));
        found
    }

    /// Returns the items of a text's lists of hidden names or towns, apart from its hits, which are in order.
    pub(crate) fn find_lists<'d>(
        &self,
        detector: &'d Detector,
        text: &str,
        hits: &[Hit<'d>],
    ) -> Vec<Hit<'d>> {
        // Most strings have one item, and need no fingerprint.
        let items = Vec::from_iter(lists::capitalised_items(text));
        if items.len() < lists::MIN_ITEMS {
            return Vec::new();
        }
        let with_type = |item: Range<usize>| Some((self.type_of_cell(detector, &text[item.clone()])?, item));
        let hidden = Vec::from_iter(items.into_iter().filter_map(with_type));
        let mut found = Vec::new();
        for data_type in [&detector.rules.builtin.person, &detector.rules.builtin.location] {
            let members = hidden.iter().filter(|(own, _)| *own == data_type).map(|(_, item)| item.clone());
            let items = lists::in_runs(text, &Vec::from_iter(members));
            found.extend(
                items.into_iter().filter(|item| !overlaps(hits, item)).map(|item| cell_hit(item, data_type)),
            );
        }
        found
    }

    /// Returns the hidden cells that have a line of their own near a text's hits, which are in order.
    pub(crate) fn find_lone_cells<'d>(
        &self,
        detector: &'d Detector,
        text: &str,
        hits: &[Hit<'d>],
    ) -> Vec<Hit<'d>> {
        if hits.is_empty() {
            return Vec::new();
        }
        let is_near = |cell: &Range<usize>| {
            overlaps(hits, &(cell.start.saturating_sub(NEAR_BYTES)..cell.end + NEAR_BYTES))
        };
        let cells = lists::lone_cells(text).filter(|cell| is_near(cell) && !overlaps(hits, cell));
        cells
            .filter_map(|cell| Some(cell_hit(cell.clone(), self.type_of_cell(detector, &text[cell])?)))
            .collect()
    }

    /// Adds the hidden names in columns that are half made of such. No reader takes a table without known keys.
    fn add_names_below_header<'d>(
        &self,
        detector: &'d Detector,
        text: &str,
        rows: &[Vec<Range<usize>>],
        found: &mut Vec<Hit<'d>>,
    ) {
        let person = &detector.rules.builtin.person;
        let is_name = |cell: &&Range<usize>| {
            let value = &text[(*cell).clone()];
            value.starts_with(char::is_uppercase)
                && !plausible::date_part(value)
                && self.is_hidden_name(value)
        };
        for column in 0..rows.first().map_or(0, Vec::len) {
            let names = Vec::from_iter(rows.iter().map(|row| &row[column]).filter(is_name));
            if names.len() > 1 && 2 * names.len() >= rows.len() {
                found.extend(names.into_iter().map(|cell| cell_hit(cell.clone(), person)));
            }
        }
    }

    fn add_columns<'d>(
        &self,
        detector: &'d Detector,
        text: &str,
        rows: &[Vec<Range<usize>>],
        found: &mut Vec<Hit<'d>>,
    ) {
        let type_of = |cell: &Range<usize>| self.type_of_cell(detector, &text[bare_number(text, cell)]);
        let types: Vec<Vec<_>> = rows.iter().map(|row| row.iter().map(type_of).collect()).collect();
        let is_value = |cell: &str| plausible::present(cell) && !is_masked(cell);
        for column in 0..rows[0].len() {
            let filled: Vec<_> =
                (0..rows.len()).filter(|row| is_value(&text[rows[*row][column].clone()])).collect();
            let known: Vec<_> = filled.iter().filter_map(|row| types[*row][column]).collect();
            if known.is_empty() || known.len() < ENOUGH_CELLS.min(filled.len().div_ceil(2)) {
                continue;
            }
            for row in filled {
                let cell = &rows[row][column];
                let data_type = types[row][column].unwrap_or(known[0]);
                found.push(cell_hit(bare_number(text, cell), data_type));
            }
        }
    }
}

/// Returns a hit that isn't sought elsewhere.
pub(super) fn cell_hit(cell: Range<usize>, data_type: &Arc<DataType>) -> Hit<'_> {
    Hit { is_certain: false, ..Hit::new(cell.start, cell.end, data_type, CONFIDENCE, Basis::Remembered) }
}

fn is_initial(word: &str) -> bool {
    word.starts_with(char::is_uppercase) && word.chars().count() == 1
}

fn is_headless(text: &str, table: &HeadlessTable, hits: &[Hit<'_>]) -> bool {
    let is_number =
        |cell: &Range<usize>| text[cell.clone()].starts_with(|first: char| first.is_ascii_digit());
    let (first, below) = table.rows.split_at(1);
    // A heading such as `Max Price` may be a hidden name too.
    let heads_numbers =
        |column: usize| !below.is_empty() && below.iter().all(|row| row.get(column).is_some_and(is_number));
    let is_data = |(column, cell)| is_number(cell) || (overlaps(hits, cell) && !heads_numbers(column));
    !table.may_be_prose && first[0].iter().enumerate().any(is_data)
}

pub(super) fn overlaps(hits: &[Hit<'_>], span: &Range<usize>) -> bool {
    hits.get(hits.partition_point(|hit| hit.end <= span.start)).is_some_and(|hit| hit.start < span.end)
}

/// Returns the text by which a value is remembered as a cell.
pub(super) fn marked(cell: &str) -> String {
    [MARK, cell].concat()
}
