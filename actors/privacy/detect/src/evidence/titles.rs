//! Finds the name that heads a person's labelled lines: `## John Smith`, and below it `- Email: …`.

use std::ops::Range;

use aesp_decode::json::Leaf;
use aesp_values::plausible;

use super::{Evidence, places, unlisted};
use crate::{
    hit::{Basis, Hit},
    rule::is_among,
    rule_names,
};

/// How far above an identifier its heading begins at most.
const MAX_DISTANCE_BYTES: usize = 512;
/// What stands between a person's name and her own details.
#[rustfmt::skip]
const SUBHEADINGS: [&str; 10] = [
    "contact", "contact details", "contact info", "contact information", "details", "personal", "personal details", "personal information",
    "profile", "about",
];

struct Title {
    name: Range<usize>,
    /// Where the first labelled line below it has its colon.
    first_label: usize,
}

impl<'d> Evidence<'d> {
    /// Adds the names above a text's identifiers as findings of their records, which are among the parts from `first_part` on.
    pub(super) fn add_titles(&mut self, string: &Leaf<'_>, identifiers: &[Hit<'d>], first_part: usize) {
        let mut titles: Vec<_> = identifiers.iter().filter_map(|hit| title_above(string.text, hit)).collect();
        titles.dedup_by_key(|title| title.name.start);
        let mut heads = Vec::new();
        for Title { name, first_label } in titles {
            let person = &self.detector.builtin.person;
            let hit = Hit::new(name.start, name.end, person, unlisted::CONFIDENCE, Basis::Surroundings);
            let hit = Hit { is_certain: true, ..hit.by(rule_names::RECORD) };
            heads.push(string.in_input(name.start)..string.in_input(first_label));
            self.keep(self.leaves, hit, &string.text[name]);
        }
        for part in &mut self.parts[first_part..] {
            let next = heads.partition_point(|head| head.end <= part.span.start);
            if let Some(head) = heads.get(next).filter(|head| head.contains(&part.span.start)) {
                part.first = part.first.min(head.start);
                part.span.start = head.start;
            }
        }
    }
}

/// Returns the line above the labelled ones that an identifier stands in, if that line is a person's name.
fn title_above(text: &str, identifier: &Hit<'_>) -> Option<Title> {
    let floor = text.ceil_char_boundary(identifier.start.saturating_sub(MAX_DISTANCE_BYTES));
    let mut start = identifier.start;
    let mut first_label = None;
    for line in text[floor..identifier.start].split_inclusive('\n').rev() {
        start -= line.len();
        let name = name_in(line, &text[identifier.start..identifier.end]);
        if let Some(name) = name
            && let Some(first_label) = first_label
        {
            return Some(Title { name: start + name.start..start + name.end, first_label });
        }
        if let Some(colon) = line.find([':', '=']) {
            first_label = Some(start + colon);
        } else if line.contains(char::is_alphanumeric) && !is_subheading(line) {
            return None;
        }
    }
    None
}

fn is_subheading(line: &str) -> bool {
    line.starts_with(['#', '*'])
        && is_among(&SUBHEADINGS, line.trim_matches(|sign: char| !sign.is_alphabetic()))
}

fn name_in(line: &str, identifier: &str) -> Option<Range<usize>> {
    let rest = line.trim_start_matches(|sign: char| sign.is_ascii_digit() || "#*_-. [\"".contains(sign));
    let start = line.len() - rest.len();
    let rest = rest.trim_ascii_end().trim_end_matches([':', ']', '"']);
    if rest.contains([':', '=']) {
        return None;
    }
    let name = rest.split(['*', '_', '(', ',', '—', '–']).next()?.split(" - ").next()?.trim_end();
    is_person(name, identifier).then_some(start..start + name.len())
}

/// Returns whether words without a key are a person's name. The identifier may be empty.
pub(super) fn is_person(name: &str, identifier: &str) -> bool {
    plausible::full_name(name)
        && !places::names_place(name)
        && (unlisted::has_given_name(name) || unlisted::spells(identifier, name))
}
