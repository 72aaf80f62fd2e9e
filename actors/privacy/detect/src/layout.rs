//! Tells apart the people of a table whose records aren't its rows: a row for each id and field, or a column for each person.

use std::ops::Range;

use aesp_data_types::rule::is_among;
use ahash::{AHashMap, AHashSet};

use crate::{Finding, hunks, one_person::Field};

/// So many ids of a row are compared, so that time stays linear.
const MAX_IDS: usize = 8;
#[rustfmt::skip]
const ID_NAMES: [&str; 12] = [
    "id", "uid", "uuid", "userid", "customerid", "user", "customer", "person", "entity", "member", "contact", "account",
];
const ID_ENDINGS: [&str; 6] = ["_id", "-id", " id", "Id", "ID", "_uuid"];

pub(crate) fn is_id_key(name: &str) -> bool {
    is_among(&ID_NAMES, name) || ID_ENDINGS.iter().any(|ending| name.ends_with(*ending))
}

/// Returns the findings that begin first within a span.
fn first_in<'f>(findings: &'f mut [Finding], span: &Range<usize>) -> impl Iterator<Item = &'f mut Finding> {
    let first = findings.partition_point(|finding| finding.span.start < span.start);
    let start = findings.get(first).map(|finding| finding.span.start).filter(|start| span.contains(start));
    findings[first..].iter_mut().take_while(move |finding| Some(finding.span.start) == start)
}

/// What may say whose some bytes of the input are: their row's id, or their column's number.
pub(crate) struct Mark {
    pub(crate) span: Range<usize>,
    pub(crate) id: Id,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Id {
    /// A hash of the id's key; `None` for a column's number.
    pub(crate) key: Option<u64>,
    pub(crate) value: u64,
}

/// What the first pass notes about such tables.
#[derive(Default)]
pub(crate) struct Layout {
    /// The ids whose rows haven't turned out to be pairs.
    pub(crate) ids: Vec<Mark>,
    /// The values whose records haven't turned out to be columns.
    pub(crate) cells: Vec<Mark>,
    pub(crate) surnames: Vec<Range<usize>>,
    pub(crate) further_addresses: Vec<Range<usize>>,
    /// The hunks of diffs, and what stands between them.
    pub(crate) passages: Vec<Range<usize>>,
    marks: Vec<Mark>,
}

fn pop_within(marks: &mut Vec<Mark>, span: &Range<usize>) -> Option<Mark> {
    marks.pop_if(|mark| span.contains(&mark.span.start))
}

impl Layout {
    /// Notes that the row that has just ended holds one field's name and value.
    pub(crate) fn add_pair(&mut self, row: &Range<usize>) {
        for _ in 0..MAX_IDS {
            let Some(mark) = pop_within(&mut self.ids, row) else { return };
            self.marks.push(Mark { span: row.clone(), id: mark.id });
        }
    }

    /// Notes that the table that has just ended has a record in each column.
    pub(crate) fn add_columns(&mut self, table: &Range<usize>) {
        while let Some(cell) = pop_within(&mut self.cells, table) {
            self.marks.push(cell);
        }
    }

    /// Returns the rows that have an id. Values under different ids are never certainly one person's.
    pub(crate) fn rows(&self) -> impl Iterator<Item = Field> {
        let rows = self.marks.iter().filter(|mark| mark.id.key.is_some());
        rows.map(|mark| Field::with_id(mark.id.value, mark.span.clone()))
    }

    /// Marks the surnames and further addresses, and splits each record that has several ids, columns or passages.
    pub(crate) fn assign(mut self, findings: &mut [Finding]) {
        for span in &self.surnames {
            first_in(findings, span).for_each(|finding| finding.is_surname = true);
        }
        for span in &self.further_addresses {
            first_in(findings, span).for_each(|finding| finding.is_further_address = true);
        }
        if !self.marks.is_empty() {
            self.marks.sort_by_key(|mark| mark.span.start);
            self.split(findings);
        }
        if !self.passages.is_empty() {
            self.passages.sort_by_key(|passage| passage.start);
            hunks::split_records(&self.passages, findings);
        }
    }

    fn around(&self, finding: &Finding) -> impl Iterator<Item = &Mark> {
        let start = finding.span.start;
        let end = self.marks.partition_point(|mark| mark.span.start <= start);
        self.marks[..end].iter().rev().take(MAX_IDS).take_while(move |mark| mark.span.contains(&start))
    }

    /// Returns the keys of the ids that join values of different types. A row's own id and a field's id never do.
    fn keys_of_people(&self, findings: &[Finding]) -> AHashSet<Option<u64>> {
        let mut firsts = AHashMap::<Id, &Finding>::new();
        let mut keys = AHashSet::from([None]);
        for finding in findings {
            for mark in self.around(finding) {
                let first = *firsts.entry(mark.id).or_insert(finding);
                if first.data_type.name != finding.data_type.name && !mark.span.contains(&first.span.start) {
                    keys.insert(mark.id.key);
                }
            }
        }
        keys
    }

    fn split(&self, findings: &mut [Finding]) {
        let keys = self.keys_of_people(findings);
        let ids_of = |finding: &Finding| -> Vec<Id> {
            self.around(finding).map(|mark| mark.id).filter(|id| keys.contains(&id.key)).collect()
        };
        let mut next = findings.iter().map(|finding| finding.record).max().unwrap_or_default();
        let mut people = AHashMap::<u32, AHashMap<Vec<Id>, u32>>::new();
        for finding in findings.iter() {
            let ids = ids_of(finding);
            if !ids.is_empty() {
                next = next.saturating_add(1);
                people.entry(finding.record).or_default().entry(ids).or_insert(next);
            }
        }
        people.retain(|_, of_record| of_record.len() > 1);
        for finding in findings {
            let Some(of_record) = people.get(&finding.record) else { continue };
            // The record's bytes are several people's, so nobody's export may have them.
            finding.record_span = 0..0;
            if let Some(record) = of_record.get(&ids_of(finding)) {
                finding.record = *record;
            }
        }
    }
}
