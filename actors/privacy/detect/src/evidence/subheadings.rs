//! Divides a record at the headings inside it. A form goes on below `## Emergency contact`, but about somebody else.

use std::ops::Range;

use aesp_data_types::keys::{Keys, MAX_KEY_BYTES, Stem};
use aesp_decode::json::Leaf;
use aesp_values::named_lines::undecorated;

use super::Evidence;
use crate::{
    one_person::{Field, Path},
    parts::{Part, Relation},
};

struct Heading<'t> {
    start: usize,
    words: &'t str,
    /// Otherwise it is a label alone, which may as well be a field that was left empty.
    is_marked: bool,
}

impl Evidence<'_> {
    /// Makes a section of what follows a heading amid one of a text's records, which are among the parts from `first_part` on.
    pub(super) fn add_subheadings(&mut self, string: &Leaf<'_>, first_part: usize) {
        let keys = &self.detector.rules.keys;
        let mut headings = Vec::from_iter(in_lines(keys, string.text).chain(in_html(string.text)));
        if headings.is_empty() {
            return;
        }
        headings.sort_by_key(|heading| heading.start);
        let rows = self.parts[first_part..].iter().filter(|part| part.is_record);
        let mut records = Vec::from_iter(rows.map(|part| part.span.clone()));
        records.sort_by_key(|record| record.start);
        for (index, heading) in headings.iter().enumerate() {
            let next = headings.get(index + 1).map_or(string.text.len(), |next| next.start);
            let section = string.in_input(heading.start)..string.in_input(next);
            let Some(span) = inside_record(&records, section) else { continue };
            self.fields.push(Field::member(Path::of(heading.words), span.clone()));
            if heading.is_marked && keys.read(heading.words.as_bytes()).names_third_party() {
                self.parts.push(Part { is_cell: false, ..Part::cell(span, Relation::ThirdParty, true) });
            }
        }
    }
}

/// Returns what the record that is open at a section's beginning has of it.
fn inside_record(records: &[Range<usize>], section: Range<usize>) -> Option<Range<usize>> {
    let earlier = &records[..records.partition_point(|record| record.start < section.start)];
    let record = earlier.last().filter(|record| record.end > section.start)?;
    Some(section.start..section.end.min(record.end))
}

fn in_lines<'t>(keys: &Keys, text: &'t str) -> impl Iterator<Item = Heading<'t>> {
    text.lines().filter(|line| line.len() <= MAX_KEY_BYTES).filter_map(move |line| {
        let is_marked =
            line.starts_with("##") || (line.starts_with("**") && line.trim_ascii_end().ends_with("**"));
        let words = undecorated(line).trim_end_matches([':', ',', ';']);
        let is_label = || {
            let key = keys.read(words.as_bytes());
            key.stem == Some(Stem::Contact) && key.names_third_party()
        };
        let is_heading =
            words.starts_with(char::is_uppercase) && !words.contains([':', ',']) && (is_marked || is_label());
        is_heading.then_some(Heading { start: line.as_ptr().addr() - text.as_ptr().addr(), words, is_marked })
    })
}

fn in_html(text: &str) -> impl Iterator<Item = Heading<'_>> {
    let bytes = text.as_bytes();
    let tags =
        memchr::memchr_iter(b'<', bytes).filter(|at| matches!(bytes[at + 1..], [b'h', b'1'..=b'6', ..]));
    tags.filter_map(|start| {
        let element = &text[start..text.floor_char_boundary(start + 2 * MAX_KEY_BYTES)];
        let (words, _) = element.split_once('>')?.1.split_once("</h")?;
        Some(Heading { start, words, is_marked: true })
    })
}
